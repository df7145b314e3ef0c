using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>
/// The service <c>web</c> runs on node-2 and node-3 and publishes a port; <c>client</c> runs on every node. Each test disturbs the
/// cluster, and leaves it working.
/// </summary>
public sealed class A_cluster_under_load(A_cluster_under_load.Fixture fixture) : IClassFixture<A_cluster_under_load.Fixture>, IAsyncLifetime
{
    private const int Port = EchoServer.Port, Published = 8080;
    private const string Repairs = "skep_network_repairs_total";

    private LanCluster _c = null!;
    private LanTask[] _web = [], _clients = [];
    private IPAddress _vip = IPAddress.None;

    public async ValueTask InitializeAsync()
    {
        _c = await fixture.GetAsync();
        _vip = await _c.VirtualIPAsync("web", "front");
        await WorksAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(await _c.Skep.LogsAsync());
        }
    }

    [Fact]
    public async Task Fails_no_request_during_rolling_updates_and_a_drain()
    {
        await using Traffic traffic = new(
            (_clients[0].Network, _vip, Port), (_clients[1].Network, _vip, Port),
            (_c.Outside.Network, _c[1].Address, Published), (_c.Outside.Network, _c[3].Address, Published));
        await traffic.ContinuesAsync();

        foreach (string order in (string[])["stop-first", "start-first"])
        {
            LanTask[] old = _web;
            await _c.Skep.OkAsync("service", "update", "web", "--force", "--update-order", order);
            _web = await _c.TasksAsync("web", 2, task => old.All(t => t.Id != task.Id));
            await UntilEndedAsync(old);
            await traffic.ContinuesAsync();
        }

        await _c.Skep.OkAsync("node", "drain", "node-3");
        await UntilEndedAsync(_web[1], _clients[2]);
        await traffic.ContinuesAsync();
        await _c.Skep.OkAsync("node", "activate", "node-3");
        await WorksAsync();
        await traffic.ContinuesAsync();
    }

    [Fact]
    public async Task Delivers_the_responses_of_a_stopping_task_to_UDP_clients_that_have_moved_to_its_successor()
    {
        // The test responds in place of the tasks, which ignore their stop signal.
        const int target = 9000, published = 8090;
        LanTask old = (await _c.StartEchoAsync(
            "slow", 1, "--network", "front", "-p", $"{published}:{target}/udp", _c[2].Only, "--update-order", "start-first",
            "--stop-signal", "SIGCONT", "--stop-grace-period", "5m"))[0];
        IPAddress vip = await _c.VirtualIPAsync("slow", "front");
        using Socket before = old.Network.Listen(new(IPAddress.Any, target), SocketType.Dgram);
        using var clients = new UdpClients(
            (_clients[0].Network, vip, target), (_clients[1].Network, vip, target), (_clients[0].Network, _c[1].Address, published),
            (_c[1].Machine.Network, _c[1].Address, published), (_c.Outside.Network, _c[1].Address, published),
            (_c.Outside.Network, _c[2].Address, published));
        EndPoint[] requests = await clients.UntilAllReachAsync(before);

        await _c.Skep.OkAsync("service", "update", "slow", "--force");
        LanTask successor = (await _c.TasksAsync("slow", 1, task => task.Id != old.Id))[0];
        using Socket after = successor.Network.Listen(new(IPAddress.Any, target), SocketType.Dgram);
        await clients.UntilAllReachAsync(after);

        await clients.ReceiveAsync(before, requests);
        await _c.Skep.OkAsync("service", "remove", "slow");
        Posix.Signal(old.ProcessId, Posix.Kill);
        Posix.Signal(successor.ProcessId, Posix.Kill);
        await UntilEndedAsync(old, successor);
    }

    [Fact]
    public async Task Delivers_the_responses_to_a_UDP_client_that_returns_to_a_node_that_it_has_just_left()
    {
        const int published = 8091;
        await _c.StartEchoAsync(
            "hopper", 1, ["--network", "front", .. Reachability.Publish(published), _c[2].Only, "--update-order", "start-first"]);
        await _c.Outside.Network.ReachesAsync(_c[1].Address, published, await _c.TasksAsync("hopper", 1));
        using Socket client = await _c.Outside.Network.ConnectAsync(new(_c[1].Address, published), SocketType.Dgram, default);
        await client.EchoAsync();

        foreach ((LanNode from, LanNode to) in new[] { (_c[2], _c[3]), (_c[3], _c[2]) })
        {
            await _c.Skep.OkAsync(
                "service", "update", "hopper", "--constraint-rm", $"node.hostname=={from.Name}", "--constraint-add",
                $"node.hostname=={to.Name}", "--update-monitor", "100ms");
            LanTask next = (await _c.TasksAsync("hopper", 1, task => task.NodeId == to.Id))[0];
            await _c.UntilAsync("the client has moved", async () =>
            {
                Task<Echo> response = client.EchoAsync();
                Assert.Null(await Record.ExceptionAsync(() => response));
                return (await response).TaskId == next.Id;
            });
        }
        await _c.RemoveAsync("hopper");
    }

    [Fact]
    public async Task Fails_no_request_while_agents_restart()
    {
        await using Traffic traffic = AllPaths();
        using Socket connection = await _clients[1].Network.ConnectAsync(new(_web[1].AddressOn("front"), Port), SocketType.Stream, default);
        string before = await StateAsync(_c[2]);

        await _c[2].Daemon.KillAsync();
        await _c[3].Daemon.DisposeAsync();
        await traffic.ContinuesAsync();
        _c[2].Daemon.Start();
        _c[3].Daemon.Start();

        await FollowsChangesAsync();
        await traffic.ContinuesAsync();
        Assert.Equal(_web[1].Id, (await connection.EchoAsync()).TaskId);
        await UntilStateAsync(_c[2], before);
    }

    [Fact]
    public async Task Reports_the_tasks_of_a_node_that_has_lost_its_data_path_and_reaches_them_when_it_is_back()
    {
        await _c[3].Daemon.KillAsync();
        _c[3].Daemon.Start("--data-path-addr", "none");
        try
        {
            await _c.NamesProblemAsync(_c[3], "tunnel", "has lost its data path", "web");
        }
        finally
        {
            await _c[3].Daemon.KillAsync();
            _c[3].Daemon.Start();
        }

        await WorksAsync();
        await Task.WhenAll(_c.Nodes.Select(_c.HasNoProblemAsync));
    }

    [Theory]
    [InlineData("frozen")]
    [InlineData("partitioned")]
    public async Task Keeps_traffic_and_names_without_a_manager_even_if_an_agent_restarts(string manager)
    {
        await using Traffic traffic = new(
            (_clients[1].Network, _vip, Port), (_clients[2].Network, _vip, Port), (_c.Outside.Network, _c[2].Address, Published));
        if (manager == "frozen")
        {
            _c[1].Daemon.Signal(Posix.Stop);
        }
        else
        {
            await _c[1].Machine.DisconnectAsync();
        }
        try
        {
            await traffic.ContinuesAsync();
            Assert.Equal([_vip], await _clients[1].ResolveAsync("web"));

            await _c[2].Daemon.KillAsync();
            _c[2].Daemon.Start();
            await _clients[1].ResolvesAsync("tasks.web", _web.Select(static t => t.AddressOn("front")));
            await traffic.ContinuesAsync();
        }
        finally
        {
            _c[1].Daemon.Signal(Posix.Continue);
            await _c[1].Machine.ReconnectAsync();
        }

        await FollowsChangesAsync();
        await traffic.ContinuesAsync();
    }

    [Theory]
    [InlineData(
        "nft flush chain inet skep $(nft list table inet skep | awk '/chain/ { name = $2 } /nat hook prerouting/ { print name; exit }')")]
    [InlineData("for link in /sys/class/net/sk-v* sk-transit; do ip link del ${link##*/}; done")]
    [InlineData("while ip rule del priority 90 2>/dev/null; do :; done; ip route flush table all dev sk-transit")]
    [InlineData("iptables -F DOCKER-USER")]
    public Task Repairs_a_change_to_the_kernel(string change) => IsRepairedAsync(change, state: null);

    [Fact]
    public async Task Repairs_a_reload_of_the_firewall()
    {
        const string Save = "for v in '' 6; do ip${v}tables-save >/run/rules$v; done";
        const string Restore = "for v in '' 6; do ip${v}tables-restore </run/rules$v; done";

        // Restoring creates the built-in chains that were not in use.
        await _c[2].Machine.RunAsync($"{Save}; {Restore}");
        string before = await StateAsync(_c[2]);
        await IsRepairedAsync($"{Save}; sed -i '/skep\\|connmark/d' /run/rules /run/rules6; nft flush ruleset", state: "");

        // The engine restores its rules only when it restarts, and cannot create a network without them.
        await _c.CreateNetworkAsync("late");
        await _c.CreateEchoAsync("late", "--network", "late", "--restart-condition", "none", _c[2].Only);
        await _c.UntilPrintsAsync("(?s)firewall rules are missing.*Restart the container engine on node-2", "service", "why", "late");
        await _c.RemoveAsync("late");
        await IsRepairedAsync(Restore, before);
    }

    [Fact]
    public async Task Works_behind_a_host_firewall_that_opens_only_the_documented_ports()
    {
        string manager = _c.Skep.Address.Split(':')[1];
        await OnAllAsync($"""
            iptables -A INPUT -i lo -j ACCEPT
            iptables -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
            iptables -A INPUT -p tcp --dport {manager} -j ACCEPT
            iptables -A INPUT -p udp --dport {VxlanPacket.Port} -j ACCEPT
            iptables -P INPUT DROP
            ip6tables -A INPUT -p ipv6-icmp -j ACCEPT
            ip6tables -P INPUT DROP
            """);
        using Socket listener = _c[2].Machine.Network.Listen(new(IPAddress.Any, 7000));
        Task<IOException> closed = Assert.ThrowsAsync<IOException>(
            () => _c.Outside.Network.EchoAsync(_c[2].Address, 7000, timeout: TimeSpan.FromSeconds(1)));

        await _c.Skep.CreateAsync(
            "process",
            $"exec {await EchoServer.PathAsync()} serve 9081 0.0.0.0",
            ["--env", "TASK={{.Task.ID}}", _c[2].Only, .. Reachability.Publish(8081, 9081)]);
        SwarmTask process = (await _c.Skep.RunsAsync("process", 1))[0];
        await _c[2].Machine.Network.ReachesAsync(IPAddress.Loopback, 9081, [process.Id]);
        await WorksAsync();
        foreach (LanNode node in _c.Nodes)
        {
            await _c.Outside.Network.ReachesAsync(node.Address, 8081, [process.Id], seenAs: _c.Outside.Address);
        }
        await _c.Outside.Network.ReachesAsync(_c[1].Machine.Address6, Published, _web);
        await _c.Outside.Network.ReachesAsync(_c[2].Machine.Address6, Published, _web[0]);
        await closed;
        Assert.False(listener.Poll(0, SelectMode.SelectRead));

        // The administrator's rules in DOCKER-USER come first.
        string rule = $"DOCKER-USER -s {_c.Outside.Address} -j DROP";
        await OnAllAsync($"iptables -I {rule}");
        await Task.WhenAll(_c.Nodes.Select(node => _c.Outside.Network.CannotReachAsync(node.Address, Published)));

        await OnAllAsync($"""
            iptables -D {rule}
            iptables -P INPUT ACCEPT
            nft delete table ip6 filter
            iptables -S INPUT | grep -e '-i lo' -e RELATED -e dport | sed s/-A/-D/ | xargs -L 1 iptables
            """);
        await _c.RemoveAsync("process");
        await _c.UntilAsync(
            "Skep removes its rule from a chain that filters nothing",
            async () => (await OnAllAsync("iptables -S INPUT")).All(static rules => rules.Trim() == "-P INPUT ACCEPT"));
    }

    [Fact]
    public async Task Recovers_from_a_restart_of_an_engine()
    {
        await using Traffic others = new((_clients[0].Network, _web[0].AddressOn("front"), Port));
        LanTask[] stopped = [_web[1], _clients[2]];

        await _c[3].Machine.Engine.StopAsync();
        await _c[3].Machine.Engine.StartAgainAsync();

        await UntilEndedAsync(stopped);
        await WorksAsync();
        await others.ContinuesAsync();
    }

    [Fact]
    public async Task Stops_sending_to_a_dead_node_and_uses_it_again_after_its_reboot()
    {
        await using Traffic others = new((_clients[0].Network, _web[0].AddressOn("front"), Port));
        LanTask[] lost = [_web[1], _clients[2]];

        await _c[3].Machine.PowerOffAsync();
        await _c.UntilPrintsAsync("node-3.* DOWN", "node", "ls");
        await _c.UntilPrintsAsync("(?i)down", "cluster", "status");
        await _c.UntilAsync("a metric counts the node", async () => await _c[1].MetricAsync("skep_store_nodes", "DOWN") == 1);
        await _c.UntilLogsAsync(_c[1], $"(?i){_c[3].Id}.*down");
        await _clients[0].ResolvesAsync("tasks.web", _web[0].AddressOn("front"));
        await _clients[0].Network.ReachesAsync(_vip, Port, _web[0]);
        await _c.Outside.Network.ReachesAsync(_c[1].Address, Published, _web[0]);

        await _c[3].Machine.PowerOnAsync();
        _c[3].Daemon.Start();
        await UntilEndedAsync(lost);
        await WorksAsync();
        await others.ContinuesAsync();
    }

    // The names of containers' links, the order of rules and elements, and the slots of backends may differ. Moved flows expire.
    private static async Task<string> StateAsync(LanNode node)
    {
        string state = await node.Machine.KernelStateAsync()
            + await node.Machine.RunAsync("bridge fdb | grep ' dst '; ip neigh show nud permanent");
        IEnumerable<string> parts = Regex.Replace(state, @"(?m)^veth.*|set moved[46] \{[^{}]*(\{[^}]*\}[^}]*)?\}| \. 0x52\w+(?= : )", "")
            .Split(['\n', ',', '{', '}'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return string.Join('\n', parts.Order(StringComparer.Ordinal));
    }

    private static async Task UntilStateAsync(LanNode node, string expected)
    {
        string found = "";
        await Wait.Until(
            $"the kernel of {node.Name} is as before",
            async () => (found = await StateAsync(node)) == expected,
            () => Task.FromResult(string.Join('\n', [
                .. expected.Split('\n').Except(found.Split('\n')).Select(static line => "- " + line),
                .. found.Split('\n').Except(expected.Split('\n')).Select(static line => "+ " + line)])));
    }

    // The state to return to is the current one if null, and any if empty.
    private async Task IsRepairedAsync(string change, string? state)
    {
        state ??= await StateAsync(_c[2]);
        double repairs = await _c[2].MetricAsync(Repairs);
        int logged = _c[2].Daemon.Log.Length;

        await _c[2].Machine.RunAsync(change);

        await _c.UntilAsync("a repair is counted", async () => await _c[2].MetricAsync(Repairs) > repairs);
        await WorksAsync();
        Assert.Matches("(?i)repair", _c[2].Daemon.Log[logged..]);
        if (state.Length > 0)
        {
            await UntilStateAsync(_c[2], state);
        }
    }

    private Traffic AllPaths() => new(
        [
            .. _clients.Select(client => (client.Network, _vip, Port)),
            .. _c.Nodes.Select(node => (_c.Outside.Network, node.Address, Published)),
        ]);

    private Task<string[]> OnAllAsync(string script) => Task.WhenAll(_c.Nodes.Select(node => node.Machine.RunAsync(script)));

    private Task UntilEndedAsync(params LanTask[] tasks) => _c.UntilAsync(
        "the old tasks have ended",
        async () => !(await _c.Skep.Control.ListTasksAsync(new())).Tasks
            .Any(task => task.Status.State <= TaskState.Running && tasks.Any(t => t.Id == task.Id)));

    private async Task WorksAsync()
    {
        (_web, _clients) = (await _c.TasksAsync("web", 2), await _c.TasksAsync("client", 3));
        await Task.WhenAll(_clients.Select(async client =>
        {
            await client.ResolvesAsync("tasks.web", _web.Select(static t => t.AddressOn("front")));
            (await client.Network.ReachesAsync(_vip, Port, _web)).AllFrom(client.AddressOn("front"));
            (await _c.Outside.Network.ReachesAsync(client.Node.Address, Published, _web)).AllFrom(_c.Outside.Address);
        }));
    }

    // Every node applies a new version of the table, and no task has been replaced.
    private async Task FollowsChangesAsync()
    {
        await _c.CreateEchoAsync("marker", "--replicas", "0", "--network", "front");
        IPAddress? vip = null;
        await _c.UntilAsync("the service has an address", async () => (vip = await _c.VirtualIPAsync("marker", "front")) is not null);
        await Task.WhenAll(_clients.Select(client => client.ResolvesAsync("marker", vip!)));
        await _c.RemoveAsync("marker");
        Assert.Equal(_web.Select(static t => t.ProcessId), (await _c.TasksAsync("web", 2)).Select(static t => t.ProcessId));
    }

    public sealed class Fixture : IAsyncDisposable
    {
        private LanCluster? _cluster;
        private Task<LanCluster>? _started;

        public async ValueTask DisposeAsync()
        {
            if (_cluster is not null)
            {
                await _cluster.DisposeAsync();
            }
        }

        internal Task<LanCluster> GetAsync() => _started ??= StartAsync();

        private async Task<LanCluster> StartAsync()
        {
            LanCluster c = _cluster = await LanCluster.StartAsync(3);
            await c.CreateNetworkAsync("front");
            await c.CreateEchoAsync("client", "--mode", "global", "--network", "front");
            await c.CreateEchoAsync(
                "web",
                [
                    "--mode", "global", c[1].Not, "--network", "front", .. Reachability.Publish(Published), "--update-parallelism", "1",
                    "--update-monitor", "100ms", "--health-cmd", "echo-server call 127.0.0.1 80", "--health-interval", "1s",
                ]);
            await c.TasksAsync("web", 2);
            return c;
        }
    }
}
