using CsCheck;
using Skep.Router.Balancing;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using static Skep.V1.HttpRoute.Types;

namespace Skep.Router.Tests;

public sealed class MatchingTests
{
    [Theory]
    [InlineData("/a/../b/./c", "/b/c")]
    [InlineData("/a/%2e%2E/b/.", "/b/")]
    [InlineData("//a///b", "/a/b")]
    [InlineData("/../..", "/")]
    [InlineData("/a%2Fb/%7euser/%C3%a4/.x;y?q=%2e/../+&%zz", "/a%2Fb/%7euser/%C3%a4/.x;y?q=%2e/../+&%zz")]
    [InlineData("http://shop.test/a/../b?x", "/b?x")]
    [InlineData("http://shop.test", "/")]
    public async Task The_task_gets_the_normalized_path_in_the_clients_encoding(string sent, string received)
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        Assert.Equal(received, (await router.GetAsync(sent))["Target"]);
    }

    [Fact]
    public async Task No_spelling_of_a_protected_path_reaches_the_task()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(), RouteOf(Site, "/admin", Login(Alice)));
        foreach (string target in "/admin //admin /x/../admin /x/%2e%2e/admin /%61dmin /./admin/x http://shop.test/admin".Split(' '))
        {
            Assert.Equal((target, 401), (target, (await router.GetAsync(target)).Status));
        }
        string ambiguous = @"/admin%2Fx /%2fadmin /x/..%2Fadmin /x/..;/admin /admin;x/y /\admin /admin%5Cx /ADMIN /%2561dmin /admin#x";
        foreach (string target in ambiguous.Split(' '))
        {
            Assert.Equal((target, 400), (target, (await router.GetAsync(target)).Status));
        }
        foreach (string target in "/administrator /projects/a%2Fb /x;y/admin /100%25".Split(' '))
        {
            Assert.Equal(target, (await router.GetAsync(target))["Target"]);
        }
        Assert.Equal(9, router.Observed.Refusals("ambiguous_path"));
    }

    [Fact]
    public async Task A_prefix_that_is_stripped_within_a_segment_does_not_open_a_protected_path()
    {
        HttpRoute open = RouteOf(Site, "/api", Strip("/api"));
        open.PathMatch = PathMatch.Prefix;
        await using RouterFixture router = await RouterFixture.WithTaskAsync(
            open, RouteOf(Site, "/api/admin", Login(Alice), Strip("/api")));
        Assert.Equal(400, (await router.GetAsync("/apiadmin")).Status);
        Assert.Equal(400, (await router.GetAsync("/api../admin")).Status);
        Assert.Equal("/users", (await router.GetAsync("/apiusers"))["Target"]);
    }

    [Theory]
    [InlineData("/", "SHOP.Test.:8080", 401)]
    [InlineData("http://shop.test/", "other.test", 401)]
    [InlineData("/", "shop.test..", 400)]
    [InlineData("/", "other.test", 200)]
    [InlineData("/", "[::1]:80", 200)]
    public async Task No_spelling_of_a_host_falls_through_to_the_catch_all(string target, string host, int status)
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(""), RouteOf(Site, "/", Login(Alice)));
        Assert.Equal(status, (await router.GetAsync(target, host)).Status);
    }

    [Fact]
    public async Task A_route_that_cannot_be_served_shadows_wider_ones_without_details()
    {
        HttpRoute broken = RouteOf(Site, "/a");
        broken.Problem = "the middleware sso is unknown";
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(), broken, RouteOf(Site, "/b", new HttpMiddleware()));
        foreach (string path in new[] { "/a/x", "/b/x" })
        {
            RawResponse response = await router.GetAsync(path);
            Assert.Equal((503, "This route is unavailable.\n"), (response.Status, response.Body));
        }
        Assert.Contains("route shop.test/b of service web is not served", Assert.Single(router.Router.TakeReport().Problems));
    }

    [Fact]
    public async Task An_unknown_host_and_a_removed_route_get_404()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        Assert.Equal(404, (await router.GetAsync("/", "other.test")).Status);
        router.Router.Apply([], ["routes"]);
        Assert.Equal(404, (await router.GetAsync()).Status);
        Assert.Equal(2, router.Observed.Refusals("no_route"));
    }

    [Fact]
    public async Task Challenges_come_before_routes_and_other_tokens_go_to_the_route()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(Site, "/", Login(Alice)));
        router.Router.SetChallenges(
            [new() { Host = Site, Token = "t", Response = "t.1" }, new() { Host = "b", Token = "u", Response = "u.2" }]);
        Assert.Equal("t.1", (await router.GetAsync("/.well-known/acme-challenge/t", "Shop.test:80")).Body);
        Assert.Equal("u.2", (await router.GetAsync("/.well-known/acme-challenge/u", "b")).Body);
        Assert.Equal(401, (await router.GetAsync("/.well-known/acme-challenge/u")).Status);
        router.Router.SetChallenges([]);
        Assert.Equal(401, (await router.GetAsync("/.well-known/acme-challenge/t")).Status);
    }

    [Fact]
    public void After_any_changes_the_table_agrees_with_a_naive_model()
    {
        var routes = Gen.Select(
            Gen.OneOf("", "a.test", "x.a.test", "*.a.test", "*.test"),
            Gen.OneOf("/", "/a", "/a/", "/ab", "/a/b"),
            Gen.Enum<PathMatch>(),
            Gen.Int[0, 1],
            Gen.Int[1, 3],
            static (host, path, match, priority, schemes) => new HttpRoute
            {
                Host = host,
                Path = path,
                PathMatch = match,
                Priority = priority,
                Port = 80,
                Http = schemes != 2,
                Https = schemes != 1,
            });
        var requests = Gen.Select(
            Gen.OneOf("a.test", "X.A.test.", "y.a.test:80", "z.y.a.test", "b.test", "other"),
            Gen.OneOf("a", "b", "ab", "%61", "", ".", "..", "%2e%2E", "a%2Fb").Array[1, 4],
            Gen.Bool);
        Gen.Select(Gen.Select(Gen.Int[0, 3], routes.Array[0, 4]).Array[1, 8], requests.Array[20])
            .ForAll(Compare, iter: 500);
    }

    private static void Compare((int Service, HttpRoute[] Routes)[] changes, (string Host, string[] Segments, bool IsTls)[] requests)
    {
        using var observed = new Observations();
        var options = new RouterOptions { Connect = null!, Time = TimeProvider.System, Meter = observed.Meter };
        var log = new RouterLog(observed.Log, options.Time);
        var metrics = new RouterMetrics(observed.Meter, log);
        using var outside = new Middlewares.OutsideServers(options);
        var table = new RoutingTable(new TaskTable(options, new TaskHealthBoard(metrics, log)), outside, options.Time, metrics, log);
        Dictionary<int, HttpRoute[]> model = [];
        foreach ((int service, HttpRoute[] routes) in changes)
        {
            model[service] = routes;
            EndpointEntry entry = new() { Key = $"{service}", Routes = new() { ServiceId = $"{service}", Routes = { routes } } };
            table.Apply(routes.Length == 0 ? [] : [entry], routes.Length == 0 ? [entry.Key] : []);
        }
        foreach ((string header, string[] segments, bool isTls) in requests)
        {
            Assert.True(RequestTarget.TryParse("/" + string.Join('/', segments), out RequestTarget target));
            Assert.True(RequestHost.TryParse(header, out RequestHost host));
            HttpRoute? actual = table.Hosts.Find(new(null!, null!) { Host = host }).Match(target.Path, isTls)?.Spec;
            HttpRoute[] winners = Winners([.. model.Values.SelectMany(static routes => routes)], header, segments, isTls);
            Assert.True(actual is null ? winners.Length == 0 : winners.Contains(actual), $"{header} {target} went to {actual}");
        }
    }

    private static HttpRoute[] Winners(HttpRoute[] routes, string header, string[] segments, bool isTls)
    {
        string host = header.Split(':')[0].TrimEnd('.').ToLowerInvariant();
        string path = "/";
        foreach (string segment in segments.Select(static s => s.Replace("%61", "a").Replace("%2e%2E", "..")))
        {
            path = path.TrimEnd('/');
            path = segment == ".." ? path[..Math.Max(0, path.LastIndexOf('/'))] + "/" : $"{path}/{segment.Trim('.')}";
        }
        HttpRoute[] ofHost = [.. routes.Where(r => r.Host == host || r.Host == "*." + string.Join('.', host.Split('.')[1..]))];
        return
        [
            .. (ofHost.Length > 0 ? ofHost : routes.Where(static r => r.Host == ""))
                .Where(r => isTls ? r.Https : r.Http)
                .Where(r => path == r.Path || (r.PathMatch != PathMatch.Exact
                    && path.StartsWith(r.PathMatch == PathMatch.Prefix ? r.Path : r.Path.TrimEnd('/') + "/", StringComparison.Ordinal)))
                .GroupBy(r => (r.Host == host, r.Priority, r.Path.Length))
                .MaxBy(static group => group.Key) ?? Enumerable.Empty<HttpRoute>(),
        ];
    }
}
