using Reach = Skep.V1.HttpMiddleware.Types.ForwardAuth.Types.Reach;

namespace Skep.Router.Tests;

public sealed class Forward_authentication
{
    [Fact]
    public async Task Passes_on_only_the_identity_that_the_server_has_given()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Guarded("http://auth/verify", Reach.Service));
        await router.AddAuthServerAsync(VerifyAsync);

        RawResponse seen =
            await router.GetAsync("/", Site, "Cookie: ok", "Remote-User: root", "Remote_Groups: admin", "Remote-Groups: admin");

        Assert.Equal((200, "a", "ann"), (seen.Status, seen["Task"], seen.Seen("Remote-User")));
        Assert.Equal((null, null), (seen.Seen("Remote-Groups"), seen.Seen("Remote_Groups")));
    }

    [Fact]
    public async Task Gives_the_client_a_refusal_of_the_request_that_it_has_really_sent()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Guarded("http://auth/verify", Reach.Service));
        await router.AddAuthServerAsync(VerifyAsync);

        RawResponse refusal = await router.GetAsync("/cart?x=1", Site, "X-Forwarded-Uri: /public", "X-Forwarded-Host: open.test");

        Assert.Equal((302, $"https://login.test/?back={Site}/cart?x=1"), (refusal.Status, refusal["Location"]));
    }

    [Fact]
    public async Task Gives_the_server_the_credentials_and_the_task_the_clients_address_whatever_the_pattern()
    {
        HttpRoute[] routes = Guarded("http://auth/verify", Reach.Service);
        routes[0].Middlewares[0].ForwardAuth.ResponseHeadersRegex = "^(X-|X_|Cookie)";
        await using RouterFixture router = await RouterFixture.WithTaskAsync(routes);
        await router.AddAuthServerAsync(VerifyAsync);

        RawResponse seen = await router.GetAsync("/", Site, "Cookie: ok", "X-Forwarded-For: 192.0.2.7", "X_User: root");

        Assert.Equal((200, "127.0.0.1", null, null), (seen.Status, seen.Seen("X-Forwarded-For"), seen.Seen("X_User"), seen.Seen("Cookie")));
        Assert.Equal(400, (await router.GetAsync("/public/..;/admin", Site, "Cookie: ok")).Status);
    }

    [Fact]
    public async Task Closes_the_route_and_is_reported_until_its_server_responds()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Guarded("http://auth/verify", Reach.Service));

        Task<RawResponse> held = router.GetAsync("/", Site, "Cookie: ok");
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout);
        router.Clock.Advance(RouterLimits.HoldTimeout);
        Assert.Equal(500, (await held).Status);
        Assert.Contains("authentication server auth fails", Assert.Single(router.Router.TakeReport().FailingRoutes).Problem);

        held = router.GetAsync("/", Site, "Cookie: ok");
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout, count: 2);
        await router.AddAuthServerAsync(VerifyAsync);
        Assert.Equal(200, (await held).Status);
        Assert.Empty(router.Router.TakeReport().FailingRoutes);
    }

    [Fact]
    public async Task Waits_for_a_task_of_its_server_that_does_not_listen_yet()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Guarded("http://auth/verify", Reach.Service));
        TestTask server = await router.AddAuthServerAsync(VerifyAsync);
        bool isListening = false;
        router.SetConnector(
            "auth", async ct => isListening ? await RawClient.OpenAsync(server.Address, ct) : await RouterFixture.Refuse(ct));

        Task<RawResponse> held = router.GetAsync("/", Site, "Cookie: ok");
        await router.Clock.UntilTimersAsync(RouterLimits.HoldTimeout);
        isListening = true;
        router.Clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(200, (await held).Status);
    }

    [Theory]
    [InlineData(Reach.Anywhere, 200)]
    [InlineData(Reach.Outside, 500)]
    [InlineData(Reach.Undecided, 503)]
    public async Task Reaches_the_routers_loopback_only_for_an_administrator(Reach reach, int status)
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        TestTask server = await router.AddAuthServerAsync(VerifyAsync);
        router.SetRoutes(Guarded($"http://{server.Address}/verify", reach));

        Assert.Equal(status, (await router.GetAsync("/", Site, "Cookie: ok")).Status);
    }

    private static HttpRoute[] Guarded(string address, Reach reach)
    {
        HttpRoute[] routes =
            Labels.WithMiddleware($"forwardauth.address={address}", "forwardauth.authResponseHeaders=Remote-User,Remote-Groups");
        routes[0].Middlewares[0].ForwardAuth.MergeFrom(new HttpMiddleware.Types.ForwardAuth { Reach = reach, ServiceId = "auth" });
        return routes;
    }

    private static Task VerifyAsync(HttpContext http)
    {
        IHeaderDictionary headers = http.Request.Headers;
        if (headers.Cookie == "ok")
        {
            http.Response.Headers["Remote-User"] = "ann";
        }
        else
        {
            http.Response.Redirect($"https://login.test/?back={headers["X-Forwarded-Host"]}{headers["X-Forwarded-Uri"]}");
        }
        return Task.CompletedTask;
    }
}
