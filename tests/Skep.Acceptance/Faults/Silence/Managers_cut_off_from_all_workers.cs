using Docker.Swarmkit.V1;
using Skep.Acceptance.Managers.Storms;

namespace Skep.Acceptance.Faults.Silence;

/// <summary>The managers outnumber the workers, so most nodes stay in touch.</summary>
public sealed class Managers_cut_off_from_all_workers
{
    private const int Nodes = 5;
    private const string Metric = "skep_dispatcher_silent_nodes";
    private static readonly TimeSpan Partition = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Harm_no_task_and_say_why_until_an_operator_marks_the_workers_down()
    {
        await using StormNetwork network = await StormNetwork.CreateAsync(Nodes);
        await using var c = new SkepCluster(network.AddressOf(0));
        await StartAsync(c, network);
        Bystanders tasks = await Bystanders.StartAsync(c, Nodes);

        await CutAsync(network);
        var partition = Task.Delay(Partition, TestContext.Current.CancellationToken);
        await AreHeldAsync(c);
        await partition;
        Daemon leader = await c.LeaderAsync();
        string[] atLeader = network.WrapperOf(c.Daemons.ToList().IndexOf(leader));
        Assert.Equal(NodeStatus.Types.State.Unknown, (await c.NodeAsync("node-5")).Status.State);
        Assert.Contains("most nodes became unresponsive at the same time", leader.Log, StringComparison.Ordinal);
        Assert.Equal(2, await SmallCluster.MetricAsync(leader, Metric, atLeader));
        await network.HealAsync();

        await tasks.AreUnharmedAsync();
        Assert.DoesNotContain("Silent nodes", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);
        Assert.Equal(0, await SmallCluster.MetricAsync(leader, Metric, atLeader));

        await CutAsync(network);
        await AreHeldAsync(c);
        Assert.StartsWith("Marking 2 silent nodes as down", await c.OkAsync("cluster", "mark-down"), StringComparison.Ordinal);
        HashSet<string> managers = [.. (await c.NodesAsync()).Where(static n => n.Role == NodeRole.Manager).Select(static n => n.Id)];
        await c.RunsAsync("replicated", Nodes, t => managers.Contains(t.NodeId));
        await network.HealAsync();
    }

    private static Task AreHeldAsync(SkepCluster c) => Wait.Until(
        "cluster status names the silent workers",
        async () => (await c.OkAsync("cluster", "status")).Contains("Silent nodes: 2 of 5 (node-4, node-5)", StringComparison.Ordinal),
        c.LogsAsync);

    private static Task CutAsync(StormNetwork network) => PartitionableCluster.CutAsync(network, [0, 1, 2], [3, 4]);

    private static async Task StartAsync(SkepCluster c, StormNetwork network)
    {
        await PartitionableCluster.StartManagersAsync(c, network);
        string token = await c.WorkerTokenAsync();
        while (c.Daemons.Count < Nodes)
        {
            PartitionableCluster.Join(c, network, token, through: c.Manager);
        }
        await c.ReadyAsync(Nodes);
    }
}
