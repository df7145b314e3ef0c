using Skep.Router.Middlewares;

namespace Skep.Router.Tests;

public sealed class MiddlewareTests
{
    [Theory]
    [InlineData("$apr1$Zk3p9qLm$0bhKu9mV/3i9wiytuiKHG/")]
    [InlineData("$1$Zk3p9qLm$WCp9yZX2QihTiI3/bg/GW1")]
    [InlineData("$2y$05$Zk3p9qLmZk3p9qLmZk3p9u91p4ZTgXDnZ6uuGF6vsbMNUq4O9QKBy")]
    [InlineData("{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=")]
    public async Task Basic_authentication_accepts_only_the_users_password(string hash)
    {
        HttpMiddleware login = Login($"bob:{hash}");
        login.BasicAuth.MergeFrom(new HttpMiddleware.Types.BasicAuth { Realm = "staff", RemovesHeader = true, UserHeader = "X-User" });
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", login));
        Assert.Equal("Basic realm=\"staff\"", (await router.GetAsync())["WWW-Authenticate"]);
        for (int round = 0; round < 2; round++)
        {
            RawResponse seen = await router.GetAsync("/", Site, Basic("bob:secret"), "X-User: root", "X_User: root", "Connection: X-User");
            Assert.Equal((200, "bob", null, null), (seen.Status, seen.Seen("X-User"), seen.Seen("X_User"), seen.Seen("Authorization")));
            string[] others = [Basic("bob:wrong"), Basic("bob:"), Basic("eve:secret"), Basic("bob"), "Authorization: Basic !"];
            foreach (string wrong in others)
            {
                Assert.Equal(401, (await router.GetAsync("/", Site, wrong)).Status);
            }
        }
        router.SetRoutes(RouteOf(Site, "/", Login(Alice)));
        Assert.Equal(401, (await router.GetAsync("/", Site, Basic("bob:secret"))).Status);
    }

    [Fact]
    public async Task Wrong_passwords_wait_in_a_bounded_queue_and_do_not_delay_known_users()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", Login(Alice)));
        Assert.Equal(200, (await router.GetAsync("/", Site, Basic("alice:secret"))).Status);

