using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>
/// Applies <c>skep.route-middlewares</c>, <c>skep.route-timeout</c> and the cluster's settings to the routes of a service.
/// </summary>
internal static class RouteOptions
{
    private const int MaxBytes = 2 * TraefikRoutes.MaxBytes;

    public static void Apply(List<HttpRoute> routes, ServiceSpec? spec, SkepLabels labels, RoutingSettings settings)
    {
        IReadOnlyList<RouteOption> middlewares = ListLabel.Parse(labels[SkepLabels.RouteMiddlewares], RouteOption.ParseMiddleware);
        IReadOnlyList<RouteOption> timeouts = ListLabel.Parse(labels[SkepLabels.RouteTimeout], RouteOption.ParseTimeout);
        string? fault = FaultOf(middlewares, routes, spec);
        int bytes = 0;
        foreach (HttpRoute route in routes)
        {
            RouteOption? timeout =
                timeouts.Where(entry => entry.AppliesTo(route.Host, route.Path)).MaxBy(static e => e.Site?.Path.Length ?? 0);
            route.ResponseTimeout = timeout is null ? null : Scalars.ParseDuration(timeout.Value);
            route.RequiresHttps = settings.RedirectsToHttps && route.Https;
            if (route.Problem == "")
            {
                IEnumerable<RouteOption> own = middlewares.Where(entry => entry.AppliesTo(route.Host, route.Path));
                route.Problem = fault ?? WhyBypasses(route, routes, middlewares) ?? Prepend(route, own, settings) ?? "";
            }
            MoveCompression(route);
            bytes += route.CalculateSize();
            if (bytes > MaxBytes)
            {
                routes.ForEach(static each => each.Middlewares.Clear());
                routes.ForEach(static each => each.Problem = $"with their middlewares, the routes exceed {MaxBytes / 1024} KiB: use fewer");
                return;
            }
        }
    }

    // A wider route with a higher priority would get the requests that an entry is meant to guard.
    private static string? WhyBypasses(HttpRoute route, List<HttpRoute> routes, IReadOnlyList<RouteOption> middlewares)
    {
        bool Outranks(RouteOption entry) => !routes.Exists(guarded =>
            guarded.Host == route.Host && guarded.Priority >= route.Priority && entry.AppliesTo(guarded.Host, guarded.Path));
        return route.PathMatch != HttpRoute.Types.PathMatch.Exact
            && middlewares.FirstOrDefault(entry => entry.LiesWithin(route.Host, route.Path) && Outranks(entry))?.Site is { } site
            ? $"it would get requests for {site.Path} without {SkepLabels.RouteMiddlewares.Name}: give its router priority=1, and make "
                + $"sure that the service has a route for {route.Host}{site.Path}"
            : null;
    }

    // A label that does not work as it is written may have been meant to add a login to any route.
    private static string? FaultOf(IReadOnlyList<RouteOption> middlewares, List<HttpRoute> routes, ServiceSpec? spec)
    {
        ServiceLabel label = SkepLabels.RouteMiddlewares;
        if (middlewares.Count == 0 && spec?.Annotations?.Labels.GetValueOrDefault(label.Name) is { } inactive)
        {
            return label.Validate!(inactive) ?? $"label {label.Name} was stored by an earlier release: update the service to apply it";
        }
        return middlewares.FirstOrDefault(entry => !routes.Exists(route => entry.AppliesTo(route.Host, route.Path)))?.Site is { } unknown
            ? $"label {label.Name} names {unknown.Site}, for which the service has no route: add that route, or correct the label"
            : null;
    }

    // Returns the problem, or null.
    private static string? Prepend(HttpRoute route, IEnumerable<RouteOption> entries, RoutingSettings settings)
    {
        List<HttpMiddleware> steps = [];
        foreach (string name in entries.Select(static entry => entry.Value).Distinct(StringComparer.OrdinalIgnoreCase))
        {
            SharedMiddleware named = NamedMiddlewares.Find(settings, name) ?? new([], NamedMiddlewares.Missing(name));
            if (named.Problem is not null)
            {
                return $"label {SkepLabels.RouteMiddlewares.Name}: {named.Problem}";
            }
            steps.AddRange(named.Steps);
        }
        steps.AddRange(route.Middlewares);
        if (steps.Count > TraefikMiddlewares.MaxSteps)
        {
            return $"label {SkepLabels.RouteMiddlewares.Name}: expected at most {TraefikMiddlewares.MaxSteps} middlewares for a route";
        }
        route.Middlewares.Clear();
        route.Middlewares.Add(steps);
        return null;
    }

    // A router of an earlier release ignores the field, whereas it would refuse the middleware.
    private static void MoveCompression(HttpRoute route)
    {
        foreach (HttpMiddleware step in route.Middlewares.Where(static step => step.Compression is not null).ToList())
        {
            route.Compression = step.Compression;
            route.Middlewares.Remove(step);
        }
    }
}
