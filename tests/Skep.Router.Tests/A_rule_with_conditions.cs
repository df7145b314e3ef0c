namespace Skep.Router.Tests;

public sealed class A_rule_with_conditions
{
    [Theory]
    [InlineData("!PathPrefix(`/admin`)", "/shop", "A: b", 200)]
    [InlineData("!PathPrefix(`/admin`)", "/admin/users", "A: b", 404)]
    [InlineData("!PathPrefix(`/admin`)", "/%61dmin", "A: b", 404)]
    [InlineData("!PathPrefix(`/admin`)", "/ADMIN", "A: b", 400)]
    [InlineData("!(Path(`/a`) || Path(`/b`))", "/b", "A: b", 404)]
    [InlineData("PathRegexp(`^/item/[0-9]+$`)", "/item/12", "A: b", 200)]
    [InlineData("PathRegexp(`^/item/[0-9]+$`)", "/item/x", "A: b", 404)]
    [InlineData("PathRegexp(`^/item/[0-9$]+$`)", "/item/12%0A", "A: b", 404)]
    [InlineData("!PathRegexp(`^/admin/.*$`)", "/admin/%0Ax", "A: b", 400)]
    [InlineData("Path(`/item/{id:[0-9]{2}}`)", "/item/12", "A: b", 200)]
    [InlineData("Path(`/item/{id:[0-9]{2}}`)", "/item/123", "A: b", 404)]
    [InlineData("HostRegexp(`{name:[a-z]+}.test`)", "/", "A: b", 200)]
    [InlineData("HostRegexp(`^www\\.`)", "/", "A: b", 404)]
    [InlineData("Method(`POST`, `GET`)", "/", "A: b", 200)]
    [InlineData("Method(`POST`)", "/", "A: b", 404)]
    [InlineData("Header(`X-Beta`, `1`)", "/", "x-beta: 1", 200)]
    [InlineData("Headers(`X-Beta`, `1`)", "/", "X-Beta: 11", 404)]
    [InlineData("HeaderRegexp(`X-Beta`, `^1+$`)", "/", "X-Beta: 11", 200)]
    [InlineData("Query(`a`, `1`)", "/?b=2&a=1", "A: b", 200)]
    [InlineData("Query(`a`, `1`)", "/?A=1", "A: b", 404)]
    [InlineData("!Query(`a`, `1`)", "/?b=2;a=1", "A: b", 400)]
    [InlineData("Query(`a=1`, `b=2`)", "/?a=1", "A: b", 404)]
    [InlineData("ClientIP(`127.0.0.1/8`)", "/", "A: b", 200)]
    [InlineData("ClientIP(`192.0.2.1`)", "/", "X-Forwarded-For: 192.0.2.1", 404)]
    public async Task Gets_only_the_requests_that_match(string condition, string target, string header, int status)
    {
        await using RouterFixture router =
            await RouterFixture.WithTaskAsync(Labels.Routes($"routers.r.rule=Host(`{Site}`) && {condition}"));

        Assert.Equal(status, (await router.GetAsync(target, Site, header)).Status);
    }

    [Fact]
    public async Task Matches_in_linear_time()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Labels.Routes("routers.r.rule=PathRegexp(`^/(a+)+$`)"));

        Assert.Equal(404, (await router.GetAsync($"/{new string('a', 8000)}b").WaitAsync(TestTimeout)).Status);
    }

    [Fact]
    public async Task That_is_too_expensive_for_a_request_refuses_it_instead_of_leaving_it_to_another_route()
    {
        HttpRoute[] expensive = [.. Labels.Routes($"routers.r.rule=Host(`{Site}`) && PathRegexp(`[ab]*a[ab]{{2000}}c`)")];
        await using RouterFixture router = await RouterFixture.WithTaskAsync([RouteOf(), .. expensive]);

        Assert.Equal(400, (await router.GetAsync($"/{new string('a', 4000)}")).Status);
        Assert.Equal(200, (await router.GetAsync("/a")).Status);
    }

    [Fact]
    public async Task Has_one_limit_for_all_its_matches_in_a_request()
    {
        HttpRoute[] expensive = [.. Labels.Routes($"routers.r.rule=Host(`{Site}`) && QueryRegexp(`q`, `(?:a?){{1000}}c`)")];
        await using RouterFixture router = await RouterFixture.WithTaskAsync([RouteOf(), .. expensive]);
        string parameter = $"q={new string('a', 100)}";

        Assert.Equal(400, (await router.GetAsync($"/?{string.Join('&', Enumerable.Repeat(parameter, 30))}")).Status);
        Assert.Equal(200, (await router.GetAsync($"/?{parameter}")).Status);
    }

    [Fact]
    public async Task That_this_router_does_not_know_blocks_its_path()
    {
        HttpRoute later = RouteOf(Site, "/admin");
        later.Condition = new() { Kind = (RouteCondition.Types.Kind)99 };
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(), later);

        Assert.Equal(503, (await router.GetAsync("/admin")).Status);
        Assert.Contains("upgrade swarmd", Assert.Single(router.Router.TakeReport().Problems));
    }
}
