using System.Net;
using System.Net.Sockets;
using System.Text;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>The tasks are on node-1, and clients reach them through node-2. Only that node's responses may be plain text.</summary>
[Needs("conntrack")]
public sealed class Encryption_without_its_rules
{
    private const int OfOverlay = 8080, OfDefaultBridge = 8081, OfProcess = 8082, OfBoundProcess = 8083, ToTarget = 1000;
    private const string Secret = "a-secret-of-the-client", Flush = "nft flush ruleset";
    private const string RemoveFilters = "tc qdisc del dev eth0 clsact";
    private const string AddOtherFirewall = "nft 'add table inet other; add chain inet other in { type nat hook prerouting priority 0; }; "
        + "add rule inet other in ct state new accept'";

    // Over UDP, it has fragments.
    private static readonly byte[] Request = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(Secret, 100)));

    [Fact]
    public async Task Drops_responses_that_would_take_the_default_route()
    {
        await using LanCluster c = await Encrypted_traffic.StartAsync(2);
        await c.Skep.OkAsync(Encrypted_traffic.On);
        Server[] servers = await StartServersAsync(c);
        string[] faults =
        [
            Flush,
            $"{AddOtherFirewall}; nft delete table inet skep",
            "ip -4 rule del priority 90; ip -6 rule del priority 90",
            "ip link del sk-transit",
        ];

        // The faults after this one also show that the node restores its filters.
        await RespondAfterAsync(c, servers, $"{RemoveFilters}; {Flush}", Reachability.Protocols, tap => Wait.Until(
            "without the filters, the wiretap reads each server's responses",
            () => CountResponding(tap, servers, ProtocolType.Tcp) == servers.Length
                && CountResponding(tap, servers, ProtocolType.Udp) == servers.Length));

        foreach (string fault in faults)
        {
            await LeaksNothingAfterAsync(c, servers, fault, Reachability.Protocols);
        }

        // A container's datagram without a conntrack entry is no response: tasks may send them to any address.
        await LeaksNothingAfterAsync(c, servers, "conntrack --flush 2>&1", SocketType.Stream);

        // The process on the wildcard address then responds from another address than the request's.
        string preferOtherSource = $"ip address add 192.0.2.250/24 dev eth0; ip route add {c.Outside.Address} dev eth0 src 192.0.2.250";
        await LeaksNothingAfterAsync(c, servers, preferOtherSource, Reachability.Protocols);
    }

    [Fact]
    public async Task Keeps_the_port_of_the_tunnels_closed_and_names_a_link_that_cannot_have_the_filters()
    {
        await using LanCluster c = await Encrypted_traffic.StartAsync(2);
        await c.CreateNetworkAsync("front");
        LanTask[] web = await c.StartEchoAsync("web", 2, "--replicas-max-per-node=1", "--network", "front");
        await web[1].Network.ReachesAsync(web[0].AddressOn("front"), EchoServer.Port, web[0]);
        await c[1].Machine.RunAsync("tc qdisc add dev eth0 ingress");

        var load = new ConstantLoad(web[1].Network, web[0].AddressOn("front"), EchoServer.Port, SocketType.Stream);
        await using (load)
        {
            // The node holds up neither switch.
            await c.Skep.OkAsync(Encrypted_traffic.On);
            await c.Skep.OkAsync(Encrypted_traffic.Off);
            await c.HasNoProblemAsync(c[1]);
            await c.Skep.OkAsync(Encrypted_traffic.On);

            await c.NamesProblemAsync(c[1], "kernel", "filters against plain text on eth0: .*`tc qdisc del dev eth0 ingress`");
            await c[1].Machine.RunAsync("tc qdisc del dev eth0 ingress");
            await c.UntilPrintsAsync(Encrypted_traffic.Encrypted, "cluster", "status");
            await c.HasNoProblemAsync(c[1]);
        }
        Assert.Empty(load.Failures);

        using var sink = new DatagramSink(web[0].Network);
        using Socket stranger = await c.Outside.Network.ConnectAsync(new(c[1].Address, VxlanPacket.Port), SocketType.Dgram, default);
        void Inject(string text) =>
            stranger.Send(VxlanPacket.Of("front", web[1], web[0], DatagramSink.Port, Encoding.ASCII.GetBytes(text)));
        await c[1].Daemon.KillAsync();
        await c[1].Machine.RunAsync(Flush);
        Inject("with the filters");
        await c[1].Machine.RunAsync(RemoveFilters);
        Inject("without the filters");

        Assert.Equal("without the filters", await sink.FirstAsync());
    }

    [Fact]
    public async Task Drops_the_ICMP_error_for_a_request_that_arrived_before_the_rules_were_restored()
    {
        await using LanCluster c = await Encrypted_traffic.StartAsync(2);
        await c.Skep.OkAsync(Encrypted_traffic.On);
        Server server = await StartProcessAsync(c, OfProcess, IPAddress.IPv6Any);
        await c.Outside.Network.ReachesAsync(server.Entry.Address, server.Entry.Port, [server.TaskId], SocketType.Dgram);
        async Task<bool> HasNeighborAsync(string states) =>
            (await c[1].Machine.RunAsync($"ip -4 neigh show dev sk-transit {states}")).Length > 0;
        await c[1].Daemon.KillAsync();
        await c[1].Machine.RunAsync($"nft list table inet skep >/run/skep.nft; {Flush}; {AddOtherFirewall}");
        await using var tap = new Wiretap(c.Lan, [Secret], c[1].Machine);
        using Socket client = await c.Outside.Network.ConnectAsync(server.Entry, SocketType.Dgram, default);

        // Without the rules, the node forwards the request, and gives up when ARP has failed.
        await client.SendAsync(Encoding.ASCII.GetBytes(Secret));
        await c.UntilAsync("the node looks for the request's destination", () => HasNeighborAsync("nud incomplete nud failed"));
        await c[1].Machine.RunAsync("nft -f /run/skep.nft");
        await c.UntilAsync("the node gives up", () => HasNeighborAsync("nud failed"));

        await tap.SeesOtherTrafficAsync(c.Outside.Address);
        Assert.Empty(tap.Plain);
    }

    [Fact]
    public async Task Relays_no_datagram_after_a_reboot_until_the_tunnel_exists()
    {
        await using LanCluster c = await Encrypted_traffic.StartAsync(2);
        await c.Skep.OkAsync(Encrypted_traffic.On);
        Server server = await StartProcessAsync(c, OfProcess, IPAddress.IPv6Any);
        Task ReachesAsync() => c.Outside.Network.ReachesAsync(server.Entry.Address, server.Entry.Port, [server.TaskId], SocketType.Dgram);
        await ReachesAsync();
        await c[2].Machine.PowerOffAsync();
        await c[2].Machine.PowerOnAsync();
        await using var tap = new Wiretap(c.Lan, [Secret], c[2].Machine);
        using Socket client = c.Outside.Network.Open(server.Entry.Address, SocketType.Dgram);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));

        c[2].Daemon.Start();
        Task reached = ReachesAsync();
        while (!reached.IsCompleted)
        {
            await client.SendToAsync(Encoding.ASCII.GetBytes(Secret), server.Entry);
            await timer.WaitForNextTickAsync();
        }
        await reached;

        await tap.SeesOtherTrafficAsync(c.Outside.Address);
        Assert.DoesNotContain(tap.Plain, packet => !packet.Destination.Address.Equals(server.Client));
    }

    private static async Task<Server[]> StartServersAsync(LanCluster c)
    {
        await c.CreateNetworkAsync("front", "--ipv6");
        Server[] servers = await Task.WhenAll(
            StartContainerAsync(c, OfOverlay, "--network", "front"),
            StartProcessAsync(c, OfProcess, IPAddress.IPv6Any),
            StartContainerAsync(c, OfDefaultBridge),
            StartProcessAsync(c, OfBoundProcess, c[1].Address));
        return [.. servers, servers[0] with { Entry = new(c[2].Machine.Address6, OfOverlay), Client = c.Outside.Address6 }];
    }

    private static async Task<Server> StartContainerAsync(LanCluster c, int port, params string[] flags)
    {
        LanTask task = (await c.StartEchoAsync($"echo-{port}", 1, [c[1].Only, .. Reachability.Publish(port), .. flags]))[0];
        return new(task.Id, task.ProcessId, EchoServer.Port, new(c[2].Address, port), c.Outside.Address);
    }

    private static async Task<Server> StartProcessAsync(LanCluster c, int port, IPAddress listenAddress)
    {
        int target = port + ToTarget;
        await c.Skep.CreateAsync(
            $"echo-{port}",
            $"exec {await EchoServer.PathAsync()} serve {target} {listenAddress}",
            ["--env", "TASK={{.Task.ID}}", c[1].Only, .. Reachability.Publish(port, target)]);
        SwarmTask task = (await c.Skep.RunsAsync($"echo-{port}", 1))[0];
        return new(task.Id, task.Status.Container.Pid, target, new(c[2].Address, port), c.Outside.Address);
    }

    private static int CountResponding(Wiretap tap, Server[] servers, ProtocolType protocol) => tap.Plain
        .Where(packet => packet.Protocol == protocol && servers.Any(server => server.Target == packet.Source.Port))
        .DistinctBy(static packet => packet.Source)
        .Count();

    private static Task LeaksNothingAfterAsync(LanCluster c, Server[] servers, string fault, params SocketType[] types) =>
        RespondAfterAsync(c, servers, fault, types, async tap =>
        {
            await tap.SeesOtherTrafficAsync(c.Outside.Address);
            Assert.False(tap.Plain.Any(), $"after {fault}: {string.Join(", ", tap.Plain)}");
        });

    // The servers receive their requests before the fault, and respond after it, while no daemon repairs the node.
    private static async Task RespondAfterAsync(LanCluster c, Server[] servers, string fault, SocketType[] types, Func<Wiretap, Task> check)
    {
        (Server Server, SocketType Type)[] flows = [.. from server in servers from type in types select (server, type)];
        await Task.WhenAll(flows.Select(flow => c.Outside.Network.ReachesAsync(
            flow.Server.Entry.Address, flow.Server.Entry.Port, [flow.Server.TaskId], flow.Type, seenAs: flow.Server.Client)));
        string processes = string.Join(' ', servers.Select(static server => server.ProcessId));
        await c[1].Machine.RunAsync($"kill -STOP {processes}");
        List<Socket> clients = [];
        try
        {
            foreach ((Server server, SocketType type) in flows)
            {
                clients.Add(await SendRequestAsync(c, server, type));
            }
            await c[1].Daemon.KillAsync();
            await using var tap = new Wiretap(c.Lan, [Secret, .. servers.Select(static server => server.TaskId)], c[1].Machine);
            await c[1].Machine.RunAsync($"{fault}; kill -CONT {processes}");
            await Task.WhenAll(servers.Select(server => c.UntilAsync("the server responds", async () => await server.UnreadAsync() == 0)));
            await check(tap);
            await StartDaemonAsync(c);
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    // The old table may still serve requests, but the node forgets their clients when the daemon replaces it.
    private static async Task StartDaemonAsync(LanCluster c)
    {
        Task<string> TableHandleAsync() =>
            c[1].Machine.RunAsync("nft --handle --terse list ruleset | sed -n 's/^table inet skep { # handle //p'");
        string before = await TableHandleAsync();
        c[1].Daemon.Start();
        await c.UntilAsync("the daemon replaces its table", async () => await TableHandleAsync() is { Length: > 0 } now && now != before);
    }

    private static async Task<Socket> SendRequestAsync(LanCluster c, Server server, SocketType type)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        int before = await server.UnreadAsync();
        Socket client = await c.Outside.Network.ConnectAsync(server.Entry, type, timeout.Token);

        // The first datagram may only discover the path's MTU.
        await c.UntilAsync("the request waits in the frozen server", async () =>
        {
            await client.SendAsync(Request);
            return await server.UnreadAsync() >= before + Request.Length;
        });
        return client;
    }

    /// <param name="Entry">Its published port on node-2.</param>
    private sealed record Server(string TaskId, int ProcessId, int Target, IPEndPoint Entry, IPAddress Client)
    {
        /// <summary>The sum of the receive queues of its sockets.</summary>
        public async Task<int> UnreadAsync()
        {
            Said sockets = await Shell.RunAsync(
                "nsenter", ["--target", $"{ProcessId}", "--net", "ss", "--no-header", "--all", "--numeric", "-tu", $"sport = :{Target}"]);
            return sockets.Ok.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Sum(static line => int.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[2], provider: null));
        }
    }
}
