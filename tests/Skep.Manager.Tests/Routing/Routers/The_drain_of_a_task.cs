using Grpc.Core;
using Skep.Manager.Routing.Routers;
using Skep.Manager.Tests.Support;
using static Skep.Manager.Tests.Routing.Routers.RouterCluster;

namespace Skep.Manager.Tests.Routing.Routers;

public sealed class The_drain_of_a_task : IAsyncLifetime
{
    private readonly RouterCluster _cluster = new();
    private RouterStream _manager = null!, _worker = null!;

    private RouterHub Hub => _cluster.Hub;

    public async ValueTask InitializeAsync()
    {
        await _cluster.LeadAsync();
        (_manager, _worker) = (await _cluster.ConnectAsync("m1"), await _cluster.ConnectAsync("w1"));
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Ends_when_every_router_has_finished_its_requests()
    {
        Task<int> drain = _cluster.DrainAsync("t1"), repeated = _cluster.DrainAsync("t1");
        await ConfirmAsync(_manager, "t1");
        Assert.False(drain.IsCompleted);

        await ConfirmAsync(_worker, "t1");

        Assert.Equal((0, 0), (await drain.Within("the drain"), await repeated.Within("the repeated drain")));
    }

    [Fact]
    public async Task Counts_the_routers_that_still_have_requests_at_its_timeout()
    {
        Task<int> drain = _cluster.DrainAsync("t1", seconds: 2);
        await ConfirmAsync(_manager, "t1");
        await _cluster.ApplyAsync(_worker);

        _cluster.Time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(1, await drain.Within("the timeout"));
    }

    [Fact]
    public async Task Counts_all_routers_without_a_timeout()
    {
        Assert.Equal(2, await _cluster.DrainAsync("t1", seconds: 0));
        Assert.Empty(Hub.Take(_worker));
    }

    [Fact]
    public async Task Is_delayed_only_once_by_a_router_that_freezes_which_shows_in_its_problems_the_log_and_a_metric()
    {
        Task<int> drain = _cluster.DrainAsync("t1");
        await ConfirmAsync(_manager, "t1");
        await _cluster.ApplyAsync(_worker);
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));
        ulong probe = Assert.Single(await _cluster.ReceiveAsync(_worker)).Sequence;

        _cluster.Time.Advance(RouterStream.AckTimeout);
        Assert.Equal(1, await drain.Within("the first drain"));
        Task<int> next = _cluster.DrainAsync("t2");
        await ConfirmAsync(_manager, "t2");
        Assert.Equal(1, await next.Within("the next drain"));

        await Poll.UntilAsync(() => _cluster.Log.HasNext, "the warning");
        Assert.StartsWith("Router host-w1 has not applied", Assert.Single(_cluster.Log.Lines), StringComparison.Ordinal);
        Assert.Equal((1, "w1"), (Hub.LaggingCount, Assert.Single(Hub.Connected, static r => r.Latest.Problems.Count == 1).NodeId));
        Hub.Receive(_worker, new() { AppliedSequence = probe });
        Assert.Equal(0, Hub.LaggingCount);
    }

    [Fact]
    public async Task Follows_a_router_to_its_next_call_and_does_not_wait_for_one_that_has_left()
    {
        Task<int> drain = _cluster.DrainAsync("t1");
        Hub.Close(_manager);

        await ConfirmAsync(await _cluster.OpenAsync("w1"), "t1");

        Assert.Equal(1, await drain.Within("the drain"));
    }

    [Fact]
    public async Task Fails_with_the_leadership_and_the_next_leader_waits_for_the_routers_to_reconnect()
    {
        Task<int> drain = _cluster.DrainAsync("t1");
        await Hub.StopAsync();
        Assert.Equal(StatusCode.Unavailable, (await ErrorOfAsync(drain)).StatusCode);
        await _cluster.LeadAsync();

        drain = _cluster.DrainAsync("t1");
        RouterStream worker = await _cluster.ConnectAsync("w1");
        _cluster.Time.Advance(RouterHub.ReconnectTime);
        await ConfirmAsync(worker, "t1");

        Assert.Equal(1, await drain.Within("the drain"));
    }

    [Fact]
    public async Task Is_only_for_the_tasks_of_the_caller()
    {
        Assert.Equal(StatusCode.PermissionDenied, (await ErrorOfAsync(_cluster.DrainAsync("t1", node: "w1"))).StatusCode);
        Assert.Equal(StatusCode.NotFound, (await ErrorOfAsync(_cluster.DrainAsync("unknown"))).StatusCode);
        Assert.Empty(Hub.Take(_worker));
    }

    private async Task ConfirmAsync(RouterStream stream, string task)
    {
        Assert.Equal([task], Assert.Single(await _cluster.ApplyAsync(stream)).DrainTaskIds);
        Hub.Receive(stream, new() { DrainedTaskIds = { task } });
    }
}
