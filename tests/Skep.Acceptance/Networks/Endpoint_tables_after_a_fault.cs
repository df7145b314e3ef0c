using System.Net;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>
/// The service <c>web</c> runs on the workers node-2 and node-3 and publishes a port; <c>client</c> runs on node-2. Each test leaves the
/// cluster working.
/// </summary>
public sealed class Endpoint_tables_after_a_fault(Endpoint_tables_after_a_fault.Fixture fixture)
    : IClassFixture<Endpoint_tables_after_a_fault.Fixture>, IAsyncLifetime
{
    private const int Port = EchoServer.Port, Published = 8080;

    private LanCluster _c = null!;
    private LanTask[] _web = [];
    private LanTask _client = null!;
    private IPAddress _vip = IPAddress.None;

    public async ValueTask InitializeAsync()
    {
        _c = await fixture.GetAsync();
        (_client, _web) = ((await _c.TasksAsync("client", 1))[0], await _c.TasksAsync("web", 2));
        _vip = await _c.VirtualIPAsync("web", "front");
        await SendToAsync(_c.Nodes, _web);
    }

    public async ValueTask DisposeAsync()
    {
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(await _c.Skep.LogsAsync());
        }
    }

    [Fact]
    public async Task Keep_the_tasks_of_a_frozen_worker_until_it_is_down_and_converge_when_it_continues()
    {
        await using Traffic others = new((_client.Network, _web[0].AddressOn("front"), Port));
        int logged = _c[1].Daemon.Log.Length;

        _c[3].Daemon.Signal(Posix.Stop);
        try
        {
            await using (Traffic frozen = new(
                (_client.Network, _web[1].AddressOn("front"), Port), (_web[1].Network, _vip, Port),
                (_c.Outside.Network, _c[3].Address, Published)))
            {
                await frozen.ContinuesAsync();
            }

            // The frozen node misses this change.
            await _c.CreateEchoAsync("missed", "--replicas", "0", "--network", "front");
            await _c.UntilAsync("a metric counts the node", async () => await _c[1].MetricAsync("skep_store_nodes", "DOWN") == 1);
            await _c.UntilPrintsAsync("1 task lost, 1 node down", "cluster", "status");
            await _c.UntilPrintsAsync("node-3.* DOWN", "node", "ls");
            await _c.UntilAsync(
                "the leader logs it",
                () => Task.FromResult(
                    _c[1].Daemon.Log[logged..].Contains($"node {_c[3].Id} missed its heartbeats", StringComparison.Ordinal)));
            await SendToAsync([_c[1], _c[2]], _web[0]);
        }
        finally
        {
            _c[3].Daemon.Signal(Posix.Continue);
        }

        // A global service's task has no replacement, so it gets its traffic back.
        await SendToAsync(_c.Nodes, _web);
        await _web[1].ResolvesAsync("missed", await _c.VirtualIPAsync("missed", "front"));
        await others.ContinuesAsync();
        await _c.RemoveAsync("missed");
    }

    [Fact]
    public async Task Drop_a_task_that_dies_while_its_engine_is_frozen_and_keep_the_one_that_runs()
    {
        const string Metric = "skep_agent_engine_unresponsive", Frozen = @"the engine at \S+ is not responding: no response within 10 s";
        LanTask survivor = (await _c.StartEchoAsync("survivor", 1, _c[3].Only, "--network", "front"))[0];
        IPAddress vip = await _c.VirtualIPAsync("survivor", "front");
        await _client.Network.ReachesAsync(vip, Port, survivor);
        await using (Traffic traffic = new((_client.Network, vip, Port)))
        {
            int engine = _c[3].Machine.Engine.ProcessId;
            Posix.Signal(engine, Posix.Stop);
            try
            {
                Posix.Signal(_web[1].ProcessId, Posix.Kill);

                await _c.UntilAsync($"{Metric} is 1", async () => await _c[3].MetricAsync(Metric) == 1);
                await _c.UntilLogsAsync(_c[3], Frozen);
                await _c.UntilPrintsAsync($"node-3 reports: {Frozen}; the container's process has exited", "service", "why", "web");
                await _c.UntilPrintsAsync($"node-3 reports: {Frozen}(?!;)", "service", "why", "survivor");
                await _c.UntilPrintsAsync($"node-3 reports: {Frozen}", "cluster", "status");
                await SendToAsync(_c.Nodes, _web[0]);
                await traffic.ContinuesAsync();
            }
            finally
            {
                Posix.Signal(engine, Posix.Continue);
            }

            await SendToAsync(_c.Nodes, await _c.TasksAsync("web", 2, task => task.Id != _web[1].Id));
            await _c.TasksAsync("survivor", 1, task => task.Id == survivor.Id && task.Status.Err.Length == 0);
            Assert.Equal(0, await _c[3].MetricAsync(Metric));
            await traffic.ContinuesAsync();
        }
        await _c.RemoveAsync("survivor");
    }

    [Fact]
    public async Task Follow_a_manager_that_was_restored_from_an_older_backup()
    {
        const string Index = "skep_network_table_index";
        const int Late = 8081;
        string file = Path.Combine(_c.Skep.Directory, "cluster.skep"), passphrase = file + ".passphrase";
        await File.WriteAllTextAsync(passphrase, "correct horse\n", TestContext.Current.CancellationToken);
        await _c.Skep.OkAsync("cluster", "backup", file, "--passphrase-file", passphrase);

        // More commits than the restored cluster makes in this test.
        for (int i = 0; i < 100; i++)
        {
            await _c.Skep.Control.CreateConfigAsync(
                new() { Spec = new() { Annotations = new() { Name = $"c{i}" }, Data = Google.Protobuf.ByteString.CopyFromUtf8("x") } },
                cancellationToken: TestContext.Current.CancellationToken);
        }
        LanTask[] forgotten = await _c.StartEchoAsync("forgotten", 1, [_c[3].Only, "--network", "front", .. Reachability.Publish(Late)]);
        await _c.Outside.Network.ReachesAsync(_c[2].Address, Late, forgotten);
        double before = await _c[2].MetricAsync(Index);
        await using Traffic traffic = new(
            (_client.Network, _vip, Port), (_web[1].Network, _vip, Port), (_c.Outside.Network, _c[2].Address, Published));

        await _c.RestoreManagerAsync("--restore", file, "--restore-passphrase-file", passphrase);

        await Task.WhenAll(_web.Select(static task => task.ResolvesAsync("forgotten")));

        // It gets the port of the forgotten service, and probably its addresses.
        LanTask[] next = await _c.StartEchoAsync("next", 1, [_c[2].Only, "--network", "front", .. Reachability.Publish(Late)]);
        IPAddress vip = await _c.VirtualIPAsync("next", "front");
        await _web[1].ResolvesAsync("next", vip);
        await _web[1].Network.ReachesAsync(vip, Port, next);
        foreach (LanNode node in _c.Nodes)
        {
            await _c.Outside.Network.ReachesAsync(node.Address, Late, next);
            Assert.InRange(await node.MetricAsync(Index), 1, before - 1);
            await _c.HasNoProblemAsync(node);
        }
        await SendToAsync(_c.Nodes, _web);
        await traffic.ContinuesAsync();
        await _c.RemoveAsync("next");
    }

    // Waits until the name, the virtual IP and the published port of these nodes lead to exactly these tasks.
    private Task SendToAsync(IEnumerable<LanNode> nodes, params LanTask[] tasks) => Task.WhenAll(nodes.Select(async node =>
    {
        foreach (LanTask client in tasks.Where(t => t.Node == node))
        {
            await client.ResolvesAsync("tasks.web", tasks.Select(static t => t.AddressOn("front")));
            await client.Network.ReachesAsync(_vip, Port, tasks);
        }
        await _c.Outside.Network.ReachesAsync(node.Address, Published, tasks);
    }));

    public sealed class Fixture : LanFixture
    {
        private protected override async Task PrepareAsync(LanCluster cluster)
        {
            await cluster.CreateNetworkAsync("front");
            await Task.WhenAll(
                cluster.CreateEchoAsync("client", cluster[2].Only, "--network", "front"),
                cluster.CreateEchoAsync(
                    "web", ["--mode", "global", cluster[1].Not, "--network", "front", .. Reachability.Publish(Published)]));
        }
    }
}
