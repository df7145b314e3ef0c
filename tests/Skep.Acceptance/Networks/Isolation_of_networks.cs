using System.Net;
using System.Net.Sockets;
using System.Text;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

[Collection(SharedLan.Name)]
public sealed class Isolation_of_networks(SharedLan.Fixture shared)
{
    private const int Port = EchoServer.Port;

    [Fact]
    public async Task Limits_names_to_the_networks_of_the_task_that_asks()
    {
        (LanCluster c, LanTask[] web, LanTask[] api, LanTask store, LanTask[] vault) = await shared.ServicesAsync();
        await using var stub = new StubResolver(c[2].Machine, c.Outside.Address);

        // All of these clients are on node-2.
        await web[1].ResolvesAsync("www", await c.VirtualIPAsync("web", "front"));
        await store.ResolvesAsync("www", store.AddressOn("back"), store.AddressOn("back", ipv6: true));
        await api[0].ResolvesAsync("web", await c.VirtualIPAsync("web", "front"));
        await api[0].ResolvesAsync("tasks.store", store.AddressOn("back"), store.AddressOn("back", ipv6: true));
        foreach (string name in (string[])["store", "tasks.store", "store.back", "www.back", "vault"])
        {
            Assert.Empty(await web[1].ResolveAsync(name));
        }

        // Queries would be a way out of an internal network.
        await web[1].ResolvesAsync(StubResolver.Name, c.Outside.Address);
        Assert.NotEqual(0, (await vault[0].RunAsync($"echo-server resolve {StubResolver.Name}")).Exit);
    }

    [Fact]
    public async Task Lets_no_packet_in_from_other_networks_the_hosts_or_the_outside()
    {
        (LanCluster c, LanTask[] web, LanTask[] api, LanTask store, LanTask[] vault) = await shared.ServicesAsync();
        await c.Skep.CreateAsync("on-host", "exec sleep 100000", c[2].Only);
        LanTask[][] started = await Task.WhenAll(
            c.StartEchoAsync("on-docker0", 1, c[2].Only),
            c.StartEchoAsync("host-network", 1, c[2].Only, "--network", "host", "--command", "/bin/echo-server", "--args", "serve,7001"));
        await c.Skep.RunsAsync("on-host", 1);
        IPAddress[] addresses =
        [
            store.AddressOn("back"), store.AddressOn("back", ipv6: true),
            await c.VirtualIPAsync("store", "back"), await c.VirtualIPAsync("store", "back", ipv6: true),
        ];
        foreach (IPAddress address in addresses)
        {
            await api[1].Network.ReachesAsync(address, Port, store);
            await c.Outside.RunAsync(
                $"ip route add {address} via {(address.GetAddressBytes().Length == 4 ? c[2].Address : c[2].Machine.Address6)}");
        }
        using var sink = new DatagramSink(store.Network);

        (string Name, NetworkStack Network)[] strangers =
        [
            ("another network", web[1].Network), ("another network on another node", web[2].Network),
            ("an internal network", vault[0].Network),
            ("docker0", started[0][0].Network), ("the host's network", started[1][0].Network), ("another host", c[3].Machine.Network),
            ("the outside", c.Outside.Network),
        ];
        foreach ((string name, NetworkStack network) in strangers)
        {
            Array.ForEach(
                addresses, address => TrySend(network, new(address, DatagramSink.Port), Encoding.ASCII.GetBytes($"{name} to {address}")));
        }
        Task<Said> process = c.Skep.CtlAsync("exec", "on-host", "/bin/busybox", "nc", "-w", "1", $"{addresses[0]}", $"{Port}");
        await Task.WhenAll(from stranger in strangers from address in addresses select stranger.Network.CannotReachAsync(address, Port));

        Said connected = await process;
        Assert.Matches("^nc: (timed out|can't connect)", connected.Errors + connected.Output);
        TrySend(api[1].Network, new(addresses[0], DatagramSink.Port), "member"u8.ToArray());
        Assert.Equal("member", await sink.FirstAsync());
        await c.Outside.RunAsync(string.Join('\n', addresses.Select(static address => $"ip route del {address}")));
        await c.RemoveAsync("on-host", "on-docker0", "host-network");
    }

