using Skep.Specs.Notations;
using Kind = Skep.V1.RouteCondition.Types.Kind;

namespace Skep.Specs.Routes;

/// <summary>
/// The matchers of Traefik 2 and 3 in one rule. One that is not understood counts as true, so that the result covers the rule.
/// </summary>
internal sealed class RuleMatchers(RoutePatterns patterns)
{
    private int _patternCount;

    /// <summary>The first that was not understood.</summary>
    public string? Problem { get; private set; }

    public RuleTerm Of(string matcher, List<string> arguments)
    {
        RuleTerm Any(Func<string, RuleTerm> of) => arguments.Select(of).Aggregate(static (a, b) => a.Or(b));
        return (matcher.ToLowerInvariant(), arguments) switch
        {
            ("host" or "hostheader", _) => Any(Host),
            ("hostregexp", _) => Any(pattern => HostPattern(pattern, isTemplate: arguments.Count > 1 || RoutePatterns.IsTemplate(pattern))),
            ("path", _) => Any(path => Path(path, isExact: true)),
            ("pathprefix", _) => Any(path => Path(path, isExact: false)),
            ("pathregexp", _) => Any(pattern => Pattern(Kind.PathRegex, pattern)),
            ("method", _) => Any(static method => RuleTerm.Of(Kind.Method, method)),
            ("clientip", _) => Any(ClientIp),
            ("header" or "headers", [var name, var value]) => RuleTerm.Of(Kind.Header, value, name),
            ("headerregexp" or "headersregexp", [var name, var pattern]) => Pattern(Kind.HeaderRegex, pattern, name),
            ("query", [var name, var value]) when !name.Contains('=') => RuleTerm.Of(Kind.Query, value, name),
            ("query", _) when !arguments.Exists(RoutePatterns.IsTemplate) => arguments.Select(Query).Aggregate(static (a, b) => a.And(b)),
            ("queryregexp", [var name, var pattern]) => Pattern(Kind.QueryRegex, pattern, name),
            ("header" or "headers" or "headerregexp" or "headersregexp" or "query" or "queryregexp", _) =>
                Unknown($"the matcher {matcher} expects a name and a value"),
            _ => Unknown(
                $"the matcher {TraefikOption.Printable(matcher)} is not supported; use Host, Path, Method, Header, Query or ClientIP"),
        };
    }

    private static RuleTerm Query(string pair) =>
        pair.Split('=', 2) is [var name, var value] ? RuleTerm.Of(Kind.Query, value, name) : RuleTerm.Of(Kind.Query, "", pair);

    private RuleTerm Host(string text) => HostNames.Normalize(text) is { } host
        ? new([RuleMatch.Everything with { Host = host }], new() { Kind = Kind.Host, Value = host }, IsPlain: true)
        : Unknown($"the host is {TraefikOption.Quote(text)}: {SiteSyntax.HostFault(text)}") with { Matches = [] };

    private RuleTerm HostPattern(string text, bool isTemplate)
    {
        string pattern = isTemplate ? $"^{RoutePatterns.OfTemplate(text, "[^.]+")}$" : text;
        bool matchesAll = pattern.TrimStart('^').TrimEnd('$') is ".+" or ".*" or "(?:.+)" or "(?:.*)" or "(?:^.+$)" or "(?:^.*$)";
        return matchesAll ? RuleTerm.Always : Pattern(Kind.HostRegex, pattern);
    }

    private RuleTerm Path(string path, bool isExact)
    {
        if (path.StartsWith('/') && RoutePatterns.IsTemplate(path))
        {
            return Pattern(Kind.PathRegex, $"^{RoutePatterns.OfTemplate(path, "[^/]+")}{(isExact ? "$" : "")}");
        }
        return SiteSyntax.PathFault(path) is { } fault
            ? Unknown($"the path is {TraefikOption.Quote(path)}: {fault}")
            : new([new("", path, isExact)], new() { Kind = isExact ? Kind.Path : Kind.PathPrefix, Value = path }, IsPlain: true);
    }

    private RuleTerm ClientIp(string text) => TraefikOption.NetworkOf(text) is { } network
        ? RuleTerm.Of(Kind.ClientIp, network)
        : Unknown($"the client's address is {TraefikOption.Quote(text)}: {TraefikOption.ExpectedNetwork}");

    private RuleTerm Pattern(Kind kind, string pattern, string name = "")
    {
        _patternCount++;
        string? fault = _patternCount > RoutePatterns.MaxPatterns
            ? $"expected at most {RoutePatterns.MaxPatterns} regular expressions in one rule"
            : patterns.FaultOf(pattern);
        return fault is null ? RuleTerm.Of(kind, pattern, name) : Unknown($"the pattern is {TraefikOption.Quote(pattern)}: {fault}");
    }

    private RuleTerm Unknown(string problem)
    {
        Problem ??= problem;
        return RuleTerm.Always;
    }
}
