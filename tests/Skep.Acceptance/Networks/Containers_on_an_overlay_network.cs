using System.Net;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

[Collection(SharedLan.Name)]
public sealed class Containers_on_an_overlay_network(SharedLan.Fixture shared)
{
    private const int Port = EchoServer.Port;

    [Fact]
    public async Task Reach_each_other_by_name_alias_and_virtual_IP_and_see_the_clients_address()
    {
        (LanCluster c, LanTask[] web, _, _, _) = await shared.ServicesAsync();
        IPAddress vip = await c.VirtualIPAsync("web", "front");
        foreach (LanTask client in web)
        {
            await client.ResolvesAsync("tasks.web", web.Select(static t => t.AddressOn("front")));
            foreach (string name in (string[])["web", "www", "web.front"])
            {
                Assert.Equal([vip], await client.ResolveAsync(name));
            }

            // A task that gets its own request cannot see its own address: the response would not pass the translation.
            (await client.Network.ReachesAsync(vip, Port, web)).Where(e => e.TaskId != client.Id).AllFrom(client.AddressOn("front"));
            foreach (LanTask server in web)
            {
                Assert.Equal(new Echo(server.Id, client.AddressOn("front")), await client.CallAsync($"web.{server.Task.Slot}.{server.Id}"));
            }
        }
    }

    [Fact]
    public async Task Resolve_a_dnsrr_service_to_its_tasks()
    {
        LanTask[] vault = (await shared.ServicesAsync()).Vault;
        foreach (LanTask client in vault)
        {
            await client.ResolvesAsync("vault", vault.Select(static t => t.AddressOn("closed")));
        }
        (await vault[0].Network.ReachesAsync(vault[1].AddressOn("closed"), Port, vault[1])).AllFrom(vault[0].AddressOn("closed"));
    }

    [Fact]
    public async Task Use_IPv4_and_IPv6_on_a_dual_stack_network()
    {
        (LanCluster c, _, LanTask[] api, LanTask store, _) = await shared.ServicesAsync();
        await store.ResolvesAsync("api", await c.VirtualIPAsync("api", "back"), await c.VirtualIPAsync("api", "back", ipv6: true));
        await store.ResolvesAsync("tasks.api", api.SelectMany(static t => (IPAddress[])[t.AddressOn("back"), t.AddressOn("back", true)]));
        foreach (bool ipv6 in (bool[])[false, true])
        {
            IPAddress vip = await c.VirtualIPAsync("api", "back", ipv6);
            (await store.Network.ReachesAsync(vip, Port, api)).AllFrom(store.AddressOn("back", ipv6));
            await api[1].Network.ReachesAsync(vip, Port, api);
            await api[1].Network.TransfersAsync(await c.VirtualIPAsync("store", "back", ipv6), Port);
        }
    }

    [Fact]
    public async Task Resolve_other_names_through_the_hosts_stub_resolver_and_reach_the_outside_from_their_nodes_address()
    {
        (LanCluster c, LanTask[] web, _, LanTask store, _) = await shared.ServicesAsync();
        await using var stub = new StubResolver(c[2].Machine, c.Outside.Address);

        await web[1].ResolvesAsync(StubResolver.Name, c.Outside.Address);
        Assert.Empty(await web[1].ResolveAsync("unknown.example"));

        (IPAddress, IPAddress)[] families = [(c.Outside.Address, c[2].Address), (c.Outside.Address6, c[2].Machine.Address6)];
        foreach ((IPAddress server, IPAddress node) in families)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            using Socket listener = c.Outside.Network.Listen(new(server, 0));
            using Socket client = await store.Network.ConnectAsync((IPEndPoint)listener.LocalEndPoint!, SocketType.Stream, timeout.Token);
            using Socket accepted = await listener.AcceptAsync(timeout.Token);
            Assert.Equal(node, ((IPEndPoint)accepted.RemoteEndPoint!).Address);
        }
    }

    [Fact]
    public async Task Have_the_uplinks_MTU_less_the_tunnels_headers()
    {
        (LanCluster c, LanTask[] web, _, _, _) = await shared.ServicesAsync();
        Assert.Equal("1450\n", (await web[0].RunAsync("cat /sys/class/net/eth0/mtu")).Ok);
        await web[0].Network.ReachesAsync(web[2].AddressOn("front"), Port, web[2]);
        await web[0].Network.TransfersAsync(web[2].AddressOn("front"), Port);

        // A datagram of several fragments.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using Socket udp = await web[0].Network.ConnectAsync(
            new(await c.VirtualIPAsync("api", "front"), Port), SocketType.Dgram, timeout.Token);
        await udp.SendAsync(new byte[5000], timeout.Token);
        Assert.InRange(await udp.ReceiveAsync(new byte[6000], timeout.Token), 5001, 5100);
    }

    [Fact]
    public async Task Form_an_application_with_PostgreSQL_that_a_client_reaches_through_a_third_machine()
    {
        Assert.SkipWhen(ImageTar.PostgresHome is null, "there is no PostgreSQL server (Debian: postgresql)");
        LanCluster c = await shared.GetAsync();
        await Task.WhenAll(c.Nodes.Skip(1).Select(static n => n.Machine.Engine.ImportAsync("postgres", "1", ImageTar.Postgres)));
        await c.CreateNetworkAsync("shop");
        await c.CreateNetworkAsync("shop-data", "--internal");
        await c.Skep.OkAsync(
            "service", "create", "--name", "shop-db", "--image", "postgres:1", "--user", "nobody", c[3].Only, "--stop-signal", "SIGQUIT",
            "--network", "name=shop-data,alias=db", "--command", "/bin/sh", "--args",
            "-c,initdb -D /data -U postgres -A trust --no-sync && echo host all all samenet trust >>/data/pg_hba.conf "
            + "&& exec postgres -D /data -h 0.0.0.0 -k /tmp");
        await c.Skep.OkAsync(
            "service", "create", "--name", "shop", "--image", "postgres:1", c[2].Only, "--stop-signal", "SIGKILL", "-p", "8000:80",
            "--network", "shop", "--network", "shop-data", "--command", "/bin/httpd", "--args", "-f,-p,0.0.0.0:80,-h,/tmp");
        LanTask shop = (await c.TasksAsync("shop", 1))[0];
        _ = (await shop.RunAsync("""
            mkdir /tmp/cgi-bin && cat >/tmp/cgi-bin/visit <<'END' && busybox chmod +x /tmp/cgi-bin/visit
            #!/bin/sh
            printf 'Content-Type: text/plain\r\n\r\n'
            psql -h db -U postgres -Atc "select '$REMOTE_ADDR', inet_client_addr()" 2>&1
            END
            """)).Ok;

        using HttpClient http = c.Outside.Network.CreateHttpClient();
        http.Timeout = TimeSpan.FromSeconds(10);
        string page = "";
        await Wait.Until(
            "the page shows the client's address, and the web server's as the database sees it",
            async () => (page = await http.GetStringAsync(new Uri($"http://{c[1].Address}:8000/cgi-bin/visit")))
                == $"{c.Outside.Address}|{shop.AddressOn("shop-data")}\n",
            async () => page + await c.Skep.LogsAsync());
        await c.RemoveAsync("shop", "shop-db");
    }
}
