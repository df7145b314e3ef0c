using Docker.Swarmkit.V1;
using Skep.Acceptance.Peers;
using Skep.TestEngine;

namespace Skep.Acceptance.Managers;

/// <summary>Promotions, demotions and joins that would cost the cluster its quorum, or come to nothing.</summary>
public sealed class Refused_changes_of_managers
{
    [Fact]
    public async Task A_demotion_that_would_break_the_quorum_is_refused()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(3);
        Daemon leader = await c.LeaderAsync();
        Daemon[] others = [.. c.Daemons.Where(d => d != leader)];
        c.Ask(leader);
        await others[0].KillAsync();
        await Wait.Until(
            "the killed manager is UNREACHABLE",
            async () => (await c.NodeAsync(others[0].Name)).ManagerStatus.Reachability == RaftMemberStatus.Types.Reachability.Unreachable,
            c.LogsAsync);
        Said refused = await c.CtlAsync("node", "demote", others[1].Name);
        Assert.Equal(255, refused.Exit);
        Assert.Contains(
            "can't remove member from the raft: this would result in a loss of quorum", refused.Errors, StringComparison.Ordinal);
        Assert.Equal(NodeRole.Manager, (await c.NodeAsync(others[1].Name)).Spec.DesiredRole);

        // The one that is gone may be let go.
        await c.OkAsync("node", "demote", others[0].Name);
        await c.ReachableAsync(2);
    }

    [Fact]
    public async Task There_is_no_eighth_manager()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(7, workers: 1);
        Said refused = await c.CtlAsync("node", "promote", "node-8");
        Assert.Equal(255, refused.Exit);
        Assert.Contains("the cluster already has the maximum of 7 managers", refused.Errors, StringComparison.Ordinal);

        Daemon eighth = c.JoinManager("node-9", await c.ManagerTokenAsync());
        Assert.Equal(1, await eighth.EndedAsync());
        Assert.Contains(
            "the cluster already has the maximum of 7 managers; demote one first, or use the worker token",
            eighth.Log,
            StringComparison.Ordinal);
        Assert.Equal(8, (await c.NodesAsync()).Count);
    }

    [Fact]
    public async Task A_Docker_Engine_is_no_manager_neither_by_token_nor_by_promotion()
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        Programs.Need();
        using var network = NetworkNamespace.Create();
        await using DockerEngine engine = await DockerEngine.StartAsync(network.Wrapper);
        await using var c = new SkepCluster(network.Outside);
        await c.FoundAsync();

        Said refused = await Docker_Engine_as_worker.DockerAsync(
            engine, "swarm", "join", "--token", await c.ManagerTokenAsync(), c.Address);
        Assert.NotEqual(0, refused.Exit);
        Assert.Contains("only a Skep node can become a manager of this cluster", refused.Errors, StringComparison.Ordinal);
        Assert.Single(await c.NodesAsync());

        await Docker_Engine_as_worker.DockerAsync(engine, "swarm", "leave", "--force");
        (await Docker_Engine_as_worker.DockerAsync(
            engine, "swarm", "join", "--token", await c.WorkerTokenAsync(), c.Address)).Ok.ToString();
        await c.ReadyAsync(2);
        Node node = (await c.NodesAsync()).Single(n => n.Description.Hostname != "node-1");
        Said promoted = await c.CtlAsync("node", "promote", node.Id);
        Assert.Equal(255, promoted.Exit);
        Assert.Contains("it does not run Skep's swarmd", promoted.Errors, StringComparison.Ordinal);
    }
}
