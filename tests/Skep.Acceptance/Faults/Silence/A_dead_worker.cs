using System.Diagnostics;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Faults.Silence;

public sealed class A_dead_worker
{
    [Fact]
    public async Task Loses_its_tasks_to_other_nodes_within_30_seconds_and_the_other_tasks_stay()
    {
        await using var c = new SkepCluster();
        await SmallCluster.StartAsync(c);
        await c.OkAsync("cluster", "update", "default", "--silence-timeout", "1h");
        Assert.Contains("Silence timeout: 1h0m0s", await c.OkAsync("cluster", "inspect", "default"), StringComparison.Ordinal);
        await c.CreateAsync("web", Bystanders.Sleep, "--replicas", "3");
        IReadOnlyList<SwarmTask> before = await c.RunsAsync("web", 3);
        Daemon dead = c.Daemons[2];
        string id = (await c.NodeAsync(dead.Name)).Id;
        Assert.Contains(before, t => t.NodeId == id);
        double pausedBefore = await PausedAsync(c);

        await dead.KillAsync();
        long killed = Stopwatch.GetTimestamp();
        IReadOnlyList<SwarmTask> after = await c.RunsAsync("web", 3, t => t.NodeId != id);

        // On a busy machine, the time in which the manager got no CPU is rightly not counted.
        double seconds = Stopwatch.GetElapsedTime(killed).TotalSeconds;
        TestContext.Current.TestOutputHelper!.WriteLine($"the tasks ran elsewhere after {seconds:0.0} s");
        Assert.InRange(seconds - (await PausedAsync(c) - pausedBefore), 0, 30);
        Assert.Subset(after.Select(Process).ToHashSet(), before.Where(t => t.NodeId != id).Select(Process).ToHashSet());
        Assert.Equal(NodeStatus.Types.State.Down, (await c.NodeAsync(dead.Name)).Status.State);

        // Only its agent can remove the task that it left.
        dead.Start();
        await c.ReadyAsync(SmallCluster.Nodes);
    }

    private static Task<double> PausedAsync(SkepCluster c) => SmallCluster.MetricAsync(c.Manager, "skep_dispatcher_paused_seconds_total");

    private static (string, int) Process(SwarmTask task) => (task.Id, task.Status.Container.Pid);
}
