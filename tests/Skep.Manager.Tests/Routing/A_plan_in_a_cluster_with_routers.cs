using Docker.Swarmkit.V1;
using Skep.Manager.Routing;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Stacks;
using Skep.V1;

namespace Skep.Manager.Tests.Routing;

public sealed class A_plan_in_a_cluster_with_routers
{
    private const string Router = "traefik.http.routers.web.";

    private readonly StackCluster _c = new();

    [Theory]
    [InlineData("entrypoints", "web-secure", "entry points are web, websecure")]
    [InlineData("middlewares", "login", "login")]
    public void Warns_once_about_a_route_that_they_will_not_serve(string key, string value, string warning)
    {
        StackSpec stack = Shop.Of(Web(key, value));
        Assert.Empty(_c.Plan(stack).Of("web").Warnings);

        _c.StartRouter();

        Assert.Contains(warning, Assert.Single(_c.Plan(stack).Of("web").Warnings).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Misses_the_label_that_enables_Traefik_only_if_services_are_not_exposed_by_default()
    {
        _c.StartRouter();
        StackSpec stack = Shop.Of(Web("entrypoints", "web").With(static spec => spec.Annotations.Labels.Remove("traefik.enable")));
        Assert.Contains("traefik.enable=true", Assert.Single(_c.Plan(stack).Of("web").Warnings).Message, StringComparison.Ordinal);

        _c.Store.Commit(static tx => StoredSettings.Put(tx, new() { ExposesByDefault = true }));

        Assert.Empty(_c.Plan(stack).Of("web").Warnings);
    }

    [Fact]
    public void Knows_a_middleware_that_a_later_service_defines()
    {
        _c.StartRouter();
        StackService later = Shop.Service("zone").With(static spec =>
        {
            spec.Annotations.Labels["traefik.enable"] = "true";
            spec.Annotations.Labels["traefik.http.middlewares.secure.redirectscheme.scheme"] = "https";
        });

        Assert.Empty(_c.Plan(Shop.Of(Web("middlewares", "secure"), later)).Of("web").Warnings);
    }

    [Theory]
    [InlineData(80, 1)]
    [InlineData(8080, 0)]
    public void Warns_about_a_port_that_one_of_them_has(uint port, int warnings)
    {
        _c.StartRouter();
        StackService web = Shop.Service("web")
            .With(spec => spec.Endpoint = new() { Ports = { new PortConfig { PublishedPort = port, TargetPort = 80 } } });

        Assert.Equal(warnings, _c.Plan(Shop.Of(web)).Of("web").Warnings.Count(static w => w.Field == "endpoint.ports"));
    }

    [Fact]
    public async Task The_only_router_cannot_be_spared()
    {
        _c.StartRouter();

        NodeLossResponse loss = await _c.Why.NodeLoss(new(), StackCluster.Call);

        Assert.Equal(["manager n1", "router n1"], loss.SoleRoles.Select(static sole => $"{sole.Role} {sole.NodeId}"));
    }

    private static StackService Web(string key, string value) => Shop.Service("web").With(spec =>
    {
        spec.Annotations.Labels["traefik.enable"] = "true";
        spec.Annotations.Labels["traefik.http.services.web.loadbalancer.server.port"] = "80";
        spec.Annotations.Labels[Router + "rule"] = "Host(`a.test`)";
        spec.Annotations.Labels[Router + key] = value;
    });
}
