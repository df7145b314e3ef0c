using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.Networking.Model;
using Skep.V1;
using static Skep.Networking.Tests.Routing.TestMachines;

namespace Skep.Networking.Tests.Routing;

/// <summary>The router is on node 0, which has no networks. The tasks are on node 1.</summary>
[Needs(Need.Root, "iproute2", "nftables", "iptables")]
public sealed class A_router_with_a_data_path
{
    private const string Refused =
        "port 80 refused the connection; check that the task listens on this port, and on all addresses (0.0.0.0)";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reaches_each_kind_of_task_from_another_node_and_from_its_own()
    {
        using var machines = new TestMachines(2);
        Namespace host = machines.Hosts[1];
        (SwarmTask Task, Namespace Where, string Listens, string Address)[] tasks =
        [
            (OnOverlay("overlay", 1, isInternal: false), machines.AddContainer(1, "sk-b1001", "10.0.1"), "0.0.0.0:80", "10.0.1.2"),
            (OnOverlay("internal", 2, isInternal: true), machines.AddContainer(1, "sk-b1002", "10.0.2", false), "0.0.0.0:80", "10.0.2.2"),
            (Container("bridge"), machines.AddContainer(1, "docker0", "172.17.0"), "0.0.0.0:80", "172.17.0.2"),
            (Process("all"), host, "0.0.0.0:81", "127.0.0.1"),
            (Process("bound"), host, $"{AddressOf(1)}:82", "127.0.0.1"),
            (Process("loopback"), host, "127.0.0.1:83", "127.0.0.1"),
        ];
        foreach ((SwarmTask task, Namespace where, string listens, string address) in tasks)
        {
            machines.Serve(where, listens, task.Id);
            await machines[1].ServeAsync(task, address);
        }
        RouteTaskEntry[] entries = [.. tasks.Select(static t => Entry(t.Task.Id, IPEndPoint.Parse(t.Listens).Port))];

        await Task.WhenAll(machines.ApplyAsync(0, entries), machines.ApplyAsync(1, entries));

        foreach (RouteTaskEntry entry in entries)
        {
            Assert.Equal(entry.TaskId, await machines[0].ReadAsync(entry, (int)entry.Ports[0]));
            Assert.Equal(entry.TaskId, await machines[1].ReadAsync(entry, (int)entry.Ports[0]));
        }
    }

    [Fact]
    public async Task Reaches_a_task_from_its_first_route_until_it_has_ended_also_while_its_daemon_restarts()
    {
        using var machines = new TestMachines(2);
        (SwarmTask task, RouteTaskEntry entry) = (Container("web"), Entry("web", 80));
        machines.Serve(machines.AddContainer(1, "docker0", "172.17.0"), "0.0.0.0:80", "web");
        await machines[1].ServeAsync(task, "172.17.0.2");
        await Task.WhenAll(machines.ApplyAsync(0), machines.ApplyAsync(1));
        Assert.All(machines.Hosts, static host => Assert.False(IsChanged(host)));

        await Task.WhenAll(machines.ApplyAsync(0, entry), machines.ApplyAsync(1, entry));
        Assert.Equal("web", await machines[0].ReadAsync(entry, 80));

        machines.Restart(1);
        Assert.Equal("web", await machines[0].ReadAsync(entry, 80));

        // The engine has not reported the container's address yet.
        await machines[1].ServeAsync(task, address: null);
        await machines.ApplyAsync(1, entry);
        Assert.Equal("web", await machines[0].ReadAsync(entry, 80));

        await machines[1].WithdrawAsync(task);
        Assert.Equal("web", await machines[0].ReadAsync(entry, 80));

        await machines[1].RemoveAsync(task);
        Assert.Equal(Refused, await machines[0].ReadAsync(entry, 80));

        await Task.WhenAll(machines.ApplyAsync(0), machines.ApplyAsync(1));
        Assert.All(machines.Hosts, static host => Assert.False(IsChanged(host)));
    }

    [Fact]
    public async Task Is_the_only_one_to_reach_a_task_and_only_on_the_ports_of_its_routes()
    {
        using var machines = new TestMachines(2);
        RouteTaskEntry entry = Entry("web", 81);
        Namespace router = machines.Hosts[0], container = machines.AddContainer(0, "docker0", "172.17.0");
        using Socket routed = machines.Hosts[1].Listen(new(IPAddress.Loopback, 81));
        using Socket other = machines.Hosts[1].Listen(new(IPAddress.Any, 80));
        await machines[1].ServeAsync(Process("web"), "127.0.0.1");
        await Task.WhenAll(machines.ApplyAsync(0, entry), machines.ApplyAsync(1, entry));
        Assert.Equal(Refused, await machines[0].ReadAsync(entry, 80));

        // Skep's own rules must suffice, even if a route leads into the tunnel.
        Array.ForEach(machines.Hosts, static host => host.Run("iptables -P INPUT ACCEPT; iptables -P FORWARD ACCEPT"));
        string peer = router.Run("ip neighbor show dev sk-transit nud permanent").Split(' ')[0];
        router.Run($"ip route add {RouteAddress.Range} via {peer}");
        IPEndPoint name = RouteAddress.Of("web", 81);
        using Socket ofProcess = router.NewSocket(), ofContainer = container.NewSocket(), ofNeighbor = router.NewSocket();
        SocketException e = await Assert.ThrowsAsync<SocketException>(async () => await ofProcess.ConnectAsync(name, Ct));
        Assert.Equal(SocketError.ConnectionRefused, e.SocketErrorCode);
        Task fromContainer = ofContainer.ConnectAsync(name, Ct).AsTask();
        router.Run($"ip route replace {RouteAddress.Range} via {AddressOf(1)}");
        Task outsideTunnel = ofNeighbor.ConnectAsync(name, Ct).AsTask();

        Task<string> reading = machines[0].ReadAsync(entry, 81);
        using (Socket first = await routed.AcceptAsync(Ct))
        {
            await first.SendAsync("first"u8.ToArray(), Ct);
        }
        Assert.Equal("first", await reading);
        Assert.False(fromContainer.IsCompletedSuccessfully || outsideTunnel.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Has_another_source_address_than_other_routers_so_that_their_ports_cannot_collide()
    {
        using var machines = new TestMachines(3);
        RouteTaskEntry entry = Entry("web", 80);
        using Socket listener = machines.Hosts[1].Listen(new(IPAddress.Any, 80));
        await machines[1].ServeAsync(Process("web"), "127.0.0.1");
        await Task.WhenAll(Enumerable.Range(0, 3).Select(n => machines.ApplyAsync(n, entry)));

        var sources = new HashSet<IPAddress>();
        foreach (int router in (int[])[0, 2])
        {
            Task<string> reading = machines[router].ReadAsync(entry, 80);
            using (Socket client = await listener.AcceptAsync(Ct))
            {
                sources.Add(((IPEndPoint)client.RemoteEndPoint!).Address);
            }
            Assert.Equal("", await reading);
        }

        Assert.Equal(2, sources.Count);
    }

    private static RouteTaskEntry Entry(string taskId, int port) => new() { TaskId = taskId, NodeId = "node1", Ports = { (uint)port } };

    private static bool IsChanged(Namespace host) =>
        host.Run("ip link; nft list tables; iptables -S") is var state
        && (state.Contains("skep", StringComparison.Ordinal) || state.Contains(Reserved.TransitLink, StringComparison.Ordinal));
}
