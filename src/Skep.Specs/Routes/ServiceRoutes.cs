using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>The HTTP routes that <c>skep.route</c> and Traefik's labels declare. Invalid labels give problems, never exceptions.</summary>
/// <param name="Routes">The routes, including those with an <see cref="HttpRoute.Problem"/>. One that only redirects has port 0.</param>
/// <param name="Problems">What yields no route at all.</param>
public sealed record ServiceRoutes(IReadOnlyList<DeclaredRoute> Routes, IReadOnlyList<string> Problems)
{
    /// <summary>Whether the spec may declare routes or middlewares. It parses nothing.</summary>
    public static bool MayHave(ServiceSpec? spec) => spec?.Annotations?.Labels.ContainsKey(SkepLabels.Route.Name) == true
        || TraefikLabels.IsEnabled(spec) || TraefikLabels.LacksEnable(spec);

    /// <summary>The routes of the labels that are in effect for a stored service.</summary>
    /// <param name="service">The service.</param>
    /// <param name="entryPoints">Traefik's entry points that belong to the routers; none for the default ones.</param>
    /// <param name="shared">Finds a middleware of another service by its name, without the provider.</param>
    public static ServiceRoutes Of(Service service, IReadOnlyCollection<string> entryPoints, Func<string, SharedMiddleware?> shared) =>
        Of(service, new RoutingSettings { EntryPoints = { entryPoints } }, shared);

    /// <summary>The same under all of a cluster's settings.</summary>
    public static ServiceRoutes Of(Service service, RoutingSettings settings, Func<string, SharedMiddleware?> shared) =>
        Read(service.Spec, SkepLabels.Of(service), settings, shared);

    /// <summary>The routes that a spec has once it is admitted.</summary>
    public static ServiceRoutes Requested(
        ServiceSpec spec, IReadOnlyCollection<string> entryPoints, Func<string, SharedMiddleware?> shared) =>
        Requested(spec, new RoutingSettings { EntryPoints = { entryPoints } }, shared);

    /// <summary>The same under all of a cluster's settings.</summary>
    public static ServiceRoutes Requested(ServiceSpec spec, RoutingSettings settings, Func<string, SharedMiddleware?> shared) =>
        Read(spec, SkepLabels.Requested(spec), settings, shared);

    /// <summary>The middlewares that a spec defines for other services. Its chains can contain only its own middlewares.</summary>
    public static IReadOnlyDictionary<string, SharedMiddleware> MiddlewaresOf(ServiceSpec? spec) => MiddlewaresOf(spec, new());

    /// <summary>The same under a cluster's settings. Chains can also contain the administrators' middlewares.</summary>
    public static IReadOnlyDictionary<string, SharedMiddleware> MiddlewaresOf(ServiceSpec? spec, RoutingSettings settings)
    {
        var labels = TraefikLabels.Of(spec, settings.ExposesByDefault);
        var middlewares = new TraefikMiddlewares(labels, static _ => null, name => NamedMiddlewares.Find(settings, name));
        return labels.Middlewares.Values.ToDictionary(static section => section.Name, middlewares.Of, StringComparer.OrdinalIgnoreCase);
    }

    private static ServiceRoutes Read(
        ServiceSpec? spec, SkepLabels labels, RoutingSettings settings, Func<string, SharedMiddleware?> shared)
    {
        List<string> problems = [];
        List<DeclaredRoute> routes = [.. labels.Routes.Select(static entry => new DeclaredRoute(RouteOf(entry), IsFromTraefik: false))];
        if (routes.Count == 0 && spec?.Annotations?.Labels.GetValueOrDefault(SkepLabels.Route.Name) is { } inactive)
        {
            problems.Add(SkepLabels.Route.Validate!(inactive)
                ?? $"label {SkepLabels.Route.Name} was stored by an earlier release and has no effect: update the service to apply it");
        }
        var traefik = TraefikLabels.Of(spec, settings.ExposesByDefault);
        var middlewares = new TraefikMiddlewares(traefik, shared, name => NamedMiddlewares.Find(settings, name));
        routes.AddRange(TraefikRoutes.Of(traefik, settings.EntryPoints, middlewares, problems)
            .Select(static route => new DeclaredRoute(route, IsFromTraefik: true)));
        if (problems.Contains(TraefikRoutes.TooLarge))
        {
            // One of the missing routes may have been the login for a path of these.
            routes.ForEach(static declared => declared.Route.Problem = TraefikRoutes.TooLarge);
        }
        RouteOptions.Apply(routes.ConvertAll(static declared => declared.Route), spec, labels, settings);

        var names = new HashSet<string>();
        foreach (HttpRoute route in routes.Select(static declared => declared.Route))
        {
            string name = route.Name;
            for (int number = 2; !names.Add(route.Name); number++)
            {
                route.Name = $"{name}#{number}";
            }
        }
        return new ServiceRoutes(routes.ConvertAll(WithoutPlaceholder), problems);
    }

    private static DeclaredRoute WithoutPlaceholder(DeclaredRoute declared)
    {
        if (declared.Route is not { Port: ImagePort.Placeholder } route)
        {
            return declared;
        }
        bool isValid = route.Problem.Length == 0;
        (route.Port, route.Problem) = (0, isValid ? ImagePort.Unknown : route.Problem);
        return declared with { NeedsImagePort = isValid };
    }

    // Traefik's default priority is the length of the rule. This route ranks just below the shortest rule for its host and path, so that
    // longer paths come first, and a Traefik router for the same path, which may have a login, is not bypassed.
    private static HttpRoute RouteOf(RouteEntry entry) => new()
    {
        Name = entry.Site,
        Host = entry.Host,
        Path = entry.Path,
        PathMatch = HttpRoute.Types.PathMatch.Segments,
        Priority = $"Host(`{entry.Host}`){(entry.Path == "/" ? "" : $"&&PathPrefix(`{entry.Path}`)")}".Length - 1,
        Port = entry.Port,
        Http = true,
        Https = true,
        PrefersHttps = true,
    };
}