        // The check seems to take a minute, so the next one must wait for three.
        router.Clock.AutoAdvanceAmount = TimeSpan.FromMinutes(1);
        using (router.Observed.Listen("request.duration", (_, _) => router.Clock.AutoAdvanceAmount = TimeSpan.Zero))
        {
            Assert.Equal(401, (await router.GetAsync("/", Site, Basic("alice:wrong"))).Status);
        }
        List<Task<RawResponse>> guesses =
            [.. Enumerable.Range(0, BasicAuth.MaxPendingChecks + 1).Select(i => router.GetAsync("/", Site, Basic($"alice:{i}")))];
        Assert.Equal(429, (await await Task.WhenAny(guesses)).Status);
        Assert.Equal(200, (await router.GetAsync("/", Site, Basic("alice:secret"))).Status);
        await Poll.UntilAsync(() =>
        {
            router.Clock.Advance(TimeSpan.FromSeconds(10));
            return guesses.TrueForAll(static guess => guess.IsCompleted);
        });
        Assert.Equal(BasicAuth.MaxPendingChecks, (await Task.WhenAll(guesses)).Count(static response => response.Status == 401));
    }

    [Theory]
    [InlineData("bob:plain", "unknown format")]
    [InlineData("bob", "expected NAME:HASH")]
    [InlineData("bob:$2y$31$aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "bcrypt cost 31")]
    public async Task An_unusable_user_closes_the_route_and_is_reported(string user, string problem)
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", Login(user)));
        Assert.Equal(503, (await router.GetAsync()).Status);
        Assert.Contains(problem, Assert.Single(router.Router.TakeReport().Problems));
    }

    [Fact]
    public async Task Headers_are_set_and_removed_also_on_the_responses_of_later_middlewares()
    {
        var headers = new HttpMiddleware.Types.Headers();
        headers.Request.Add([new() { Name = "X-Forwarded-Proto", Value = "https" }, new() { Name = "Cookie" }]);
        headers.Response.Add(
            [new() { Name = "Frame", Value = "deny" }, new() { Name = "Task" }, new() { Name = "Hsts", Value = "1", HttpsOnly = true }]);
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", new() { Headers = headers }, Login(Alice)));
        RawResponse response = await router.GetAsync("/", Site, Basic("alice:secret"), "Cookie: a=1");
        Assert.Equal(("https", null), (response.Seen("X-Forwarded-Proto"), response.Seen("Cookie")));
        Assert.Equal(("deny", null, null), (response["Frame"], response["Task"], response["Hsts"]));
        using HttpClient client = router.CreateClient();
        using HttpResponseMessage refused = await client.GetAsync("/");
        Assert.Equal((HttpStatusCode.Unauthorized, "1"), (refused.StatusCode, refused.Headers.GetValues("Hsts").Single()));
    }

    [Theory]
    [InlineData("GET", false, 0, 302, "https://shop.test/a%20b?c")]
    [InlineData("GET", true, 443, 301, "https://shop.test/a%20b?c")]
    [InlineData("DELETE", false, 8443, 307, "https://shop.test:8443/a%20b?c")]
    [InlineData("DELETE", true, 0, 308, "https://shop.test/a%20b?c")]
    public async Task A_redirect_to_HTTPS_has_Traefiks_status(string method, bool isPermanent, uint port, int status, string location)
    {
        HttpMiddleware redirect = new() { RedirectScheme = new() { Scheme = "https", Permanent = isPermanent, Port = port } };
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", redirect));
        RawResponse response = await router.SendAsync(
            $"{method} /a%20b?c HTTP/1.1\r\nHost: {Site}:80\r\nX-Forwarded-Proto: https\r\n\r\n");
        Assert.Equal((status, location), (response.Status, response["Location"]));
    }

    [Fact]
    public async Task A_route_that_prefers_HTTPS_does_not_bypass_its_login_over_HTTP()
    {
        HttpRoute open = RouteOf(Site, "/");
        HttpRoute guarded = RouteOf(Site, "/admin", Login(Alice));
        (open.PrefersHttps, guarded.Http) = (true, false);
        await using RouterFixture router = await RouterFixture.WithTaskAsync(open, guarded);

        Assert.Equal(200, (await router.GetAsync()).Status);
        Assert.Equal((401, 400), ((await router.GetAsync("/admin")).Status, (await router.GetAsync("/ADMIN")).Status));
    }

    [Fact]
    public async Task A_route_without_a_port_only_redirects()
    {
        HttpRoute route = RouteOf(Site, "/", new HttpMiddleware { RedirectRegex = new() { Regex = "/old", Replacement = "/new" } });
        route.Port = 0;
        await using RouterFixture router = await RouterFixture.WithTaskAsync(route);

        Assert.Equal((302, 404), ((await router.GetAsync("/old")).Status, (await router.GetAsync("/other")).Status));
    }

    [Theory]
    [InlineData(@"^http://shop\.test/old/(.*)", "https://new.test/${1}", "https://new.test/x?y")]
    [InlineData(@"/old/(?P<rest>\w)", "/$rest/$$$9", "http://shop.test/x/$?y")]
    [InlineData("^(.*)$", "$1", null)]
    [InlineData("nothing", "/", null)]
    public async Task A_regular_expression_redirects_if_it_changes_the_URL(string regex, string replacement, string? location)
    {
        HttpMiddleware redirect = new() { RedirectRegex = new() { Regex = regex, Replacement = replacement } };
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", redirect));
        RawResponse response = await router.GetAsync("/old/x?y");
        Assert.Equal((location is null ? 200 : 302, location), (response.Status, response["Location"]));
    }

    [Fact]
    public async Task A_request_that_is_too_long_for_a_regular_expression_is_refused()
    {
        HttpMiddleware redirect = new() { RedirectRegex = new() { Regex = "[ab]*a[ab]{2000}c", Replacement = "/" } };
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", redirect));

        Assert.Equal(400, (await router.GetAsync($"/{new string('a', 4000)}")).Status);
    }

    [Theory]
    [InlineData("/api/a%2Fb?c", "/a%2Fb?c", "/api")]
    [InlineData("/%61pi", "/", "/api")]
    [InlineData("/v1/x", "/x", "/v1/")]
    [InlineData("/other", "/other", null)]
    public async Task The_first_matching_prefix_is_stripped(string sent, string received, string? prefix)
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", Strip("/api", "/v1/", "/v1")));
        RawResponse response = await router.GetAsync(sent);
        Assert.Equal((received, prefix), (response["Target"], response.Seen("X-Forwarded-Prefix")));
    }
}
