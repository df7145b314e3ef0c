using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

public sealed class Nodes_with_only_IPv6_between_them
{
    [Fact]
    public async Task Carry_both_address_families_on_the_chosen_tunnel_port()
    {
        await using LanCluster c = await LanCluster.StartAsync(0, ipv6: true);
        foreach (LanMachine machine in await Task.WhenAll(c.AddMachineAsync("node-1"), c.AddMachineAsync("node-2")))
        {
            await machine.RunAsync("ip -4 address flush dev eth0; ip link set eth0 mtu 1400");
            await c.JoinAsync(machine, "--data-path-port", "4790");
        }
        await c.CreateNetworkAsync("front", "--ipv6");

        LanTask[] web = await c.StartEchoAsync(
            "web", 2, ["--replicas-max-per-node=1", "--network", "front", .. Reachability.Publish(8080)]);

        foreach (bool ipv6 in (bool[])[false, true])
        {
            await web[0].Network.ReachesAsync(await c.VirtualIPAsync("web", "front", ipv6), EchoServer.Port, web);
            await web[0].Network.TransfersAsync(web[1].AddressOn("front", ipv6), EchoServer.Port);
        }
        Assert.Equal(web[1].Id, (await web[0].CallAsync($"web.{web[1].Task.Slot}.{web[1].Id}")).TaskId);
        await c.Outside.Network.IsSeenAsAsync(c.Outside.Address6, c[1].Machine.Address6, 8080, web);
        Assert.Equal("1330\n", (await web[0].RunAsync("cat /sys/class/net/eth0/mtu")).Ok);
        Assert.Contains("dstport 4790", await c[1].Machine.RunAsync("ip -details link show type vxlan"), StringComparison.Ordinal);
    }
}
