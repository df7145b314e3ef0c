using Skep.Router.Requests;

namespace Skep.Router.Matching;

/// <summary>The routes by host. It has one writer, and readers take no lock.</summary>
internal sealed class HostIndex
{
    private readonly HostMap<Route[]> _routes = new();

    public HostRoutes Find(Exchange exchange)
    {
        ReadOnlySpan<char> host = exchange.Host.Name;
        Route[]? exact = host.IsEmpty ? null : _routes.Exact(host);
        Route[]? wildcard = _routes.Wildcard(host);
        return exact is null && wildcard is null ? WithoutHost(exchange) : new HostRoutes(exchange, exact ?? [], wildcard ?? []);
    }

    public HostRoutes WithoutHost(Exchange exchange) => new(exchange, _routes.Exact("") ?? [], []);

    /// <summary>Replaces the routes of each host in one step, so that no request sees a wide route without its protected parts.</summary>
    public void Change(List<Route> added, HashSet<Route> removed)
    {
        ILookup<string, Route> addedByHost = added.ToLookup(static route => route.Spec.Host);
        IEnumerable<string> hosts = added.Concat(removed).Select(static route => route.Spec.Host).Distinct();

        // Specific hosts appear before wide ones and disappear after them, so that their requests never fall through in between.
        List<string> emptied = [];
        foreach (string host in hosts.OrderBy(static host => host.Length == 0 ? 2 : host[0] == '*' ? 1 : 0))
        {
            Route[] routes = [.. (_routes.Of(host) ?? []).Concat(addedByHost[host]).Where(route => !removed.Contains(route))];
            if (routes.Length == 0)
            {
                emptied.Add(host);
                continue;
            }
            Array.Sort(routes, Route.Compare);
            _routes.Set(host, routes);
        }
        emptied.Reverse();
        emptied.ForEach(_routes.Remove);
    }
}
