using Docker.Swarmkit.V1;
using Skep.Acceptance.Managers.Storms;
using Skep.V1;

namespace Skep.Acceptance.Faults.Silence;

/// <summary>Three managers and their workers, each in a network namespace, with metrics.</summary>
internal static class PartitionableCluster
{
    private const int Managers = 3;

    private static readonly string[] Metrics = ["--listen-metrics", "127.0.0.1:9100"];

    public static async Task StartManagersAsync(SkepCluster c, StormNetwork network)
    {
        c.AddIn(network.WrapperOf(0), "node-1", ["--listen-control-api", c.Socket, "--listen-remote-api", c.Address, .. Metrics]).Start();
        await c.AnswersAsync();
        string token = await c.ManagerTokenAsync();
        while (c.Daemons.Count < Managers)
        {
            Join(c, network, token, through: c.Manager);
        }
        await c.ReachableAsync(Managers);
    }

    /// <summary>Starts a node in the next namespace.</summary>
    public static Daemon Join(SkepCluster c, StormNetwork network, string token, Daemon through)
    {
        int i = c.Daemons.Count;
        return c.AddIn(network.WrapperOf(i), $"node-{i + 1}",
        [
            "--join-addr", through.Address, "--join-token", token,
            "--listen-control-api", Path.Combine(c.Directory, $"node-{i + 1}.sock"),
            "--listen-remote-api", $"{network.AddressOf(i)}:4242", .. Metrics,
        ]).Start();
    }

    /// <summary>Separates two groups of nodes in both directions.</summary>
    public static Task CutAsync(StormNetwork network, int[] these, int[] those) =>
        Task.WhenAll(from a in these from b in those select Task.WhenAll(network.CutAsync(a, b), network.CutAsync(b, a)));
}
