using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Display;

/// <summary>An X server, a cluster and an SSH server on one machine.</summary>
internal sealed class Desk : IAsyncDisposable
{
    private Desk(XServer screen, LocalCluster cluster, SshServer ssh) => (Screen, Cluster, Ssh) = (screen, cluster, ssh);

    public XServer Screen { get; }

    public LocalCluster Cluster { get; }

    public SshServer Ssh { get; }

    public static async Task<Desk> StartAsync()
    {
        if ((XServer.WhyNot ?? SshServer.WhyNot) is { } reason)
        {
            throw new InvalidOperationException($"not measured: {reason}");
        }
        return new Desk(
            await XServer.StartAsync(),
            await LocalCluster.StartWithWorkersAsync(),
            await SshServer.StartAsync(Binaries.Directory));
    }

    /// <summary>The environment for the user's processes, plus extra variables.</summary>
    public IReadOnlyDictionary<string, string> With(params (string Name, string Value)[] others) =>
        new Dictionary<string, string>(Screen.Variables.Concat(others.Select(static o => KeyValuePair.Create(o.Name, o.Value))));

    /// <summary>Runs a program in the cluster, with its windows on the screen.</summary>
    /// <param name="socket">The control socket, or a relay to it.</param>
    /// <param name="compress">Whether display traffic is compressed.</param>
    /// <param name="program">The program and its arguments.</param>
    public Task<string> SkepAsync(string socket, bool compress, params string[] program) => Machine.RunAsync(
        Binaries.Swarmctl,
        ["gui", "run", "--runtime", "process", "--constraint", "node.hostname==node-2", $"--compress={compress}", .. program],
        With(("SWARM_SOCKET", socket)));

    /// <summary>Runs a program by <c>ssh -X</c>.</summary>
    /// <param name="port">The server's port, or that of a relay to it.</param>
    /// <param name="program">The program and its arguments.</param>
    public Task<string> SshAsync(int port, params string[] program) =>
        Machine.RunAsync(Path.Combine(Ssh.Directory, "ssh"), ["-X", "-p", $"{port}", "127.0.0.1", .. program], With());

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        await Ssh.DisposeAsync();
        await Screen.DisposeAsync();
    }
}
