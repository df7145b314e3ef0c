using Skep.Router.Balancing;
using Skep.Router.Matching;
using Skep.Router.Middlewares;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using Skep.V1;
using Reach = Skep.V1.HttpMiddleware.Types.ForwardAuth.Types.Reach;

namespace Skep.Router;

/// <summary>Turns entries of the endpoint table into routes and tasks. Only its properties may be read concurrently.</summary>
internal sealed class RoutingTable(TaskTable tasks, OutsideServers outside, TimeProvider time, RouterMetrics metrics, RouterLog log)
{
    private readonly Dictionary<string, (RoutesEntry Entry, Route[] Routes)> _byKey = [];
    private readonly PasswordChecks _passwordChecks = new(time);
    private int _requiringHttps;

    public HostIndex Hosts { get; } = new();

    public TaskTable Tasks => tasks;

    public bool IsEmpty => _byKey.Count == 0;

    /// <summary>Whether any route does. Otherwise a request need not be matched twice.</summary>
    public bool RequiresHttps => _requiringHttps > 0;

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
        Count(added, +1);
        Hosts.Change(added, removed);
        Count(removed, -1);
        foreach (string serviceId in replaced.SelectMany(static old => ServicesOf(old.Entry)))
        {
            tasks.Release(serviceId);
        }
    }

    public IEnumerable<LoggedRequest> RequestsOf(ICollection<string> serviceIds) => _byKey.Values
        .Where(service => serviceIds.Contains(service.Entry.ServiceId)).SelectMany(static service => service.Routes)
        .SelectMany(static route => route.Counters.Recent.ToList());

    public IEnumerable<RouterReport.Types.Traffic> TakeTraffic() =>
        AllRoutes().Select(static route => route.Counters.Take()).OfType<RouterReport.Types.Traffic>();

    public IEnumerable<string> Problems() => AllRoutes().Select(static route => route.OwnProblem).OfType<string>();

    public IEnumerable<RouterReport.Types.FailingRoute> FailingRoutes() =>
        from service in _byKey.Values
        from route in service.Routes
        from problem in (route.Middlewares ?? []).OfType<ForwardAuth>().Select(static auth => auth.Failure).OfType<string>().Take(1)
        select new RouterReport.Types.FailingRoute { ServiceId = service.Entry.ServiceId, Route = route.Spec.Name, Problem = problem };

    private IEnumerable<Route> AllRoutes() => _byKey.Values.SelectMany(static service => service.Routes);

    // The service itself, and those that its routes ask.
    private static IEnumerable<string> ServicesOf(RoutesEntry entry) => entry.Routes.Concat(entry.ConditionalRoutes)
        .SelectMany(static route => route.Middlewares).Where(static step => step.ForwardAuth?.Reach == Reach.Service)
        .Select(static step => step.ForwardAuth.ServiceId).Append(entry.ServiceId).Distinct();

    private void Count(IEnumerable<Route> routes, int change)
    {
        foreach (Route route in routes)
        {
            _requiringHttps += route.Spec.RequiresHttps ? change : 0;
            route.Pools.ToList().ForEach(pool => pool.Routes += change);
        }
    }

    private Route[] Build(RoutesEntry entry, Route[] previous)
    {
        var parts = new Parts(ServicesOf(entry).ToDictionary(static id => id, tasks.Acquire), []);
        ILookup<string, Route> previousByName = previous.ToLookup(static route => route.Spec.Name);
        return [.. entry.Routes.Concat(entry.ConditionalRoutes)
            .Select(spec => Build(entry, spec, parts, previousByName[spec.Name].FirstOrDefault()))];
    }

    private Route Build(RoutesEntry entry, HttpRoute spec, Parts parts, Route? previous)
    {
        RouteCounters counters = previous?.Counters ?? new RouteCounters(entry.ServiceId, entry.ServiceName, spec.Name, metrics);
        IMiddleware[]? middlewares = null;
        Condition? condition = null;
        string? problem = null;
        try
        {
            condition = spec.Condition is null ? null : parts.ConditionOf(spec.Condition);
            if (spec.Problem.Length == 0)
            {
                Validate(spec);

                // Unchanged middlewares keep their caches of passwords, and their buckets.
                middlewares = previous?.Middlewares is { } kept && previous.Spec.Middlewares.Equals(spec.Middlewares)
                    ? kept
                    : [.. spec.Middlewares.Where(static step => !step.NeedsCondition).Select(step => Build(step, parts))];
            }
        }
        catch (FormatException e)
        {
            problem = $"route {spec.Name} of service {entry.ServiceName} is not served: {e.Message}";
            log.Problem(problem);
        }
        BackendPool backends = parts.Services[entry.ServiceId].OnPort(new((int)spec.Port, spec.Protocol == HttpRoute.Types.Protocol.Tls));
        return new Route(entry.ServiceId, spec, middlewares, backends, counters) { OwnProblem = problem, Condition = condition };
    }

    private static void Validate(HttpRoute spec)
    {
        if (!Enum.IsDefined(spec.PathMatch) || !Enum.IsDefined(spec.Protocol))
        {
            throw new FormatException("this router does not know its kind of path or protocol; upgrade swarmd on this node");
        }

        if (spec.Sticky is { } sticky)
        {
            _ = HeaderText.ConfiguredName(sticky.Name) + HeaderText.ConfiguredValue(sticky.Attributes);
        }

        // A route that only redirects has no port.
        if (spec.Port > ushort.MaxValue || spec is { Port: 0, Middlewares.Count: 0 })
        {
            throw new FormatException($"its port is {spec.Port}; expected 1 to 65535");
        }
    }

    private IMiddleware Build(HttpMiddleware spec, Parts parts) => spec.KindCase switch
    {
        HttpMiddleware.KindOneofCase.BasicAuth => new BasicAuth(spec.BasicAuth, _passwordChecks, metrics),
        HttpMiddleware.KindOneofCase.Headers => new CustomHeaders(spec.Headers),
        HttpMiddleware.KindOneofCase.RedirectScheme => new RedirectScheme(spec.RedirectScheme),
        HttpMiddleware.KindOneofCase.RedirectRegex => new RedirectRegex(spec.RedirectRegex),
        HttpMiddleware.KindOneofCase.StripPrefix => new StripPrefix(spec.StripPrefix),
        HttpMiddleware.KindOneofCase.ReplacePath => new ReplacePath(spec.ReplacePath),
        HttpMiddleware.KindOneofCase.AllowList => new AllowList(spec.AllowList, metrics),
        HttpMiddleware.KindOneofCase.RateLimit => new RateLimit(spec.RateLimit, time, metrics),
        HttpMiddleware.KindOneofCase.Cors => new Cors(spec.Cors),
        HttpMiddleware.KindOneofCase.ForwardAuth => new ForwardAuth(spec.ForwardAuth, ServerOf(spec.ForwardAuth, parts), time, log),
        _ => throw new FormatException("this router does not know one of its middlewares; upgrade swarmd on this node"),
    };

    private AuthServer ServerOf(HttpMiddleware.Types.ForwardAuth spec, Parts parts)
    {
        var address = new Uri(spec.Address, UriKind.Absolute);
        return spec.Reach switch
        {
            Reach.Service => new(address, parts.Services[spec.ServiceId].OnPort(new(address.Port, address.Scheme == "https")), null, time),
            Reach.Outside or Reach.Anywhere => new(address, null, outside.Pool(spec.Reach == Reach.Outside, !spec.SkipsVerification), time),
            _ => throw new FormatException("the managers have not decided where its authentication server is"),
        };
    }

    // What the routes of one service share. A rule with several hosts gives a route for each, and is compiled once.
    private sealed record Parts(Dictionary<string, ServiceTasks> Services, Dictionary<RouteCondition, Condition> Conditions)
    {
        public Condition ConditionOf(RouteCondition spec) =>
            Conditions.GetValueOrDefault(spec) ?? (Conditions[spec] = Matching.Conditions.Compile(spec));
    }
}
