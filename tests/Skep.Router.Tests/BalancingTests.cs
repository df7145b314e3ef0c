using System.Net.Sockets;

namespace Skep.Router.Tests;

public sealed class BalancingTests
{
    private readonly TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Requests_go_to_the_less_busy_task()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync("a", SlowAsync);
        Task<RawResponse> slow = router.GetAsync("/slow");
        await _arrived.Task;
        await router.AddTaskAsync("b");
        Assert.Equal(["b"], await ServersAsync(router));
        _release.SetResult();
        await slow;
        Assert.Equal(["a", "b"], await ServersAsync(router));
    }

    [Fact]
    public async Task A_task_that_refuses_loses_no_request_and_is_named_until_it_recovers()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.AddTask("a", RouterFixture.Refuse);
        await router.AddTaskAsync("b");
        for (int i = 0; i < 40; i++)
        {
            Assert.Equal($"body {i}", (await router.PostAsync($"body {i}")).Body);
        }
        Assert.Contains("refused", Assert.Single(router.Router.TakeReport().FailingTasks).Problem);
        Assert.Contains(router.Observed.Lines, static line => line.Contains("avoids task web.a on port 80"));
        Assert.Equal((1, 1), (router.Observed.Value("failing_tasks"), router.Observed.Value("retries")));

        await router.AddTaskAsync("a");
        router.Clock.Advance(TimeSpan.FromSeconds(1));
        await Poll.UntilAsync(() => router.Router.TakeReport().FailingTasks.Count == 0);
        Assert.Equal(["a", "b"], await ServersAsync(router));
    }

    [Fact]
    public async Task A_wrong_port_is_named_until_its_route_is_corrected()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.AddTask("a", RouterFixture.Refuse);
        Task<RawResponse> request = router.GetAsync();
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout);
        router.SetRoutes(RouteOf(), RouteOf(Site, "/api"));
        router.Clock.Advance(RouterLimits.HoldTimeout);
        Assert.Equal(502, (await request).Status);
        Assert.Single(router.Router.TakeReport().FailingTasks);

        router.SetRoutes(new HttpRoute(RouteOf()) { Port = 81 });
        router.Clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Empty(router.Router.TakeReport().FailingTasks);
        Assert.Equal(0, router.Observed.Value("failing_tasks"));
    }

    [Fact]
    public async Task A_request_moves_to_another_task_when_connecting_times_out()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.AddTask("a", static ct => new TaskCompletionSource<Stream>().Task.WaitAsync(ct));
        Task<RawResponse> request = router.PostAsync("order");
        await router.Clock.UntilTimersAsync(RouterLimits.ConnectTimeout);
        await router.AddTaskAsync("b");
        router.Clock.Advance(RouterLimits.ConnectTimeout);
        Assert.Equal(("b", "order"), ((await request)["Task"], (await request).Body));
        Assert.Contains("timed out", Assert.Single(router.Router.TakeReport().FailingTasks).Problem);
    }

    [Fact]
    public async Task A_frozen_task_is_avoided_and_its_request_times_out()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.AddTask("a", frozen.LocalEndpoint);
        using RawClient client = await router.ConnectAsync();
        Task<RawResponse> stuck = client.GetAsync();
        using var accepted = new RawClient(new NetworkStream(await frozen.AcceptSocketAsync(), ownsSocket: true));
        await accepted.ReadHeadAsync();
        router.Clock.Advance(RouterLimits.SilenceBeforeProbe);
        await router.Clock.UntilTimersAsync(RouterLimits.ProbeTimeout);
        router.Clock.Advance(RouterLimits.ProbeTimeout);
        await Poll.UntilAsync(() => router.Observed.Value("failing_tasks") == 1);
        Assert.Contains("does not respond", Assert.Single(router.Router.TakeReport().FailingTasks).Problem);

        router.Clock.Advance(RouterLimits.ResponseTimeout);
        Assert.Equal(504, (await stuck).Status);
        await router.AddTaskAsync("b");
        Assert.Equal(["b"], await ServersAsync(router));
        Assert.Equal(200, (await client.GetAsync()).Status);
    }

    [Fact]
    public async Task A_slow_request_does_not_make_its_task_failing()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        TestTask task = await router.AddTaskAsync("a", SlowAsync);
        Task<RawResponse> slow = router.GetAsync("/slow");
        await _arrived.Task;
        Stream? probe = null;
        router.AddTask("a", async ct => probe = await RawClient.OpenAsync(task.Address, ct));
        router.Clock.Advance(RouterLimits.SilenceBeforeProbe);
        await Poll.UntilAsync(() => probe is { CanRead: false });
        router.Clock.Advance(TimeSpan.FromMinutes(1));
        _release.SetResult();
        Assert.Equal(200, (await slow).Status);
        Assert.Empty(router.Observed.Lines);
    }

    [Theory]
    [InlineData("GET", "", 200)]
    [InlineData("POST", "", 502)]
    [InlineData("PUT", "body", 502)]
    public async Task Only_an_idempotent_request_without_a_body_is_sent_again(string method, string body, int status)
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        int received = 0;
        await router.AddTaskAsync("a", http =>
        {
            if (Interlocked.Increment(ref received) == 2)
            {
                http.Abort();
            }
            return Task.CompletedTask;
        });
        await router.GetAsync();
        string length = body.Length > 0 || method == "POST" ? $"Content-Length: {body.Length}\r\n" : "";
        Assert.Equal(status, (await router.SendAsync($"{method} / HTTP/1.1\r\nHost: {Site}\r\n{length}\r\n{body}")).Status);
        Assert.Equal(status == 200 ? 3 : 2, received);
    }

    [Fact]
    public async Task A_POST_without_a_body_is_not_sent_again_when_the_task_closes_the_connection()
    {
        using var task = new TcpListener(IPAddress.Loopback, 0);
        task.Start();
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.AddTask("a", task.LocalEndpoint);
        Task<RawResponse> request = router.PostAsync("");
        using (var accepted = new RawClient(new NetworkStream(await task.AcceptSocketAsync(), ownsSocket: true)))
        {
            await accepted.ReadHeadAsync();
        }
        Assert.Equal(502, (await request).Status);
        Assert.False(task.Pending());
    }

    [Fact]
    public async Task A_request_waits_for_the_replacement_of_the_only_task()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        router.SetServing("a", false);
        Task<RawResponse> held = router.PostAsync("order");
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout);
        router.Clock.Advance(TimeSpan.FromSeconds(9));
        await router.AddTaskAsync("b");
        Assert.Equal(("b", "order"), ((await held)["Task"], (await held).Body));
    }

    [Fact]
    public async Task A_request_waits_for_a_task_that_does_not_listen_yet()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.AddTask("a", RouterFixture.Refuse);
        Task<RawResponse> held = router.GetAsync();
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout);
        await router.AddTaskAsync("a");
        router.Clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(200, (await held).Status);
    }

    [Theory]
    [InlineData(false, 503, "The service has no running task.\n")]
    [InlineData(true, 502, "The service does not accept connections.\n")]
    public async Task Waiting_is_limited_in_time_and_number(bool hasTask, int status, string body)
    {
        await using RouterFixture router = await RouterFixture.StartAsync(new() { HeldRequestsPerService = 1 });
        if (hasTask)
        {
            router.AddTask("a", RouterFixture.Refuse);
        }
        Task<RawResponse> held = router.GetAsync();
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout);
        Assert.Equal(503, (await router.GetAsync()).Status);
        router.Clock.Advance(RouterLimits.HoldTimeout);
        Assert.Equal((status, body), ((await held).Status, (await held).Body));
        Assert.Equal((1, 1), (router.Observed.Refusals("hold_limit"), router.Observed.Refusals("no_task")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_withdrawn_task_finishes_its_requests_and_loses_its_connections(bool isRemoved)
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        TestTask task = await router.AddTaskAsync("a", SlowAsync);
        Task<RawResponse> slow = router.GetAsync("/slow");
        await _arrived.Task;
        await router.GetAsync();
        await router.AddTaskAsync("b");
        router.SetServing("a", false);
        router.Router.Apply([], isRemoved ? ["a"] : []);
        Task drained = router.Router.UntilDrainedAsync("a", default);
        Assert.Equal(["b"], await ServersAsync(router));
        Assert.False(drained.IsCompleted);

        _release.SetResult();
        Assert.Equal(200, (await slow).Status);
        await drained.WaitAsync(TestTimeout);
        await Poll.UntilAsync(() => task.Connections == 0);
    }

    [Fact]
    public async Task A_drain_that_arrives_before_the_withdrawal_ends_new_requests_too()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        await router.AddTaskAsync("b");

        await router.Router.UntilDrainedAsync("a", default).WaitAsync(TestTimeout);

        Assert.Equal(["b"], await ServersAsync(router));
    }

    [Fact]
    public async Task No_request_fails_while_tasks_are_replaced_under_load()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        TestTask previous = await router.AddTaskAsync("0");
        using HttpClient client = router.CreateClient();
        int served = 0;
        var load = Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (!_release.Task.IsCompleted)
            {
                using HttpResponseMessage response = await client.PostAsync("/", new StringContent("order"));
                Assert.Equal("order", await response.Content.ReadAsStringAsync());
                Interlocked.Increment(ref served);
            }
        }));
        for (int i = 1; i <= 8; i++)
        {
            int before = served;
            await Poll.UntilAsync(() => served > before + 20 || load.IsCompleted);
            router.SetServing($"{i - 1}", false);
            await router.Router.UntilDrainedAsync($"{i - 1}", default);
            await previous.DisposeAsync();
            previous = await router.AddTaskAsync($"{i}");
        }
        _release.SetResult();
        await load;
    }

    private static async Task<IEnumerable<string?>> ServersAsync(RouterFixture router)
    {
        using RawClient client = await router.ConnectAsync();
        HashSet<string?> servers = [];
        for (int i = 0; i < 40; i++)
        {
            servers.Add((await client.GetAsync())["Task"]);
        }
        return servers.Order();
    }

    private Task SlowAsync(HttpContext http) =>
        http.Request.Path == "/slow" && _arrived.TrySetResult() ? _release.Task : Task.CompletedTask;
}
