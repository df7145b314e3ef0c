using Docker.Swarmkit.V1;
using Skep.Specs.Routes;

namespace Skep.Router.Tests.Support;

/// <summary>Makes routes from Traefik's labels, as the managers do.</summary>
internal static class Labels
{
    /// <summary>The routes of one router for <see cref="Site"/>, with a middleware that has these options.</summary>
    public static HttpRoute[] WithMiddleware(params string[] options) =>
        Routes([$"routers.r.rule=Host(`{Site}`)", "routers.r.middlewares=m", .. options.Select(
            static option => $"middlewares.m.{option}")]);

    /// <param name="labels">Without <c>traefik.http.</c></param>
    public static HttpRoute[] Routes(params string[] labels)
    {
        var spec = new ServiceSpec { Annotations = new() { Labels = { ["traefik.enable"] = "true" } } };
        foreach (string[] pair in labels.Append("services.s.loadbalancer.server.port=80").Select(static label => label.Split('=', 2)))
        {
            spec.Annotations.Labels[$"traefik.http.{pair[0]}"] = pair[1];
        }
        HttpRoute[] routes = [.. ServiceRoutes.Requested(spec, [], static _ => null).Routes.Select(static declared => declared.Route)];
        Assert.All(routes, static route => Assert.Equal("", route.Problem));
        return routes;
    }
}
