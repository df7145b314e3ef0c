using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>One alternative of a rule: a host, or any if it is empty, and a path or a prefix of paths.</summary>
internal readonly record struct RuleMatch(string Host, string Path, bool IsExact)
{
    public static RuleMatch Everything { get; } = new("", "/", IsExact: false);

    public HttpRoute.Types.PathMatch PathMatch => IsExact ? HttpRoute.Types.PathMatch.Exact : HttpRoute.Types.PathMatch.Prefix;

    public bool HasHost(string host) => Host == "" || HostNames.Covers(Host, host);

    /// <summary>The requests that match both; null if there are none.</summary>
    public RuleMatch? And(RuleMatch other) =>
        (HasHost(other.Host) ? other.Host : other.HasHost(Host) ? Host : null) is not { } host ? null
        : HasPathsOf(other) ? other with { Host = host }
        : other.HasPathsOf(this) ? this with { Host = host }
        : null;

    private bool HasPathsOf(RuleMatch other) =>
        IsExact ? other.IsExact && other.Path == Path : other.Path.StartsWith(Path, StringComparison.Ordinal);
}
