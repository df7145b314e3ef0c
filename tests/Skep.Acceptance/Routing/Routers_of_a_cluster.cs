using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Faults.Silence;

namespace Skep.Acceptance.Routing;

public sealed class Routers_of_a_cluster(RouterCluster fixture) : IClassFixture<RouterCluster>, IAsyncLifetime
{
    private SkepCluster _c = null!;

    private Daemon Worker => _c.Daemons[1];

    private string SavedKeys => Path.Combine(Worker.StateDirectory, "router-certificates");

    public async ValueTask InitializeAsync() => _c = await fixture.GetAsync();

    public async ValueTask DisposeAsync() => await fixture.TellAsync();

    [Fact]
    public async Task Fail_no_request_during_an_update_even_if_it_is_slow()
    {
        await AllowAsync();
        using var updated = new CancellationTokenSource();
        async Task<List<string>> LoadAsync(Daemon router, string path)
        {
            List<string> responses = [];
            while (!updated.IsCancellationRequested)
            {
                responses.Add(await GetAsync(router, path));
            }
            return responses;
        }
        Task<List<string>[]> load = Task.WhenAll(
            LoadAsync(_c.Manager, "/cgi-bin/slow"), LoadAsync(Worker, "/cgi-bin/slow"), LoadAsync(Worker, "/"));

        try
        {
            // The task's node learns of the routers during the first update, and has the endpoint table for the second.
            await UpdateAsync("v2");
            await UpdateAsync("v3");
        }
        finally
        {
            await updated.CancelAsync();
        }

        Assert.All(await load, static responses => Assert.NotEmpty(responses));
        Assert.All((await load).SelectMany(static responses => responses), static response => Assert.Matches(@"^(slow|v\d)$", response));
    }

    [Fact]
    public async Task Fail_a_revision_that_listens_on_the_wrong_port()
    {
        await UntilSaysAsync("healthy", "service", "revisions", "shop");
        await _c.OkAsync("service", "update", "shop", "--env-add", $"PORT={Ports.Free()}", "--detach=false");
        try
        {
            Assert.StartsWith("50", await GetAsync(_c.Manager), StringComparison.Ordinal);

            await UntilSaysAsync("no task is reachable on the routed port", "cluster", "status");
            await Wait.Until("the leader logs it", () => _c.Manager.Log.Contains("shop: no task is reachable", StringComparison.Ordinal));
            Assert.Equal(1, await SmallCluster.MetricAsync(_c.Manager, "skep_router_failing_tasks"));
        }
        finally
        {
            await _c.OkAsync("service", "rollback", "shop", "--to", "last-healthy");
        }
        await RouterCluster.UntilServedAsync(_c, _c.Manager);

        Task UntilSaysAsync(string text, params string[] command) => Wait.Until(
            $"{string.Join(' ', command)} says '{text}'", async () => (await _c.OkAsync(command)).Contains(text), _c.LogsAsync);
    }

