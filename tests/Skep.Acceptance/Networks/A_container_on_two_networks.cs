using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

[Collection(SharedLan.Name)]
public sealed class A_container_on_two_networks(SharedLan.Fixture lan)
{
    [Fact]
    public async Task Is_reached_on_both_from_other_nodes_with_every_engine()
    {
        LanCluster c = await lan.GetAsync();
        string[] networks = ["both-front", "both-back"];
        await Task.WhenAll(networks.Select(network => c.CreateNetworkAsync(network)));

        await c.CreateEchoAsync("both", "--mode", "global", "--network", networks[0], "--network", networks[1]);

        LanTask[] tasks = await c.TasksAsync("both", 3);
        for (int i = 0; i < tasks.Length; i++)
        {
            LanTask next = tasks[(i + 1) % tasks.Length];
            foreach (string network in networks)
            {
                await tasks[i].Network.ReachesAsync(next.AddressOn(network), EchoServer.Port, next);
            }
        }
        Assert.All(await c.Skep.TasksAsync("both"), static t => Assert.Equal((TaskState.Running, ""), (t.Status.State, t.Status.Err)));
        await c.RemoveAsync("both");
    }
}
