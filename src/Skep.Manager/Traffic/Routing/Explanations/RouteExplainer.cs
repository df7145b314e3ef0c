using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Routing.Claims;
using Skep.Specs;
using Skep.Specs.Routes;
using Skep.V1;

namespace Skep.Manager.Routing.Explanations;

/// <summary>Lists routes, and explains how the requests for a host are served. Pure.</summary>
/// <param name="scope">The services that the response may name. Others are treated as absent, unless they hold a claim.</param>
/// <param name="trafficOf">The traffic of a route, by its service's ID and its name.</param>
internal sealed class RouteExplainer(RouteFacts facts, LabelScope scope, Func<string, string, RouteTraffic> trafficOf)
{
    private const int MaxTasks = 100;
    private const int MaxProblems = 50;
    private const int MaxNearNames = 3;
    private const int MaxTypos = 3;

    /// <param name="serviceId">Empty for all services.</param>
    public ListRoutesResponse List(string serviceId) => new()
    {
        Routes = { RowsOf(facts.Services.Where(s => (serviceId.Length == 0 || s.Id == serviceId) && IsVisible(s)), static _ => true) },
        Routers = (uint)facts.Routers.Count(static r => r.Report is not null),
    };

    /// <summary>The visible services that serve a host, and those that have a route for it without its claim.</summary>
    public IEnumerable<Service> ServicesOf(string host) =>
        facts.Index.ServicesOf(host).Union(ServedAs(host) is { } served ? facts.Index.Rules.HoldersOf(served) : []).Where(IsVisible)
            .OrderBy(static s => s.Spec.Annotations.Name, StringComparer.Ordinal);

    /// <param name="host">Normalized; empty for the routes without a host.</param>
    public ExplainRouteResponse Explain(string host)
    {
        string? served = ServedAs(host);
        var response = new ExplainRouteResponse
        {
            Routes = { RowsOf(ServicesOf(host), route => route.Host == host || route.Host == served) },
            Routers = { facts.Routers.Select(RowOf) },
        };
        response.Tasks.Add(response.Routes.DistinctBy(static row => (row.ServiceId, row.Route.Port))
            .SelectMany(row => facts.TasksOf(facts.Index.Services[row.ServiceId], row.Route.Port))
            .OrderBy(static t => t.Problem.Length == 0).DistinctBy(static t => t.Id).Take(MaxTasks));
        string name = Claim.NameOf(host);
        IEnumerable<string> problems = response.Routes.Count == 0 ? WhyNoRoute(host) : ProblemsOf(response.Routes);
        response.Problems.Add(problems.Concat(RouterProblems()).Distinct().Take(MaxProblems));
        response.Healthy = response.Problems.Count == 0;

        RouteRow[] working = [.. response.Routes.Where(row => IsWorking(facts.Index.Services[row.ServiceId], row))];
        int tasks = working.DistinctBy(static row => row.ServiceId).Sum(static row => (int)row.ServingTasks);
        string routers = UserText.Count(facts.Routers.Count(static r => r.IsAllowed), "router");
        response.Summary = response.Routes.Count == 0 ? $"No route for {name}."
            : working.Length == 0 ? $"{name} is not served."
            : $"{name} is served by {UserText.Count(tasks, "task")} through {routers}{(response.Healthy ? "" : ", with problems")}.";
        return response;
    }

    private static ExplainRouteResponse.Types.Router RowOf(RouterFacts router) => new()
    {
        NodeId = router.Node.Id,
        Hostname = router.Name,
        HttpAddress = router.Report?.HttpAddress ?? "",
        HttpsAddress = router.Report?.HttpsAddress ?? "",
        Problem = router.Problem ?? "",
    };

    private static HttpRoute WithoutUsers(HttpRoute route)
    {
        HttpRoute shown = route.Clone();
        foreach (HttpMiddleware middleware in shown.Middlewares)
        {
            middleware.BasicAuth?.Users.Clear();
        }
        return shown;
    }

    // The characters in which two names differ, without their common start and end.
    private static int Difference(string one, string other)
    {
        int start = one.AsSpan().CommonPrefixLength(other);
        int end = one[start..].Reverse().Zip(other[start..].Reverse()).TakeWhile(static pair => pair.First == pair.Second).Count();
        return Math.Max(one.Length, other.Length) - start - end;
    }

    // Routers use the most specific host that is served.
    private string? ServedAs(string host) => ((string?[])[host, AddedRoutes.WildcardAbove(host), ""]).OfType<string>()
        .FirstOrDefault(name => facts.Index.Rules.HoldersOf(name).Any());

    private bool IsVisible(Service service) => scope.Allows(service.Spec.Annotations);