    [Fact]
    public async Task Include_a_worker_only_while_it_is_allowed()
    {
        await AllowAsync();
        Assert.Contains("swarmctl node update node-2 --allow-router", Worker.Log, StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(SavedKeys));

        await _c.OkAsync("node", "update", "node-2", "--allow-router=false");

        await Wait.Until("the worker deletes its keys", () => !File.Exists(SavedKeys));
        Assert.StartsWith("404 ", await GetAsync(Worker, scheme: "http"), StringComparison.Ordinal);
        Assert.StartsWith("curl: ", await GetAsync(Worker), StringComparison.Ordinal);
        Assert.Equal(0, await SmallCluster.MetricAsync(Worker, "skep_router_connected"));
        Assert.Contains("--allow-router", (await _c.CtlAsync("route", "why", RouterCluster.Host)).Output, StringComparison.Ordinal);
        Assert.StartsWith("v", await GetAsync(_c.Manager), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keep_serving_without_managers_even_after_a_restart()
    {
        await AllowAsync();
        string version = await GetAsync(Worker);
        try
        {
            _c.Manager.Signal(Posix.Stop);
            Assert.Equal(version, await GetAsync(Worker));
            await _c.Manager.KillAsync();
            await UntilMetricAsync(Worker, "skep_router_connected", 0);
            Assert.Equal(version, await GetAsync(Worker));

            Task<string> slow = GetAsync(Worker, "/cgi-bin/slow");
            await UntilMetricAsync(Worker, "skep_router_active_requests", 1, orUntil: slow);
            Worker.Signal(Posix.Terminate);
            Assert.Equal("slow", await slow);
            await Worker.EndedAsync();
            Worker.Start();

            // The first connection that it accepts is served.
            string first = "";
            await Wait.Until(
                "the router listens", async () => !(first = await GetAsync(Worker)).StartsWith("curl: (7)", StringComparison.Ordinal));
            Assert.Equal(version, first);
        }
        finally
        {
            _c.Manager.Signal(Posix.Continue);
            _c.Daemons.Where(static daemon => !daemon.Runs).ToList().ForEach(static daemon => daemon.Start());
        }
        await UntilMetricAsync(Worker, "skep_router_connected", 1);
        await _c.ReadyAsync(3);
    }

    [Fact]
    public async Task Report_a_frozen_task_and_use_it_again_when_it_recovers()
    {
        await RouterCluster.UntilServedAsync(_c, _c.Manager);
        int pid = int.Parse(await GetAsync(_c.Manager, "/pid"), CultureInfo.InvariantCulture);
        Posix.Signal(pid, Posix.Stop);
        Task<string> request = GetAsync(_c.Manager);
        try
        {
            await UntilMetricAsync(_c.Manager, "skep_router_failing_tasks", 1);
            await UntilShownAsync("it may be frozen", "route", "why", RouterCluster.Host);
            Assert.Contains("The router avoids task shop.1.", _c.Manager.Log, StringComparison.Ordinal);
        }
        finally
        {
            Posix.Signal(pid, Posix.Continue);
        }

        await request;
        await RouterCluster.UntilServedAsync(_c, _c.Manager);
        await UntilMetricAsync(_c.Manager, "skep_router_failing_tasks", 0);
    }

    [Fact]
    public async Task Do_not_hold_up_an_update_when_one_is_frozen()
    {
        await AllowAsync();
        Worker.Signal(Posix.Stop);
        try
        {
            await UpdateAsync("v4", "--stop-grace-period", "1h");

            await UntilShownAsync("has not applied an update", "route", "why", RouterCluster.Host);
            await UntilShownAsync("node-2", "cluster", "status");
            Assert.Contains("Router node-2 has not applied an update", _c.Manager.Log, StringComparison.Ordinal);
            Assert.Equal(1, await SmallCluster.MetricAsync(_c.Manager, "skep_routers_lagging"));

            // It would take that hour if the drain waited for the frozen router.
            await UpdateAsync("v5", "--stop-grace-period", "10s");
        }
        finally
        {
            Worker.Signal(Posix.Continue);
        }

        await RouterCluster.UntilServedAsync(_c, Worker, "v5");
        await UntilMetricAsync(_c.Manager, "skep_routers_lagging", 0);
    }

    private Task<string> GetAsync(Daemon router, string path = "/", string scheme = "https") =>
        RouterCluster.GetAsync(_c, router, path, scheme);

    private Task UntilMetricAsync(Daemon daemon, string name, double value, Task? orUntil = null) => Wait.Until(
        $"{name} of {daemon.Name} is {value}",
        async () => orUntil?.IsCompleted == true || await SmallCluster.MetricAsync(daemon, name) == value,
        _c.LogsAsync);

    private Task UntilShownAsync(string text, params string[] command) => Wait.Until(
        $"swarmctl {string.Join(' ', command)} shows \"{text}\"",
        async () => (await _c.CtlAsync(command)).Output.Contains(text, StringComparison.Ordinal),
        async () => $"{await _c.CtlAsync(command)}");

    private async Task AllowAsync()
    {
        await Wait.Until("the worker was denied", () => Worker.Log.Contains("--allow-router", StringComparison.Ordinal));
        await _c.OkAsync("node", "update", "node-2", "--allow-router");
        await RouterCluster.UntilServedAsync(_c, Worker);
        await Wait.Until("the worker saves its keys", () => File.Exists(SavedKeys));
    }

    private async Task UpdateAsync(string version, params string[] flags)
    {
        await _c.OkAsync(["service", "update", "shop", "--env-add", $"VERSION={version}", .. flags]);
        await RouterCluster.UntilServedAsync(_c, _c.Manager, version);
    }
}
