using Grpc.Core;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Stacks;

namespace Skep.Manager.Tests.Routing;

public sealed class Middlewares_of_administrators
{
    private const string Office = "ipallowlist.sourcerange=192.0.2.0/24";

    private readonly StackCluster _cluster = new();

    public Middlewares_of_administrators()
    {
        _cluster.StartRouter();
        _cluster.FinalizeUpgrade();
    }

    [Fact]
    public void Need_a_finalized_upgrade()
    {
        var early = new StackCluster();
        early.StartRouter();

        Assert.Contains("finalize-upgrade", Assert.Throws<RpcException>(() => early.Define("office", Office)).Status.Detail);
        Assert.Contains("finalize-upgrade", early.Admit("web", null, "skep.route=a.test:80", "skep.route-middlewares=office"));
    }

    [Fact]
    public void Close_a_route_until_they_are_defined_and_cannot_be_removed_from_under_it()
    {
        _cluster.Add("web", null, RouteCluster.Traefik("Host(`a.test`)", "traefik.http.routers.r.middlewares=office@file"));
        Assert.Contains("swarmctl route middleware set office", _cluster.Row("web").Problem);

        _cluster.Define("office", Office);

        Assert.NotNull(_cluster.Table().EntryOf("web").Routes[0].Middlewares.Single().AllowList);
        Assert.Contains("in use by web", Assert.Throws<RpcException>(() => _cluster.Set(static s => s.Middlewares.Clear())).Status.Detail);
    }

    [Fact]
    public void Guard_only_the_site_that_the_label_names()
    {
        _cluster.Define("office", Office);
        _cluster.Define("staff", "chain.middlewares=office@file");
        _cluster.Add("web", null, "skep.route=a.test:80,a.test/admin:80,a.test/admins:80", "skep.route-middlewares=a.test/admin=staff");

        Assert.Equal("/admin", _cluster.Table().EntryOf("web").Routes.Single(static route => route.Middlewares.Count > 0).Path);
    }

    [Fact]
    public void Close_all_routes_if_the_label_names_a_site_without_one()
    {
        _cluster.Define("office", Office);
        _cluster.Add("web", null, "skep.route=a.test:80", "skep.route-middlewares=a.test/admin=office");

        Assert.Contains("add that route", _cluster.Row("web").Problem);
    }

    [Fact]
    public void Are_not_bypassed_by_a_copy_of_a_wildcard_or_by_a_wider_route()
    {
        _cluster.Define("office", Office);
        _cluster.Add("web", null, RouteCluster.Traefik(
            "Host(`*.a.test`) && PathPrefix(`/admin`)",
            "traefik.http.routers.www.rule=Host(`www.a.test`)",
            "traefik.http.routers.api.rule=Host(`www.a.test`) && PathRegexp(`^/admin/api/v1`)",
            "skep.route-middlewares=*.a.test/admin=office"));

        IEnumerable<V1.HttpRoute> routes = _cluster.Table().EntryOf("web").Routes;
        Assert.Equal(2, routes.Count(static route => route is { Path: "/admin", Middlewares: [{ AllowList: not null }] }));
        Assert.Equal("api", routes.Single(static route => route.Problem != "").Name);
    }

    [Fact]
    public void That_make_the_routes_of_a_service_too_large_close_them_all()
    {
        string networks = string.Join(',', Enumerable.Range(0, 1000).Select(static i => $"10.{i / 250}.{i % 250}.0/24"));
        _cluster.Define("office", $"ipallowlist.sourcerange={networks}");
        string routes = string.Join(',', Enumerable.Range(0, 100).Select(static i => $"a.test/{i}:80"));
        _cluster.Add("web", null, $"skep.route={routes}", "skep.route-middlewares=office");

        Assert.All(_cluster.Table().EntryOf("web").Routes, static route => Assert.Contains("the routes exceed", route.Problem));
        Assert.Contains(_cluster.StatusProblems(), static problem => problem.Contains("the routes exceed"));
    }

    [Theory]
    [InlineData("a b", Office, "invalid middleware name")]
    [InlineData("office", "ipallowlist.sourcerange=10.1", "expected an IP address")]
    [InlineData("office", "plugin.x=1", "not supported")]
    [InlineData("office", "chain.middlewares=office", "contains itself")]
    public void Are_refused_if_they_would_not_work(string name, string option, string error) =>
        Assert.Contains(error, Assert.Throws<RpcException>(() => _cluster.Define(name, option)).Status.Detail);

    [Fact]
    public void Make_a_router_of_an_earlier_release_a_problem_if_it_would_ignore_them()
    {
        _cluster.Add("web", null, "skep.route=a.test:80");
        _cluster.Set(static settings => settings.RedirectsToHttps = true);

        _cluster.Store.Change<Docker.Swarmkit.V1.Node>("n1", static n => n.Description.Engine.Labels[Api.SkepMark.EngineLabel] = "0.3.0");

        Assert.Contains("cluster upgrade", _cluster.Explain("a.test").Routers.Single().Problem);
    }

    [Fact]
    public void Include_serving_labels_without_enable_and_a_redirect_to_HTTPS()
    {
        _cluster.Add("web", null, RouteCluster.Traefik("Host(`a.test`)")[1..]);
        _cluster.Add("off", null, ["traefik.enable=false", .. RouteCluster.Traefik("Host(`b.test`)")[1..]]);
        _cluster.Settle();
        Assert.Empty(_cluster.Served());

        _cluster.Set(static settings => (settings.ExposesByDefault, settings.RedirectsToHttps) = (true, true));
        _cluster.Settle();

        Assert.Equal(["a.test: web"], _cluster.Served());
        Assert.True(_cluster.Table().EntryOf("web").Routes[0].RequiresHttps);
    }
}
