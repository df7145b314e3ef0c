namespace Skep.Router.Tests;

public sealed class LimitTests
{
    // Kestrel has its own clock, which ticks once per second.
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(1_001);

    [Fact]
    public async Task Oversized_headers_and_targets_are_refused()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        Assert.Equal(431, (await router.GetAsync("/", Site, $"Big: {new string('x', RouterLimits.HeaderBytes)}")).Status);
        Assert.Equal(414, (await router.GetAsync($"/{new string('x', RouterLimits.RequestLineBytes)}")).Status);
        await Poll.UntilAsync(() => router.Observed.Refusals("headers_too_large") == 2);
        Assert.Single(router.Observed.Lines);
    }

    [Fact]
    public async Task Slow_headers_bodies_and_handshakes_and_idle_connections_are_ended()
    {
        await using RouterFixture headers = await RouterFixture.StartAsync(new() { HeaderTimeout = Short, HandshakeTimeout = Short });
        await using RouterFixture bodies = await RouterFixture.StartAsync(new() { SlowBodyGracePeriod = Short });
        await using RouterFixture idle = await RouterFixture.StartAsync(new() { IdleTimeout = Short });
        await bodies.AddTaskAsync();
        Task<RawResponse> slowHeaders = headers.SendAsync("GET / HTTP/1.1\r\nHost: sh");
        Task<RawResponse> slowBody = bodies.SendAsync($"POST / HTTP/1.1\r\nHost: {Site}\r\nContent-Length: 9\r\n\r\nx");
        using RawClient handshake = await RawClient.ConnectAsync(headers.Router.HttpsAddress!);
        using RawClient silent = await idle.ConnectAsync();

        Assert.Equal((408, 408), ((await slowHeaders).Status, (await slowBody).Status));
        await handshake.UntilClosedAsync();
        await silent.UntilClosedAsync();
        await Poll.UntilAsync(() => headers.Observed.Refusals("slow_request") == 1 && headers.Observed.Refusals("tls_handshake") == 1);
        Assert.Equal(0UL, Assert.Single(bodies.Router.TakeReport().Traffic).Errors);
    }

    [Fact]
    public async Task At_the_connection_limit_a_new_client_replaces_an_idle_one()
    {
        await using RouterFixture router = await RouterFixture.StartAsync(new() { Connections = 2 });
        await router.AddTaskAsync();
        using RawClient used = await router.ConnectAsync();
        await used.GetAsync();
        using RawClient idle = await router.ConnectAsync();
        await Poll.UntilAsync(() => router.Observed.Value("connections") == 2);
        Assert.Equal(200, (await router.GetAsync()).Status);
        await idle.UntilClosedAsync();
        Assert.Equal(200, (await used.GetAsync()).Status);
        Assert.Equal(1, router.Observed.Refusals("idle_evicted"));
    }

    [Fact]
    public async Task A_connection_with_a_request_is_not_replaced()
    {
        await using RouterFixture router = await RouterFixture.StartAsync(new() { Connections = 1 });
        Task<RawResponse> held = router.GetAsync();
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout);
        using RawClient refused = await router.ConnectAsync();
        await refused.UntilClosedAsync();
        await router.AddTaskAsync();
        Assert.Equal((200, 1), ((await held).Status, router.Observed.Refusals("connection_limit")));
    }

    [Theory]
    [InlineData(1, 9)]
    [InlineData(9, 1)]
    public async Task Requests_in_flight_are_limited(int all, int perService)
    {
        await using RouterFixture router = await RouterFixture.StartAsync(new() { Requests = all, RequestsPerService = perService });
        Task<RawResponse> held = router.GetAsync();
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout);
        Assert.Equal((503, 1), ((await router.GetAsync()).Status, router.Observed.Refusals("request_limit")));
        await router.AddTaskAsync();
        Assert.Equal(200, (await held).Status);
    }

    [Fact]
    public async Task An_upload_that_makes_progress_outlasts_the_response_timeout()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        int received = 0;
        await router.AddTaskAsync(handler: async http =>
        {
            byte[] buffer = new byte[1 << 16];
            for (int read; (read = await http.Request.Body.ReadAsync(buffer)) > 0;)
            {
                Interlocked.Add(ref received, read);
            }
        });
        using RawClient client = await router.ConnectAsync();
        await client.WriteAsync($"PUT / HTTP/1.1\r\nHost: {Site}\r\nContent-Length: 3000001\r\n\r\n");
        for (int part = 1; part <= 3; part++)
        {
            await client.WriteAsync(new string('x', 1_000_000));
            await Poll.UntilAsync(() => received > part * 1_000_000 - 100_000);
            router.Clock.Advance(RouterLimits.ResponseTimeout * 0.6);
        }
        await client.WriteAsync("x");
        Assert.Equal(200, (await client.ReadAsync()).Status);
    }

    [Fact]
    public async Task An_address_in_use_is_named()
    {
        await using RouterFixture first = await RouterFixture.StartAsync();
        using var observed = new Observations();
        await using var second = new HttpRouter(
            new RouterOptions { Http = first.Router.HttpAddress, Connect = null!, Time = first.Clock, Meter = observed.Meter },
            observed.Log);
        Assert.Contains($"{first.Router.HttpAddress}", (await Assert.ThrowsAsync<IOException>(() => second.StartAsync(default))).Message);
    }
}
