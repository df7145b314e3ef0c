using System.Net;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>Three managers. Each test has its own service, whose tasks run on the two followers.</summary>
public sealed class Networks_during_a_leader_change(Networks_during_a_leader_change.Fixture fixture)
    : IClassFixture<Networks_during_a_leader_change.Fixture>
{
    private const int Port = EchoServer.Port;
    private const string Term = "skep_raft_term";

    [Theory]
    [InlineData("killed", 8080)]
    [InlineData("frozen", 8081)]
    public async Task Fail_no_request_and_send_traffic_to_a_task_that_starts_afterward(string fault, int published)
    {
        LanCluster c = await fixture.GetAsync();
        Daemon leader = await c.Skep.LeaderAsync();
        LanNode lost = c.Nodes.Single(n => n.Daemon == leader);
        double oldTerm = await lost.MetricAsync(Term); // now, because a busy machine may hold another election before the fault
        LanNode[] others = [.. c.Nodes.Where(n => n != lost)];
        c.Skep.Ask(others[0].Daemon);
        string service = $"web-{fault}";
        LanTask[] web = await c.StartEchoAsync(service, 2, [lost.Not, "--network", "front", .. Reachability.Publish(published)]);
        IPAddress vip = await c.VirtualIPAsync(service, "front");
        await ReachAsync(c.Nodes, web);
        await using Traffic traffic = new(
        [
            .. web.Select(task => (task.Network, vip, Port)),
            .. c.Nodes.Select(node => (c.Outside.Network, node.Address, published)),
        ]);
        await traffic.ContinuesAsync();

        leader.Signal(fault == "killed" ? Posix.Kill : Posix.Stop);
        try
        {
            await c.UntilAsync("another manager leads", async () => await c.Skep.LeaderAsync() != leader);
            await traffic.ContinuesAsync();
            await c.Skep.WrittenAsync(() => c.Skep.OkAsync("service", "update", service, "--replicas", "3"));
            LanTask[] scaled = await c.TasksAsync(service, 3);
            Assert.ProperSubset(scaled.Select(static t => t.Id).ToHashSet(), web.Select(static t => t.Id).ToHashSet());
            await ReachAsync(others, web = scaled);
            await traffic.ContinuesAsync();

            Daemon next = await c.Skep.LeaderAsync();
            LanNode successor = c.Nodes.Single(n => n.Daemon == next);
            await c.UntilPrintsAsync($"(?i){lost.Name}.*unreachable", "cluster", "status");
            double term = await successor.MetricAsync(Term);
            Assert.True(term > oldTerm, $"{Term} is {term}, and was {oldTerm}");
            await c.UntilLogsAsync(successor, $@"This manager is the leader \(term {term}\)");
        }
        finally
        {
            if (fault == "killed")
            {
                await leader.EndedAsync();
                leader.Start();
            }
            else
            {
                leader.Signal(Posix.Continue);
            }
        }

        await c.Skep.TakesPartAsync(leader, managers: 3);
        await c.Skep.ReadyAsync(3);
        await ReachAsync([lost], web);
        await traffic.ContinuesAsync();

        Task ReachAsync(IEnumerable<LanNode> nodes, LanTask[] tasks) => Task.WhenAll(nodes.Select(async node =>
        {
            await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, node.Address, published, tasks);
            foreach (LanTask client in tasks.Where(t => t.Node == node))
            {
                await client.ResolvesAsync(service, vip);
                await client.ResolvesAsync($"tasks.{service}", tasks.Select(static t => t.AddressOn("front")));
                await client.Network.ReachesAsync(vip, Port, tasks);
            }
        }));
    }

    public sealed class Fixture : LanFixture
    {
        private protected override int Managers => 3;

        private protected override Task PrepareAsync(LanCluster cluster) => cluster.CreateNetworkAsync("front");
    }
}
