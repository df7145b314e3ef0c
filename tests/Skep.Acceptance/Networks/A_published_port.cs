using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

[Collection(SharedLan.Name)]
public sealed class A_published_port(SharedLan.Fixture shared)
{
    private const int ApiPort = SharedServices.ApiPort;

    [Fact]
    public async Task Responds_on_every_node_over_IPv4_and_IPv6_and_the_task_sees_the_clients_address()
    {
        (LanCluster c, _, LanTask[] api, _, _) = await shared.ServicesAsync();
        foreach (LanNode node in c.Nodes)
        {
            await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, node.Address, ApiPort, api);
            await c.Outside.Network.IsSeenAsAsync(c.Outside.Address6, node.Machine.Address6, ApiPort, api);
        }

        // The client's MTU is larger than the tunnel's.
        await c.Outside.Network.TransfersAsync(c[1].Address, ApiPort);
        await c.Outside.Network.TransfersAsync(c[1].Machine.Address6, ApiPort);
    }

    [Fact]
    public async Task Responds_to_the_nodes_to_other_containers_and_to_its_own_tasks()
    {
        (LanCluster c, LanTask[] web, LanTask[] api, _, _) = await shared.ServicesAsync();
        NetworkStack[] clients = [.. c.Nodes.Select(static n => n.Machine.Network), web[0].Network, web[1].Network, api[0].Network];
        foreach (LanNode node in c.Nodes)
        {
            foreach (NetworkStack client in clients)
            {
                await client.ReachesAsync(node.Address, ApiPort, api);
            }
            foreach (SocketType type in Reachability.Protocols)
            {
                Assert.Contains(
                    (await node.Machine.Network.EchoAsync(IPAddress.Loopback, ApiPort, type)).TaskId, api.Select(static t => t.Id));
            }
        }
    }

    [Fact]
    public async Task Keeps_the_clients_address_for_a_container_without_an_overlay_network()
    {
        LanCluster c = await shared.GetAsync();
        LanTask task = (await c.StartEchoAsync("plain", 1, [c[3].Only, .. Reachability.Publish(8081)]))[0];
        foreach (LanNode node in c.Nodes)
        {
            await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, node.Address, 8081, task);
            await node.Machine.Network.ReachesAsync(c[1].Address, 8081, task);
            await task.Network.ReachesAsync(node.Address, 8081, task);

            // Through the relay, because the container has no IPv6 address.
            await c.Outside.Network.ReachesAsync(node.Machine.Address6, 8081, task);
        }
        await c.Outside.Network.TransfersAsync(c[1].Address, 8081);

        await c.RemoveAsync("plain");
        await UntilFreeAsync(c, 8081);
    }

    [Theory]
    [InlineData("0.0.0.0", 8082, true)]
    [InlineData("127.0.0.1", 8083, false)]
    [InlineData("192.0.2.2", 8079, true)]
    public async Task Leads_to_a_process(string listenAddress, int port, bool seesClient)
    {
        LanCluster c = await shared.GetAsync();
        string name = $"process-{port}";
        await c.Skep.CreateAsync(
            name,
            $"exec {await EchoServer.PathAsync()} serve {port + 1000} {listenAddress}",
            ["--env", "TASK={{.Task.ID}}", c[2].Only, .. Reachability.Publish(port, port + 1000)]);
        SwarmTask task = (await c.Skep.RunsAsync(name, 1))[0];
        await c[2].Machine.Network.ReachesAsync(IPAddress.Loopback, port, [task.Id]);

        foreach (LanNode node in c.Nodes)
        {
            foreach (SocketType type in Reachability.Protocols)
            {
                await c.Outside.Network.ReachesAsync(
                    node.Address, port, [task.Id], type, seenAs: seesClient ? c.Outside.Address : IPAddress.Loopback);
                await node.Machine.Network.ReachesAsync(c[3].Address, port, [task.Id], type);
            }
        }
        await c.Outside.Network.TransfersAsync(c[1].Address, port);
        await c.RemoveAsync(name);
    }

    [Fact]
    public async Task Responds_only_on_nodes_with_a_task_if_it_is_local()
    {
        LanCluster c = await shared.GetAsync();
        LanTask[] tasks = await c.StartEchoAsync(
            "local", 2, ["--replicas-max-per-node=1", c[1].Not, "--label", "skep.ingress=local", .. Reachability.Publish(8084)]);
        foreach (LanTask task in tasks)
        {
            await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, task.Node.Address, 8084, task);
        }
        await c.Outside.Network.CannotReachAsync(c[1].Address, 8084);

        await c.Skep.OkAsync("service", "update", "local", "--label-add", "skep.ingress=cluster");
        await c.Outside.Network.ReachesAsync(c[1].Address, 8084, tasks);
        await c.RemoveAsync("local");
    }

    [Fact]
    public async Task Never_captures_a_listener_of_the_host_and_opens_when_that_closes()
    {
        LanCluster c = await shared.GetAsync();
        using Socket listener = c[1].Machine.Network.Listen(new(IPAddress.Any, 8085));
        LanTask task = (await c.StartEchoAsync("late", 1, c[2].Only, "-p", "8085:80"))[0];

        await c.NamesProblemAsync(c[1], "port", "8085/tcp.* in use", "late");
        await c.Outside.Network.ReachesAsync(c[3].Address, 8085, [task.Id]);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using (await c.Outside.Network.ConnectAsync(new(c[1].Address, 8085), SocketType.Stream, timeout.Token))
        {
            (await listener.AcceptAsync(timeout.Token)).Close(0);
        }

        listener.Dispose();
        await c.Outside.Network.ReachesAsync(c[1].Address, 8085, [task.Id]);
        await c.HasNoProblemAsync(c[1]);
        await c.RemoveAsync("late");
    }

    [Fact]
    public async Task Never_captures_one_of_Skeps_ports()
    {
        LanCluster c = await shared.GetAsync();
        int port = IPEndPoint.Parse(c.Skep.Address).Port;
        LanTask task = (await c.StartEchoAsync("greedy", 1, c[2].Only, "-p", $"{port}:80"))[0];

        await c.NamesProblemAsync(c[1], "port", $"{port}/tcp.*--listen-remote-api", "greedy");
        await c.Outside.Network.ReachesAsync(c[3].Address, port, [task.Id]);
        string certificate = await c.Outside.RunAsync($"openssl s_client -connect {c.Skep.Address} </dev/null 2>&1 || true");
        Assert.Contains("swarm-manager", certificate, StringComparison.Ordinal);

        await c.RemoveAsync("greedy");
        await c.HasNoProblemAsync(c[1]);
    }

    private static Task UntilFreeAsync(LanCluster c, int port) => c.UntilAsync(
        $"no node has a listener or a rule for port {port}",
        async () => !string.Concat(await Task.WhenAll(c.Nodes.Select(static n => n.Machine.RunAsync("ss -Hlntu; nft -s list ruleset"))))
            .Split(' ', ':', '\n', ',').Contains($"{port}"));
}
