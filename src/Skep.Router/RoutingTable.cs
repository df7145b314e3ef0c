using Skep.Router.Balancing;
using Skep.Router.Matching;
using Skep.Router.Middlewares;
using Skep.Router.Monitoring;
using Skep.V1;

namespace Skep.Router;

/// <summary>Turns entries of the endpoint table into routes and tasks. Only <see cref="Hosts"/> may be read concurrently.</summary>
internal sealed class RoutingTable(TaskTable tasks, TimeProvider time, RouterMetrics metrics, RouterLog log)
{
    private readonly Dictionary<string, (RoutesEntry Entry, Route[] Routes)> _byKey = [];
    private readonly PasswordChecks _passwordChecks = new(time);

    public HostIndex Hosts { get; } = new();

    public TaskTable Tasks => tasks;

    public void Apply(IReadOnlyCollection<EndpointEntry> put, IReadOnlyCollection<string> removedKeys)
    {
        List<(RoutesEntry Entry, Route[] Routes)> replaced = [];
        List<Route> added = [];
        foreach (string key in removedKeys)
        {
            tasks.Remove(key);
            if (_byKey.Remove(key, out (RoutesEntry, Route[]) old))
            {
                replaced.Add(old);
            }
        }
        foreach (EndpointEntry entry in put)
        {
            if (entry.RouteTask is { } task)
            {
                tasks.Put(entry.Key, task);
            }
            else if (entry.Routes is { } routes)
            {
                bool isKnown = _byKey.TryGetValue(entry.Key, out (RoutesEntry Entry, Route[] Routes) old);
                if (isKnown && old.Entry.Equals(routes))
                {
                    continue;
                }
                if (isKnown)
                {
                    replaced.Add(old);
                }
                Route[] built = Build(routes, isKnown ? old.Routes : []);
                _byKey[entry.Key] = (routes, built);
                added.AddRange(built);
            }
        }

        HashSet<Route> removed = [.. replaced.SelectMany(static old => old.Routes)];
        added.ForEach(static route => route.Backends.Routes++);
        Hosts.Change(added, removed);
        foreach (Route route in removed)
        {
            route.Backends.Routes--;
        }
        replaced.ForEach(old => tasks.Release(old.Entry.ServiceId));
    }

    public IEnumerable<RouterReport.Types.Traffic> TakeTraffic() =>
        AllRoutes().Select(static route => route.Counters.Take()).OfType<RouterReport.Types.Traffic>();

    public IEnumerable<string> Problems() => AllRoutes().Select(static route => route.OwnProblem).OfType<string>();

    private IEnumerable<Route> AllRoutes() => _byKey.Values.SelectMany(static service => service.Routes);

    private Route[] Build(RoutesEntry entry, Route[] previous)
    {
        ServiceTasks service = tasks.Acquire(entry.ServiceId);
        ILookup<string, Route> previousByName = previous.ToLookup(static route => route.Spec.Name);
        return [.. entry.Routes.Select(spec => Build(entry, spec, service, previousByName[spec.Name].FirstOrDefault()))];
    }

    private Route Build(RoutesEntry entry, HttpRoute spec, ServiceTasks service, Route? previous)
    {
        RouteCounters counters = previous?.Counters ?? new RouteCounters(entry.ServiceId, entry.ServiceName, spec.Name, metrics);
        IMiddleware[]? middlewares = null;
        string? problem = null;
        try
        {
            if (spec.Problem.Length == 0)
            {
                Validate(spec);

                // Unchanged middlewares keep their caches of passwords.
                middlewares = previous?.Middlewares is { } kept && previous.Spec.Middlewares.Equals(spec.Middlewares)
                    ? kept
                    : [.. spec.Middlewares.Select(Build)];
            }
        }
        catch (FormatException e)
        {
            problem = $"route {spec.Name} of service {entry.ServiceName} is not served: {e.Message}";
            log.Problem(problem);
        }
        return new Route(entry.ServiceId, spec, middlewares, service.OnPort((int)spec.Port), counters) { OwnProblem = problem };
    }

    private static void Validate(HttpRoute spec)
    {
        if (!Enum.IsDefined(spec.PathMatch) || !Enum.IsDefined(spec.Protocol))
        {
            throw new FormatException("this router does not know its kind of path or protocol; upgrade swarmd on this node");
        }

        // A route that only redirects has no port.
        if (spec.Port > ushort.MaxValue || spec is { Port: 0, Middlewares.Count: 0 })
        {
            throw new FormatException($"its port is {spec.Port}; expected 1 to 65535");
        }
    }

    private IMiddleware Build(HttpMiddleware spec) => spec.KindCase switch
    {
        HttpMiddleware.KindOneofCase.BasicAuth => new BasicAuth(spec.BasicAuth, _passwordChecks, metrics),
        HttpMiddleware.KindOneofCase.Headers => new CustomHeaders(spec.Headers),
        HttpMiddleware.KindOneofCase.RedirectScheme => new RedirectScheme(spec.RedirectScheme),
        HttpMiddleware.KindOneofCase.RedirectRegex => new RedirectRegex(spec.RedirectRegex),
        HttpMiddleware.KindOneofCase.StripPrefix => new StripPrefix(spec.StripPrefix),
        _ => throw new FormatException("this router does not know one of its middlewares; upgrade swarmd on this node"),
    };
}
