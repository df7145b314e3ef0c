using Skep.Router.Requests;

namespace Skep.Router.Matching;

/// <summary>The routes that can serve the host of a request: its own, then those of a wildcard, each in the order of precedence.</summary>
internal readonly struct HostRoutes(Exchange exchange, Route[] own, Route[] wildcard)
{
    /// <param name="path">Normalized, in the client's encoding.</param>
    public Route? Match(string path, bool isTls) => First(RequestTarget.Decode(path), isTls, isLenient: false);

    /// <summary>Whether a task could take the path for one outside its route, or for one of another route that is protected.</summary>
    public bool IsAmbiguous(string path, bool isTls, Route matched)
    {
        if (!HasPaths(own) && !HasPaths(wildcard))
        {
            return false;
        }
        if (PathReadings.IsPlain(path))
        {
            return Bypasses(path, isTls, matched);
        }
        foreach (string reading in PathReadings.Of(path))
        {
            if (PathReadings.HasDotSegment(reading) || Bypasses(reading, isTls, matched))
            {
                return true;
            }
        }
        return false;
    }

    private static bool HasPaths(Route[] routes) => Array.Exists(routes, static route => !route.CoversAllPaths);

    private bool Bypasses(string reading, bool isTls, Route matched) =>
        (First(reading, isTls, isLenient: false) is { IsProtected: true } strict && strict != matched)
        || (First(reading, isTls, isLenient: true) is { IsProtected: true } lenient && lenient != matched)
        || (matched.Excludes && !matched.Matches(exchange, reading, isTls: !matched.Spec.Http, isLenient: true));

    private Route? First(string decoded, bool isTls, bool isLenient)
    {
        foreach (Route route in own)
        {
            if (route.Matches(exchange, decoded, isTls, isLenient))
            {
                return route;
            }
        }
        foreach (Route route in wildcard)
        {
            if (route.Matches(exchange, decoded, isTls, isLenient))
            {
                return route;
            }
        }
        return null;
    }
}
