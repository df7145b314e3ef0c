using Skep.Bench.Shared;

namespace Skep.Bench.Coordination;

/// <summary>Skep managers, with mTLS and an encrypted log.</summary>
internal sealed class Ours : Contender
{
    private readonly int[] _ports;
    private readonly LocalCluster _group;

    private Ours(LocalCluster group, int[] ports, bool linearizable)
    {
        _group = group;
        _ports = ports;
        Linearizable = linearizable;
    }

    public override string Name => Linearizable ? "Skep lin." : "Skep";

    /// <summary>Whether all reads are linearizable.</summary>
    public bool Linearizable { get; }

    public override IReadOnlyList<int> Ports => _ports;

    public override IEnumerable<int> Pids => _group.Pids;

    /// <param name="programs">The directory with swarmd; null for the repository's bin/.</param>
    /// <param name="members">How many managers.</param>
    /// <param name="linearizable">Whether all reads are linearizable.</param>
    /// <param name="ct">Ends the wait.</param>
    public static async Task<Ours> StartAsync(string? programs, int members, bool linearizable, CancellationToken ct)
    {
        int[] ports = Loopback.FreePorts(members);
        LocalCluster group = await LocalCluster.StartAsync(
            members,
            i =>
            [
                "--coordination", $"127.0.0.1:{ports[i]}", "--coordination-max-connections-per-address", "0",
                .. linearizable ? (string[])["--coordination-reads", "linearizable"] : [],
            ],
            programs,
            ct: ct);
        return new Ours(group, ports, linearizable);
    }

    public override Task KillAsync(int server)
    {
        _group.Kill(server);
        return Task.CompletedTask;
    }

    public override void StartAgain(int server) => _group.Start(server);

    public override void EnsureAlive() => _group.EnsureAlive();

    public override ValueTask DisposeAsync() => _group.DisposeAsync();
}
