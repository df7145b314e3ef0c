using Skep.Manager.Tests.Stacks;
using Skep.V1;

namespace Skep.Manager.Tests.Routing;

public sealed class A_route_with_a_login
{
    [Fact]
    public void Keeps_protecting_its_service_when_another_service_has_claimed_its_path()
    {
        var c = new StackCluster();
        c.StartRouter();
        c.Add("other", "shop", RouteCluster.Traefik("Host(`a.test`) && PathPrefix(`/admin`)", "traefik.http.routers.r.entrypoints=web"));
        c.Add("web", "shop", RouteCluster.Traefik(
            "Host(`a.test`)",
            "traefik.http.routers.admin.rule=Host(`a.test`) && PathPrefix(`/admin`)",
            "traefik.http.routers.admin.middlewares=login",
            "traefik.http.middlewares.login.basicauth.users=bob:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="));
        c.Settle();

        RoutesEntry web = c.Table().EntryOf("web");

        Assert.NotNull(web.Routes.Single(static r => r.Path == "/admin").Middlewares.Single().BasicAuth);
    }

    [Fact]
    public void Is_refused_by_a_router_that_would_ignore_its_condition_and_its_exception_is_hidden_from_that()
    {
        var c = new StackCluster();
        c.StartRouter();
        c.Add("open", "shop", RouteCluster.Traefik("Host(`a.test`) && ClientIP(`192.0.2.0/24`)"));
        c.Add("web", "shop", RouteCluster.Traefik(
            "Host(`a.test`) && !Path(`/health`)",
            "traefik.http.routers.r.middlewares=login",
            "traefik.http.middlewares.login.basicauth.users=bob:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="));
        c.Settle();

        Assert.Equal((0, 1), (c.Table().EntryOf("open").Routes.Count, c.Table().EntryOf("open").ConditionalRoutes.Count));
        Assert.True(Assert.Single(c.Table().EntryOf("web").Routes).Middlewares[^1].NeedsCondition);
    }
}
