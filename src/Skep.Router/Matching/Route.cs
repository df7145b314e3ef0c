using Skep.Router.Balancing;
using Skep.Router.Middlewares;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using Skep.V1;
using static Skep.V1.HttpRoute.Types;

namespace Skep.Router.Matching;

/// <param name="middlewares">null if the route is not served.</param>
internal sealed class Route(string serviceId, HttpRoute spec, IMiddleware[]? middlewares, BackendPool backends, RouteCounters counters)
{
    private readonly string _serviceId = serviceId;
    private readonly string _path = RequestTarget.Normalize(RequestTarget.DecodeConfigured(spec.Path.Length == 0 ? "/" : spec.Path));
    private readonly bool _readsPaths = middlewares?.Any(static middleware => middleware is ForwardAuth or ReplacePath) == true;

    public HttpRoute Spec => spec;

    public IMiddleware[]? Middlewares => middlewares;

    public BackendPool Backends => backends;

    public RouteCounters Counters => counters;

    /// <summary>Why this router cannot serve a route in which the managers saw no problem.</summary>
    public string? OwnProblem { get; init; }

    /// <summary>Whether it keeps some requests from its tasks, so that no other route may let them through.</summary>
    public bool IsProtected { get; } = middlewares is null
        || middlewares.Any(static middleware => middleware is BasicAuth or ForwardAuth or AllowList or RateLimit);

    /// <summary>Null if it has none, or one that this router cannot evaluate. The route is then not served.</summary>
    public Condition? Condition { get; init; }

    /// <summary>Whether its rule has a negation, which may be all that keeps requests from a path.</summary>
    public bool Excludes { get; } = Conditions.Excludes(spec.Condition);

    /// <summary>Whether it treats all paths alike. An authentication server may exempt some, and a new path may confine them.</summary>
    public bool CoversAllPaths => _path == "/" && spec.PathMatch != PathMatch.Exact && Condition is null && !_readsPaths;

    /// <summary>Its own tasks, and those of the servers that its middlewares ask.</summary>
    public IEnumerable<BackendPool> Pools =>
        (middlewares ?? []).OfType<ForwardAuth>().Select(static auth => auth.Server.Tasks).OfType<BackendPool>().Append(backends);

    public TimeSpan ResponseTimeout { get; } = spec.ResponseTimeout?.ToTimeSpan() ?? RouterLimits.ResponseTimeout;

    /// <summary>Orders the routes of one host, the winner first. Ties are broken in the same way on every router.</summary>
    public static int Compare(Route a, Route b)
    {
        int order = (b.Spec.Priority, b._path.Length, b.Narrowness, b.IsProtected)
            .CompareTo((a.Spec.Priority, a._path.Length, a.Narrowness, a.IsProtected));
        order = order != 0 ? order : string.CompareOrdinal(a._serviceId, b._serviceId);
        return order != 0 ? order : string.CompareOrdinal(a.Spec.Name, b.Spec.Name);
    }

    /// <param name="path">In the form of <see cref="RequestTarget.Decode"/>.</param>
    /// <param name="isLenient">Whether to ignore capitalization and a trailing slash, as many web frameworks do.</param>
    public bool Matches(Exchange exchange, string path, bool isTls, bool isLenient)
    {
        if (!(isTls ? spec.Https : spec.Http)
            || !path.StartsWith(_path, isLenient ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal))
        {
            return false;
        }
        ReadOnlySpan<char> rest = path.AsSpan(_path.Length);
        bool hasPath = spec.PathMatch switch
        {
            PathMatch.Segments => rest.IsEmpty || rest[0] == '/' || _path[^1] == '/',
            PathMatch.Exact => rest.IsEmpty || (isLenient && rest is "/"),
            _ => true,
        };
        return hasPath && Condition?.Invoke(exchange, path, isLenient) != false;
    }

    private int Narrowness => spec.PathMatch switch { PathMatch.Exact => 2, PathMatch.Segments => 1, _ => 0 };
}
