using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

public sealed class Published_ports_after_an_upgrade
{
    [Fact]
    public async Task Respond_only_on_nodes_with_a_task_until_their_owner_changes_that()
    {
        await using LanCluster c = await LanCluster.StartAsync(2, program: Release.V0_2.Swarmd);
        LanTask task = (await c.StartEchoAsync("earlier", 1, [c[2].Only, .. Reachability.Publish(8080)]))[0];
        string before = await c[2].Machine.KernelStateAsync();
        foreach (LanNode node in c.Nodes)
        {
            await node.Daemon.KillAsync();
            node.Daemon.Program = Programs.Swarmd;
            node.Daemon.Start();
            await c.UntilAsync(
                $"{node.Name} has a data path", async () => Api.DataPathLabels.EndpointOf(await c.Skep.NodeAsync(node.Name)) is not null);
        }
        await c.Outside.Network.ReachesAsync(c[2].Address, 8080, task);
        Assert.Equal(before, await c[2].Machine.KernelStateAsync());

        await c.Skep.OkAsync("service", "update", "earlier", "--env-add", "LEVEL=debug");
        task = (await c.TasksAsync("earlier", 1, t => t.Id != task.Id))[0];
        LanTask later = (await c.StartEchoAsync("later", 1, [c[2].Only, .. Reachability.Publish(8081)]))[0];
        await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, c[1].Address, 8081, later);
        await c.Outside.Network.ReachesAsync(c[2].Address, 8080, task);
        await c.Outside.Network.CannotReachAsync(c[1].Address, 8080);

        await c.Skep.OkAsync("service", "update", "earlier", "--label-add", "skep.ingress=cluster");
        await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, c[1].Address, 8080, task);
    }
}
