using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

public sealed class Tunnels_through_a_VPN
{
    [Fact]
    public async Task Have_its_MTU_carry_large_packets_of_running_tasks_and_stop_with_it()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/wireguard-go"), "there is no wireguard-go (Debian: wireguard-go)");
        await using LanCluster c = await LanCluster.StartAsync(2);
        await c.CreateNetworkAsync("front");
        LanTask[] web = await c.StartEchoAsync("web", 2, "--replicas-max-per-node=1", "--network", "front");
        await Task.WhenAll(c.Nodes.Select(node => node.Machine.RunAsync(
            $"wireguard-go wg0 >/dev/null 2>&1; wg genkey | wg set wg0 listen-port 51820 private-key /dev/stdin")));
        foreach ((int own, int other) in ((int, int)[])[(1, 2), (2, 1)])
        {
            string key = (await c[other].Machine.RunAsync("wg show wg0 public-key")).Trim();
            await c[own].Machine.RunAsync($"""
                wg set wg0 peer {key} endpoint {c[other].Address}:51820 allowed-ips 172.30.0.{other}/32
                ip address add 172.30.0.{own}/24 dev wg0
                ip link set wg0 mtu 1420 up
                """);
        }

        foreach (LanNode node in c.Nodes)
        {
            await node.Daemon.KillAsync();
            node.Daemon.Start("--data-path-addr", "wg0");
            await c.UntilLogsAsync(node, "through wg0, MTU 1370");
        }
        await c.UntilAsync(
            "both nodes send through the VPN",
            async () => (await Task.WhenAll(c.Nodes.Select(static node => node.Machine.RunAsync("bridge fdb"))))
                .All(static entries => entries.Contains("dst 172.30.0.", StringComparison.Ordinal)));
        await web[0].Network.TransfersAsync(web[1].AddressOn("front"), EchoServer.Port);

        await using var tap = new Wiretap(c.Lan, [web[1].Id]);
        await c[1].Machine.RunAsync("ip link del wg0");
        await using Traffic lost = new((web[0].Network, web[1].AddressOn("front"), EchoServer.Port));
        await c.NamesProblemAsync(c[1], "tunnel", "the tunnel to node node-2 carries no traffic");
        Assert.Empty(tap.Plain);
    }
}
