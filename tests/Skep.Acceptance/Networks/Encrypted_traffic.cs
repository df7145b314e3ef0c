using System.Net;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

public sealed class Encrypted_traffic
{
    internal const string Encrypted = "Traffic between nodes: encrypted by WireGuard";

    private const int Published = 8080;

    // The bracket keeps the pattern from matching the shell that has it in its arguments.
    private const string OfWireGuardGo = "--ns $$ --nslist net -f '[w]ireguard-go sk-wg'";

    internal static readonly string[] On = ["cluster", "update", "default", "--encrypt-traffic"];
    internal static readonly string[] Off = ["cluster", "update", "default", "--encrypt-traffic=false"];

    internal static void NeedWireGuard()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/wg"), "there is no wg (Debian: wireguard-tools)");
        Assert.SkipUnless(File.Exists("/usr/bin/wireguard-go"), "there is no wireguard-go (Debian: wireguard-go)");
    }

    [Fact]
    public async Task Is_turned_on_and_off_without_a_lost_request_and_never_leaves_in_plain_text()
    {
        await using LanCluster c = await StartAsync(3, managers: 3);
        await c.CreateNetworkAsync("front");
        LanTask[] web = await c.StartEchoAsync(
            "web", 3, ["--replicas-max-per-node=1", "--network", "front", .. Reachability.Publish(Published)]);
        IPAddress vip = await c.VirtualIPAsync("web", "front");
        Task WorksAsync() => Task.WhenAll(web.Select(task => Wait.Until(
            "each task reaches the others",
            async () => !(await Task.WhenAll(web.Select(to => RespondsAsync(task, to.AddressOn("front"))))).Contains(false),
            c.Skep.LogsAsync)));
        Traffic Load() => new((web[0].Network, vip, EchoServer.Port), (c.Outside.Network, c[2].Address, Published));
        Wiretap Tap() => new(c.Lan, web.Select(static task => task.Id));
        await WorksAsync();
        await c.Outside.Network.ReachesAsync(c[2].Address, Published, web);
        await c.CreateNetworkAsync("secret", "--opt", "encrypted");
        await c.CreateEchoAsync("vault", "--network", "secret", "--detach");
        await c.UntilPrintsAsync("--encrypt-traffic", "service", "why", "vault");

        // Otherwise the switch adds it, during which the kernel can drop a datagram. Encryption_without_its_rules has that case.
        await Task.WhenAll(c.Nodes.Select(static node => node.Machine.RunAsync("tc qdisc add dev eth0 clsact")));
        await using (Traffic traffic = Load())
        await using (Wiretap control = Tap())
        {
            await traffic.ContinuesAsync();
            await Wait.Until("the wiretap reads plain text", () => control.Marked.Any(static packet => packet.IsOfTunnel));

            // A closed port stops the switch without harm.
            await c[3].Machine.RunAsync(
                "nft 'add table inet test; add chain inet test in { type filter hook input priority 0; udp dport 4244 drop; }'");
            Task<Said> switching = c.Skep.CtlAsync(On);
            await c.UntilPrintsAsync("node-3: WireGuard does not reach node node-[12].*Allow UDP to port 4244", "cluster", "status");
            await traffic.ContinuesAsync();
            await c[3].Machine.RunAsync("nft delete table inet test");
            await c.UntilPrintsAsync(Encrypted, "cluster", "status");
            await switching;
            await traffic.ContinuesAsync();
        }

        await using (Wiretap tap = Tap())
        {
            await web[0].Network.TransfersAsync(web[1].AddressOn("front"), EchoServer.Port);
            await c.TasksAsync("vault", 1);
            Assert.Contains("network secret is encrypted and has tasks", (await c.Skep.CtlAsync(Off)).Errors, StringComparison.Ordinal);
            await c.RemoveAsync("vault");

            string[] faults =
            [
                $"pkill -KILL {OfWireGuardGo}", "ip link del sk-wg", "nft flush ruleset; ip link del sk-wg",
                "ip route del unreachable 198.19.0.0/16; ip link del sk-wg",
            ];
            await using Traffic lossy = Load();
            foreach (string fault in faults)
            {
                // Without its daemon, nothing repairs the node while its task sends.
                await c[1].Daemon.KillAsync();
                await c[1].Machine.RunAsync(fault);
                Assert.False(await RespondsAsync(web[0], web[1].AddressOn("front")));
                c[1].Daemon.Start();
                await WorksAsync();
            }
            await c.Skep.AnswersAsync();
            await c.UntilPrintsAsync(Encrypted, "cluster", "status");

            string keys = await c[2].Machine.RunAsync("wg show sk-wg public-key; wg show sk-wg peers");
            await c.Skep.OkAsync("cluster", "update", "default", "--rotate-encryption-keys");
            await c.UntilAsync(
                "all keys are new",
                async () => !(await c[2].Machine.RunAsync("wg show sk-wg public-key; wg show sk-wg peers")).Split('\n')
                    .Any(key => key.Length > 0 && keys.Contains(key, StringComparison.Ordinal)));
            await WorksAsync();
            Assert.DoesNotContain(tap.Plain, packet => !IsOfOutsideClient(c, packet));
            Assert.True(tap.Encrypted > 0);
        }

        await c.Outside.Network.ReachesAsync(c[2].Address, Published, web);
        await using (Traffic traffic = Load())
        {
            await traffic.ContinuesAsync();
            Assert.Contains("not encrypted", (await c.Skep.CtlAsync(Off)).Errors, StringComparison.Ordinal);
            await traffic.ContinuesAsync();
        }
        Assert.DoesNotMatch("sk-wg|skep_encryption|198\\.19\\.", await c[1].Machine.KernelStateAsync());
        Assert.Empty(await c[1].Machine.RunAsync("tc filter show dev eth0 ingress; tc filter show dev eth0 egress"));
    }

    [Fact]
    public async Task Reaches_a_worker_behind_NAT_names_a_pair_that_cannot_connect_and_refuses_a_removed_node()
    {
        await using LanCluster c = await StartAsync(1);
        await c.Skep.OkAsync(On);
        LanMachine nat = await c.Lan.AddAsync("nat"), hidden = await c.AddMachineAsync("node-2");
        await nat.RunAsync("""
            ip address add 172.31.0.1/24 dev eth0
            echo 1 >/proc/sys/net/ipv4/ip_forward
            nft 'add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; ip saddr 172.31.0.2 masquerade random; }'
            """);
        await hidden.RunAsync("ip address flush dev eth0; ip address add 172.31.0.2/24 dev eth0; ip route add default via 172.31.0.1");
        await c.JoinAsync(hidden);
        await c.CreateNetworkAsync("front", "--opt", "encrypted");
        LanTask near = (await c.StartEchoAsync("near", 1, c[1].Only, "--network", "front"))[0];
        LanTask far = (await c.StartEchoAsync("far", 1, c[2].Only, "--network", "front"))[0];
        Task ConnectsAsync() => c.UntilAsync("the public node reaches the other", () => RespondsAsync(near, far.AddressOn("front")));
        await ConnectsAsync();
        await near.Network.TransfersAsync(far.AddressOn("front"), EchoServer.Port);
        Assert.Equal("1370\n", (await far.RunAsync("cat /sys/class/net/eth0/mtu")).Ok);

        await c[1].Machine.RunAsync($"pkill -STOP {OfWireGuardGo}");
        await c.UntilLogsAsync(c[1], "cannot set up the link sk-wg");
        await ConnectsAsync();

        await nat.RunAsync("nft 'add chain ip nat through { type filter hook forward priority 0; meta l4proto udp drop; }'");
        await c.UntilPrintsAsync(
            "WireGuard does not connect node-1 and node-2: the last handshake was", "network", "why", "near", "far:80");
        await c.NamesProblemAsync(c[1], "tunnel", "the tunnel to node node-2 carries no traffic.*UDP port 4244");
        await nat.RunAsync("nft flush chain ip nat through");
        await ConnectsAsync();

        await c[2].Daemon.KillAsync();
        await c.Skep.OkAsync("node", "remove", "--force", c[2].Id);
        await c.UntilAsync("the peer is removed", async () => (await c[1].Machine.RunAsync("wg show sk-wg peers")).Length == 0);
        Assert.False(await RespondsAsync(far, near.AddressOn("front")));
    }

    internal static Task<LanCluster> StartAsync(int nodes, int managers = 1)
    {
        NeedWireGuard();
        return LanCluster.StartAsync(nodes, managers: managers);
    }

    private static bool IsOfOutsideClient(LanCluster c, TappedPacket packet) =>
        (packet.Source.Address.Equals(c.Outside.Address) && packet.Destination.Port == Published)
        || (packet.Destination.Address.Equals(c.Outside.Address) && packet.Source.Port == Published);

    private static async Task<bool> RespondsAsync(LanTask from, IPAddress to)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        try
        {
            using Socket socket = await from.Network.ConnectAsync(new(to, EchoServer.Port), SocketType.Stream, timeout.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
