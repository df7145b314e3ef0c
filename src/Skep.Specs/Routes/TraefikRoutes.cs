using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>Expands the Traefik routers of one service to routes.</summary>
internal static class TraefikRoutes
{
    public const int MaxRoutes = 256;
    public const int MaxBytes = 512 * 1024;

    public static readonly string TooLarge =
        $"Traefik's labels give more than {MaxRoutes} routes or {MaxBytes / 1024} KiB, so none is served: use fewer hosts or middlewares";

    public static List<HttpRoute> Of(
        TraefikLabels labels, IReadOnlyCollection<string> entryPoints, TraefikMiddlewares middlewares, List<string> problems)
    {
        problems.AddRange(labels.Problems);
        List<TraefikRouter> routers = [.. labels.Routers.Values
            .Select(router => TraefikRouter.Read(router, labels, middlewares, entryPoints, problems)).OfType<TraefikRouter>()];
        string[] hosts = [.. HostsOf(routers).Where(static host => host != "").Distinct().Take(MaxRoutes + 1)];
        HashSet<string> secureHosts = [.. HostsOf(routers.Where(static router => router.Template.Https))];

        List<HttpRoute> routes = [];
        int bytes = 0;
        foreach (TraefikRouter router in routers)
        {
            int before = routes.Count;
            foreach (RuleMatch match in MatchesOf(router, hosts))
            {
                routes.Add(RouteOf(router, match, secureHosts));
                bytes += routes[^1].CalculateSize();
                if (routes.Count > MaxRoutes || bytes > MaxBytes)
                {
                    // Serving a part could leave out the router with the login.
                    problems.Add(TooLarge);
                    return [];
                }
            }
            if (routes.Count == before)
            {
                problems.Add(router.Template.Problem);
            }
        }
        return routes;
    }

    private static IEnumerable<string> HostsOf(IEnumerable<TraefikRouter> routers) =>
        routers.SelectMany(static router => router.Rule.Matches).Select(static match => match.Host);

    // Routers choose the host first, whereas Traefik ranks all rules by priority. So a rule for many hosts is repeated for each of them
    // that the service names. A rule that is not understood does not take the hosts that nobody names.
    private static IEnumerable<RuleMatch> MatchesOf(TraefikRouter router, string[] hosts) => router.Rule.Matches
        .SelectMany(match => hosts.Where(match.HasHost).Select(host => match with { Host = host }).Prepend(match))
        .Where(match => match.Host != "" || router.Rule.Problem is null).Distinct();

    private static HttpRoute RouteOf(TraefikRouter router, RuleMatch match, HashSet<string> secureHosts)
    {
        HttpRoute template = router.Template;

        // Without TLS in its labels, a router serves HTTPS if its entry point has TLS. Beside a router with TLS, it is the one for HTTP.
        bool onlyRedirectsToHttps = template.Port == 0 && template.Middlewares.Any(static step => step.RedirectScheme?.Scheme == "https");
        bool mayBeSecure = router.IsSchemeOpen && !onlyRedirectsToHttps && !secureHosts.Contains(match.Host);
        return new HttpRoute
        {
            Name = template.Name,
            Host = match.Host,
            Path = match.Path,
            PathMatch = match.PathMatch,
            Priority = template.Priority,
            Port = template.Port,
            Protocol = template.Protocol,
            Http = template.Http,
            Https = template.Https || mayBeSecure,
            ReplacesHost = template.ReplacesHost,
            Middlewares = { template.Middlewares },
            Problem = template.Problem,
            Condition = template.Condition,
            Sticky = template.Sticky,
        };
    }
}
