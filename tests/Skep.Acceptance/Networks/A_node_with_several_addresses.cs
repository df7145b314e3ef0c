using System.Net;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

public sealed class A_node_with_several_addresses
{
    private const int OfDirect = 8080, OfRelayed = 8081, ToTarget = 1000;

    private static readonly IPAddress Floating4 = IPAddress.Parse("192.0.2.250"), Floating6 = IPAddress.Parse("2001:db8::250");

    [Fact]
    public async Task Responds_over_UDP_from_the_address_that_the_client_used_whichever_its_routes_prefer()
    {
        await using LanCluster c = await LanCluster.StartAsync(2);
        await c[1].Machine.RunAsync($"ip address add {Floating4}/24 dev eth0; ip address add {Floating6}/64 dev eth0 nodad");
        string[] direct = [await StartProcessAsync(c, OfDirect, IPAddress.IPv6Any)];
        string[] relayed = [await StartProcessAsync(c, OfRelayed, IPAddress.Loopback)];
        IPAddress[] entries = [c[1].Address, Floating4, c[2].Address, c[1].Machine.Address6, Floating6, c[2].Machine.Address6];
        (IPAddress, IPAddress)[] sources = [(Floating4, Floating6), (c[1].Address, c[1].Machine.Address6)];

        foreach ((IPAddress source4, IPAddress source6) in sources)
        {
            await c[1].Machine.RunAsync($"ip route replace {c.Outside.Address} dev eth0 src {source4}");
            await c[1].Machine.RunAsync($"ip route replace {c.Outside.Address6} dev eth0 src {source6}");

            // The client's sockets are connected, so they receive no response from another address.
            foreach (IPAddress entry in entries)
            {
                await c.Outside.Network.ReachesAsync(entry, OfDirect, direct, SocketType.Dgram);
                await c.Outside.Network.ReachesAsync(entry, OfRelayed, relayed, SocketType.Dgram);
            }
            await c.Outside.Network.ReachesAsync(c[2].Address, OfDirect, direct, SocketType.Dgram, seenAs: c.Outside.Address);
            await c.Outside.Network.ReachesAsync(Floating6, OfDirect, direct, SocketType.Dgram, seenAs: c.Outside.Address6);
        }

        // Only the route for the request's address leads to the client: the gateway of the other one does not exist.
        await c[1].Machine.RunAsync($"ip route add {c.Outside.Address} dev eth0 table 100");
        await c[1].Machine.RunAsync($"ip rule add from {c[1].Address} table 100 pref 100");
        await c[1].Machine.RunAsync($"ip route replace {c.Outside.Address} via 192.0.2.251 src {Floating4}");
        await c.Outside.Network.ReachesAsync(c[1].Address, OfDirect, direct, SocketType.Dgram);
    }

    [Fact]
    public async Task Keeps_the_responses_of_another_server_with_the_same_port_on_another_address()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        await c[1].Machine.RunAsync($"ip address add {Floating4}/24 dev eth0");
        string task = await StartProcessAsync(c, OfDirect, c[1].Address);
        await c.Outside.Network.ReachesAsync(c[1].Address, OfDirect, [task], SocketType.Dgram, seenAs: c.Outside.Address);
        IPEndPoint published = new(c[1].Address, OfDirect), direct = new(Floating4, OfDirect + ToTarget);
        using Socket other = c[1].Machine.Network.Open(Floating4, SocketType.Dgram);
        using Socket client = c.Outside.Network.Open(Floating4, SocketType.Dgram);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        other.Bind(direct);
        byte[] request = "?"u8.ToArray(), buffer = new byte[256];
        async Task<EndPoint> SenderAsync(Socket socket) => (await socket.ReceiveFromAsync(buffer, direct, timeout.Token)).RemoteEndPoint;

        await client.SendToAsync(request, direct);
        await client.SendToAsync(request, published);
        Assert.Equal(published, await SenderAsync(client));
        await other.SendToAsync(request, await SenderAsync(other));

        Assert.Equal(direct, await SenderAsync(client));
    }

    private static async Task<string> StartProcessAsync(LanCluster c, int port, IPAddress listenAddress)
    {
        int target = port + ToTarget;
        await c.Skep.CreateAsync(
            $"echo-{port}",
            $"exec {await EchoServer.PathAsync()} serve {target} {listenAddress}",
            ["--env", "TASK={{.Task.ID}}", c[1].Only, .. Reachability.Publish(port, target)]);
        return (await c.Skep.RunsAsync($"echo-{port}", 1))[0].Id;
    }
}