    private bool IsWorking(Service service, RouteRow row) =>
        facts.WhyNoRouter is null && !facts.AreAllRoutersDown && facts.WhyNotServed(service, row.Route, IsVisible) is null
        && (row.Route.Port == 0 || row.ServingTasks > 0);

    private IEnumerable<RouteRow> RowsOf(IEnumerable<Service> services, Func<HttpRoute, bool> isWanted) => services
        .SelectMany(s => facts.RoutesOf(s).Routes.Select(static r => r.Route).Where(isWanted), RowOf)
        .OrderBy(static row => row.Route.Host, StringComparer.Ordinal).ThenBy(static row => row.Route.Path, StringComparer.Ordinal);

    private RouteRow RowOf(Service service, HttpRoute route) => new()
    {
        ServiceId = service.Id,
        ServiceName = service.Spec.Annotations.Name,
        Stack = StackLabels.StackOf(service.Spec.Annotations) ?? "",
        Route = WithoutUsers(route),
        ServingTasks = (uint)facts.TasksOf(service, route.Port).Count(static t => t.Serving),
        Certificate = facts.CertificateOf(service, route),
        Traffic = trafficOf(service.Id, route.Name),
        IsHttpOnly = facts.IsHttpOnly,
        Problem = facts.WhyNotServed(service, route, IsVisible) ?? facts.WhyNoRouter ?? TaskProblem(service, route)
            ?? facts.ProblemOf(facts.CertificateOf(service, route)) ?? (facts.WhyRoutersAreOut is { } outage ? $"routes {outage}" : ""),
    };

    private string? TaskProblem(Service service, HttpRoute route)
    {
        if (route.Port == 0)
        {
            return null;
        }
        if (!facts.TasksOf(service, route.Port).Exists(static t => t.Serving))
        {
            return $"no task is running: see swarmctl service why {service.Spec.Annotations.Name}";
        }
        return facts.WhyNoRouter is null ? facts.WhyUnreachable(service, route.Port) ?? facts.ErrorsOf(service) : null;
    }

    private IEnumerable<string> ProblemsOf(IEnumerable<RouteRow> rows) => rows.SelectMany(row =>
    {
        Service service = facts.Index.Services[row.ServiceId];
        string?[] problems =
        [
            facts.WhyNotServed(service, row.Route, IsVisible) is { } why
                ? $"route {Claim.Of(row.Route)} of service {row.ServiceName} is not served: {why}"
                : TaskProblem(service, row.Route) is { } ofTasks ? $"service {row.ServiceName}: {ofTasks}" : null,
            facts.ProblemOf(row.Certificate),
        ];
        return problems.OfType<string>();
    });

    private IEnumerable<string> RouterProblems() => facts.Routers.Count == 0
        ? [facts.WhyNoRouter!]
        : facts.Routers.Where(static r => r.Problem is not null).Select(static r => $"router {r.Name}: {r.Problem}");

    private IEnumerable<string> WhyNoRoute(string host)
    {
        string name = Claim.NameOf(host);
        if (host.Length > 0 && host == facts.Index.Settings.ConsoleHost)
        {
            return [$"{name} is the console's host: routers do not serve it, and no service can claim it"];
        }
        Service[] visible = [.. facts.Services.Where(IsVisible)];
        string[] near =
        [
            .. visible.SelectMany(s => DeclaredRoutes.ClaimsOf(s, facts.Index.Settings)).Select(static claim => claim.Host).Distinct()
                .Where(other => other.Length > 0 && (Difference(host, other) <= MaxTypos || IsBelow(host, other) || IsBelow(other, host)))
                .OrderBy(other => Difference(host, other)).ThenBy(static other => other, StringComparer.Ordinal).Take(MaxNearNames),
        ];

        // Labels that mention the host, but yield no route: an unknown rule, or an entry point of another proxy.
        IEnumerable<string> ofLabels =
            from service in visible
            where host.Length > 0 && service.Spec.Annotations.Labels.Values.Any(v => v.Contains(host, StringComparison.OrdinalIgnoreCase))
            let declared = facts.Index.RoutesOf(service.Id)
            from problem in declared is { Routes: [], Problems: [] } ? ["its labels lack traefik.enable=true"] : declared.Problems
            select $"service {service.Spec.Annotations.Name}: {problem}";
        return ofLabels.Append(
            $"no service{(scope.AllowsAll ? "" : " that you can see")} has a route for {name}"
            + (near.Length > 0 ? $" (similar: {string.Join(", ", near)})" : "")
            + $": add one with swarmctl service update SERVICE --route-add {name}:PORT");

        static bool IsBelow(string one, string other) => one.EndsWith($".{other}", StringComparison.Ordinal);
    }
}
