using Skep.Manager.Endpoints.Table;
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

        EndpointTable table = c.Store.Read(static view => new EndpointTable(view, 1, []));

        RoutesEntry web = table.Topics.Routes.After(0).Single(static row => row.Entry?.Routes?.ServiceName == "web").Entry!.Routes;
        Assert.NotNull(web.Routes.Single(static r => r.Path == "/admin").Middlewares.Single().BasicAuth);
    }
}
