using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Running;

public sealed class Drains_and_rebalancing(ThreeNodes nodes) : IClassFixture<ThreeNodes>, IAsyncDisposable
{
    private const string Sleep = "exec sleep 100000";

    public ValueTask DisposeAsync() => new(nodes.TellAsync());

    [Fact]
    public async Task A_drain_starts_each_replacement_first_and_a_rebalance_brings_tasks_back()
    {
        SkepCluster c = await nodes.GetAsync();
        string two = (await c.NodeAsync("node-2")).Id;
        await c.CreateAsync("web", Sleep, "--replicas", "6", "--update-order", "start-first");
        List<SwarmTask> moved = [.. (await c.RunsAsync("web", 6)).Where(t => t.NodeId == two)];

        string drained = await c.OkAsync("node", "drain", "node-2", "--detach=false");

        Assert.Equal(2, Regex.Count(drained, @"(?m)^web\.\d: moved$"));
        Assert.EndsWith("node-2 is drained\n", drained, StringComparison.Ordinal);
        IReadOnlyList<SwarmTask> tasks = await c.TasksAsync("web");
        Assert.All(moved, old =>
        {
            Assert.False(Posix.Runs(old.Status.Container.Pid));
            SwarmTask next = tasks.Single(t => t.Slot == old.Slot && t.Id != old.Id);
            SwarmTask stopped = tasks.Single(t => t.Id == old.Id);
            Assert.True(next.Meta.Version.Index < stopped.Meta.Version.Index, "the new task ran before the old one stopped");
        });

        await c.OkAsync("node", "activate", "node-2");
        Assert.Equal(2, Regex.Count(await c.OkAsync("service", "rebalance", "web", "--dry-run"), @"(?m)^web\.\d +node-[13] +node-2"));
        Assert.EndsWith("web is rebalanced\n", await c.OkAsync("service", "rebalance", "web", "--detach=false"), StringComparison.Ordinal);
        Assert.Equal([2, 2, 2], (await c.RunningAsync("web")).CountBy(static t => t.NodeId).Select(static n => n.Value));
        Assert.StartsWith("No task of web can move", await c.OkAsync("service", "rebalance", "web"), StringComparison.Ordinal);
        await c.RemoveAsync("web");
    }

    [Fact]
    public async Task A_task_that_cannot_move_runs_until_the_deadline_and_the_command_says_why()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("bound", Sleep, "--constraint", "node.hostname==node-3");
        int pid = (await c.RunsAsync("bound", 1))[0].Status.Container.Pid;

        await c.OkAsync("node", "drain", "node-3");
        await Wait.Until(
            "why names the drain",
            async () => Regex.IsMatch(await c.OkAsync("service", "why", "bound"), "drained(.|\n)*deadline|deadline(.|\n)*drained"),
            () => c.OkAsync("service", "why", "bound"));
        Said waited = await c.CtlAsync("node", "drain", "node-3", "--detach=false", "--timeout", "3s");
        Assert.Equal(255, waited.Exit);
        Assert.Contains("not moved after 3s", waited.Errors, StringComparison.Ordinal);
        Assert.True(Posix.Runs(pid));

        Said forced = await c.CtlAsync("node", "drain", "node-3", "--deadline", "0", "--detach=false");
        Assert.Equal(255, forced.Exit);
        Assert.StartsWith("Error: bound.1: stopped, and its replacement cannot be placed", forced.Errors, StringComparison.Ordinal);
        Assert.False(Posix.Runs(pid));

        await c.OkAsync("node", "activate", "node-3");
        await c.RunsAsync("bound", 1);
        await c.RemoveAsync("bound");
    }
}
