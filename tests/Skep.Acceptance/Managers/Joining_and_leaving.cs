using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Managers;

public sealed class Joining_and_leaving(ThreeManagers managers) : IClassFixture<ThreeManagers>, IAsyncDisposable
{
    private const string Sleep = "exec sleep 100000";

    public ValueTask DisposeAsync() => new(managers.TellAsync());

    [Fact]
    public async Task Three_managers_report_the_same_whichever_is_queried()
    {
        SkepCluster c = await managers.GetAsync();
        foreach (Daemon manager in c.Daemons.Where(d => d.Manages && d.Runs))
        {
            string listed = (await c.CtlAsync(manager, "node", "ls")).Ok;
            Assert.Equal(3, Regex.Count(listed, "REACHABLE"));
            Assert.Single(Regex.Matches(listed, @"REACHABLE \*"));
            string name = "by-" + manager.Name;
            (await c.CtlAsync(manager, "service", "create", "--name", name, "--image", "redis", "--replicas", "0")).Ok.ToString();
            Assert.All(
                c.Daemons.Where(d => d.Manages && d.Runs),
                d => Assert.Contains(name, c.CtlAsync(d, "service", "ls").GetAwaiter().GetResult().Ok, StringComparison.Ordinal));
            await c.RemoveAsync(name);
        }
    }

    [Fact]
    public async Task A_worker_that_is_promoted_and_demoted_keeps_its_tasks_and_loses_its_log()
    {
        SkepCluster c = await managers.GetAsync();
        Daemon joiner = c.JoinManager("node-9", await c.WorkerTokenAsync());
        await Wait.Until(
            "node-9 is READY", async () => (await c.NodeAsync("node-9")).Status.State == NodeStatus.Types.State.Ready, c.LogsAsync);
        await c.CreateAsync("kept", Sleep, "--replicas", "2", "--constraint", "node.hostname==node-9");
        int[] pids = [.. (await c.RunsAsync("kept", 2)).Select(t => t.Status.Container.Pid)];
        string[] ownLog = [Path.Combine(joiner.StateDirectory, "raft"), Path.Combine(joiner.StateDirectory, "raft-member")];
        Assert.All(ownLog, path => Assert.False(Path.Exists(path)));

        await c.OkAsync("node", "promote", "node-9");
        await c.ReachableAsync(4);
        Assert.All(ownLog, path => Assert.True(Path.Exists(path)));
        Assert.Contains("kept", (await c.CtlAsync(joiner, "service", "ls")).Ok, StringComparison.Ordinal);

        Said refused = await c.CtlAsync("node", "remove", "--force", "node-9");
        Assert.Equal(255, refused.Exit);
        Assert.Contains(
            "is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal",
            refused.Errors,
            StringComparison.Ordinal);

        await c.OkAsync("node", "demote", "node-9");
        await c.ReachableAsync(3);
        await Wait.Until("the demoted node's log is gone", () => !ownLog.Any(Path.Exists));
        await c.ReadyAsync(5);
        Assert.Equal(pids, (await c.RunsAsync("kept", 2)).Select(t => t.Status.Container.Pid));
        Assert.All(pids, pid => Assert.True(Posix.Runs(pid)));

        // It takes work as a worker, and leaves.
        await c.CreateAsync("next", Sleep, "--constraint", "node.hostname==node-9");
        await c.RunsAsync("next", 1);
        await c.RemoveAsync("next");
        await c.RemoveAsync("kept");
        await joiner.DisposeAsync();
        await c.OkAsync("node", "remove", "--force", "node-9");
    }

    [Fact]
    public async Task A_leader_that_is_demoted_hands_the_lead_over()
    {
        SkepCluster c = await managers.GetAsync();
        await c.CreateAsync("stay", Sleep, "--replicas", "4");
        IReadOnlyList<SwarmTask> before = await c.RunsAsync("stay", 4);
        Daemon leader = await c.LeaderAsync();
        await c.OkAsync("node", "demote", leader.Name);
        c.Ask(c.Daemons.First(d => d.Manages && d != leader && d.Runs));
        await c.ReachableAsync(2);
        Assert.NotEqual(leader, await c.LeaderAsync());
        await Wait.Until("its log is gone", () => !Path.Exists(Path.Combine(leader.StateDirectory, "raft")));
        await c.ReadyAsync(4);
        Assert.Equal(before.Select(t => t.Id), (await c.RunsAsync("stay", 4)).Select(t => t.Id));

        await c.OkAsync("node", "promote", leader.Name);
        await c.ReachableAsync(3);
        await c.RemoveAsync("stay");
    }
}