    [Fact]
    public async Task Keeps_an_internal_network_from_the_outside_and_from_published_ports()
    {
        (LanCluster c, LanTask[] web, LanTask[] api, _, LanTask[] vault) = await shared.ServicesAsync();
        using var sink = new DatagramSink(c.Outside.Network);
        await web[1].Network.ReachesAsync(c[2].Address, SharedServices.ApiPort, api);

        // Even with a default route, which a container with NET_ADMIN can add.
        string gateway = vault[0].Task.Networks.Single(static a => a.Network.Spec.Internal).Network.Ipam.Configs[0].Gateway;
        _ = (await vault[0].RunAsync($"busybox ip route replace default via {gateway}")).Ok;
        TrySend(vault[0].Network, new(c.Outside.Address, DatagramSink.Port), "internal"u8.ToArray());
        await Task.WhenAll(c.Nodes.Select(node => vault[0].Network.CannotReachAsync(node.Address, SharedServices.ApiPort)));

        TrySend(web[1].Network, new(c.Outside.Address, DatagramSink.Port), "not internal"u8.ToArray());
        Assert.Equal("not internal", await sink.FirstAsync());
    }

    [Fact]
    public async Task Accepts_tunnel_packets_only_from_the_tunnels_of_other_nodes()
    {
        (LanCluster c, LanTask[] web, LanTask[] api, LanTask store, _) = await shared.ServicesAsync();
        LanTask plain = (await c.StartEchoAsync("no-network", 1, c[3].Only))[0];
        await api[1].Network.ReachesAsync(store.AddressOn("back"), Port, store);
        using var sink = new DatagramSink(store.Network);
        byte[] Packet(string text) => VxlanPacket.Of("back", api[1], store, DatagramSink.Port, Encoding.ASCII.GetBytes(text));
        var gateway = IPAddress.Parse(web[1].Task.Networks.Single().Network.Ipam.Configs[0].Gateway);

        // Process tasks and containers in the host's network have the hosts' sockets.
        (string Name, NetworkStack Network)[] senders =
        [
            ("the outside", c.Outside.Network), ("the same host", c[2].Machine.Network), ("another host", c[3].Machine.Network),
            ("a local container", web[1].Network), ("a remote container", web[2].Network), ("a remote docker0", plain.Network),
        ];
        foreach ((string name, NetworkStack network) in senders)
        {
            foreach (IPAddress address in (IPAddress[])[c[2].Address, c[2].Machine.Address6, gateway, IPAddress.Loopback])
            {
                TrySend(network, new(address, VxlanPacket.Port), Packet($"{name} to {address}"));
            }
        }
        await api[1].Network.ReachesAsync(store.AddressOn("back"), Port, store);

        // The packets are valid: the same one arrives if it has a node's source address. Only the LAN can prevent that.
        const int IPLevel = 0, Transparent = 19;
        using Socket asNode = c.Outside.Network.Open(c[3].Address, SocketType.Dgram);
        asNode.SetRawSocketOption(IPLevel, Transparent, BitConverter.GetBytes(1));
        asNode.Bind(new IPEndPoint(c[3].Address, 0));
        asNode.SendTo(Packet("a node"), new IPEndPoint(c[2].Address, VxlanPacket.Port));
        Assert.Equal("a node", await sink.FirstAsync());
        await c.RemoveAsync("no-network");
    }

    private static void TrySend(NetworkStack from, IPEndPoint target, byte[] datagram)
    {
        using Socket socket = from.Open(target.Address, SocketType.Dgram);
        try
        {
            socket.SendTo(datagram, target);
        }
        catch (SocketException)
        {
            // The sender has no route, or its firewall rejects the datagram.
        }
    }
}
