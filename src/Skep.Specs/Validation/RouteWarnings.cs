using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Routes;
using Skep.V1;

namespace Skep.Specs.Validation;

/// <summary>
/// Warns about routes that cannot be served in any cluster. Traefik's labels never cause an error, because they may be meant for a Traefik
/// that runs as a service.
/// </summary>
public static class RouteWarnings
{
    private const int MaxWarnings = 5;
    private const string Field = "annotations.labels";
    private const string LacksEnable = "the label traefik.enable=true is missing, unless the cluster has --router-expose-by-default";

    // Another service may define a middleware of any name, and it may be the redirect of a router without a service.
    private static readonly SharedMiddleware Elsewhere = new([new HttpMiddleware { RedirectScheme = new() }], null);

    /// <summary>The warning that does not apply to a cluster which exposes services by default.</summary>
    public static SpecProblem NotEnabled => NotServed(LacksEnable);

    public static SpecProblem NotServed(string problem)
    {
        string origin = problem.Contains(SkepLabels.RouteMiddlewares.Name, StringComparison.Ordinal) ? "" : " in Traefik's labels";
        return new() { Field = Field, Message = $"Skep's routers will not serve a route{origin}: {problem}" };
    }

    internal static IEnumerable<SpecProblem> Of(ServiceSpec spec)
    {
        var traefik = TraefikLabels.Of(spec);
        string[] entryPoints = [.. traefik.Routers.Values.SelectMany(static r => r["entrypoints"]?.AsList().Take(1) ?? []).Distinct()];
        List<string> problems = [];
        List<HttpRoute> routes =
            TraefikRoutes.Of(traefik, entryPoints, new(traefik, static _ => Elsewhere, static _ => Elsewhere), problems);
        problems.AddRange(routes.Select(static route => route.Problem).Where(static problem => problem != ""));
        if (TraefikLabels.LacksEnable(spec) && TraefikLabels.Of(spec, isEnabledByDefault: true).Routers.Count > 0)
        {
            problems.Add(LacksEnable);
        }
        foreach (string problem in problems.Distinct().Take(MaxWarnings))
        {
            yield return NotServed(problem);
        }

        var labels = SkepLabels.Requested(spec);
        if (labels[SkepLabels.RouteCertificate] is not null && labels[SkepLabels.Route] is null && routes.Count == 0)
        {
            yield return new()
            {
                Field = $"{Field}.{SkepLabels.RouteCertificate.Name}",
                Message = $"label {SkepLabels.RouteCertificate.Name} has no effect, because the service has no route: add one with --route",
            };
        }
    }
}
