using Skep.Specs.Notations;

namespace Skep.Specs.Routes;

/// <summary>The rule of a Traefik router, as a list of alternatives.</summary>
/// <param name="Matches">The alternatives. With a problem, they cover at least the requests that the rule matches.</param>
/// <param name="Problem">What is not understood.</param>
internal sealed record TraefikRule(IReadOnlyList<RuleMatch> Matches, string? Problem)
{
    public const int MaxLength = 8192;
    public const int MaxMatches = 128;
    public const int MaxDepth = 16;

    public static TraefikRule Parse(string text)
    {
        try
        {
            return text.Length <= MaxLength
                ? new Parser(text).Parse()
                : throw new TraefikLabelException($"expected a rule of at most {MaxLength} characters");
        }
        catch (TraefikLabelException e)
        {
            return new TraefikRule(HostsIn(text), e.Message);
        }
    }

    // The hosts that a rule which cannot be parsed was probably meant for: the names in the parentheses after each "Host".
    private static List<RuleMatch> HostsIn(string text)
    {
        string[] pieces = text.Split('(');
        List<RuleMatch> hosts = [.. pieces.Zip(pieces.Skip(1))
            .Where(static call => call.First.TrimEnd().EndsWith("host", StringComparison.OrdinalIgnoreCase))
            .SelectMany(static call => call.Second.Split(')')[0].Split(['`', '"', '\'', ',', ' ', '\\']))
            .Select(HostNames.Normalize).OfType<string>().Distinct().Take(MaxMatches + 1)
            .Select(static host => RuleMatch.Everything with { Host = host })];
        return hosts.Count == 0 ? [RuleMatch.Everything] : hosts;
    }

    // A condition that is not understood counts as true, so that the result covers the rule.
    private sealed class Parser(string text)
    {
        private int _position;
        private string? _problem;

        public TraefikRule Parse()
        {
            List<RuleMatch> matches = Alternatives(depth: 0);
            SkipSpaces();
            return _position < text.Length
                ? throw Expected("&& or ||")
                : new TraefikRule(matches, _problem ?? (matches.Count == 0 ? "no request can match all of its conditions" : null));
        }

        private static List<RuleMatch> Bounded(IEnumerable<RuleMatch> matches) =>
            matches.Distinct().Take(MaxMatches + 1).ToList() is { Count: <= MaxMatches } list
                ? list
                : throw new TraefikLabelException($"expected at most {MaxMatches} combinations of a host and a path");

        // Traefik 2 writes a pattern as {NAME:PATTERN}.
        private static bool MatchesAnyHost(string pattern) =>
            (pattern is ['{', .., '}'] ? pattern[(pattern.IndexOf(':') + 1)..^1] : pattern).TrimStart('^').TrimEnd('$') is ".+" or ".*";

        private List<RuleMatch> Alternatives(int depth)
        {
            List<RuleMatch> matches = Conjunction(depth);
            while (Accept("||"))
            {
                matches = Bounded(matches.Concat(Conjunction(depth)));
            }
            return matches;
        }

        private List<RuleMatch> Conjunction(int depth)
        {
            List<RuleMatch> matches = Condition(depth);
            while (Accept("&&"))
            {
                List<RuleMatch> others = Condition(depth);
                matches = Bounded(matches.SelectMany(match => others.Select(match.And)).OfType<RuleMatch>());
            }
            return matches;
        }

        private List<RuleMatch> Condition(int depth)
        {
            if (depth > MaxDepth)
            {
                throw new TraefikLabelException($"expected at most {MaxDepth} levels of parentheses");
            }
            if (Accept("!"))
            {
                _problem ??= "negation is not supported; give the excluded paths a router of their own";
                Condition(depth + 1);
                return [RuleMatch.Everything];
            }
            if (Accept("("))
            {
                List<RuleMatch> inner = Alternatives(depth + 1);
                return Accept(")") ? inner : throw Expected("a closing parenthesis");
            }
            int start = _position;
            while (_position < text.Length && char.IsAsciiLetter(text[_position]))
            {
                _position++;
            }
            string matcher = text[start.._position];
            if (matcher == "" || !Accept("("))
            {
                throw Expected("a matcher such as Host(`shop.example.com`)");
            }
            List<string> arguments = [Argument()];
            while (Accept(","))
            {
                arguments.Add(Argument());
            }
            return Accept(")")
                ? Bounded(arguments.Select(argument => Match(matcher, argument)).OfType<RuleMatch>())
                : throw Expected("a closing parenthesis");
        }

        private RuleMatch? Match(string matcher, string argument)
        {
            switch (matcher.ToLowerInvariant())
            {
                case "host" or "hostheader" when HostNames.Normalize(argument) is { } host:
                    return RuleMatch.Everything with { Host = host };
                case "host" or "hostheader":
                    _problem ??= $"the host is {TraefikOption.Quote(argument)}: {SiteSyntax.HostFault(argument)}";
                    return null;
                case "path" or "pathprefix" when SiteSyntax.PathFault(argument) is { } fault:
                    _problem ??= $"the path is {TraefikOption.Quote(argument)}: {fault}";
                    return RuleMatch.Everything;
                case ("path" or "pathprefix") and var kind:
                    return new RuleMatch("", argument, IsExact: kind == "path");
                case "hostregexp" when MatchesAnyHost(argument):
                    return RuleMatch.Everything;
                default:
                    _problem ??= $"the matcher {TraefikOption.Printable(matcher)} is not supported; use Host, PathPrefix and Path";
                    return RuleMatch.Everything;
            }
        }

        private string Argument()
        {
            SkipSpaces();
            int end = _position < text.Length && text[_position] is '`' or '"' ? text.IndexOf(text[_position], _position + 1) : -1;
            if (end < 0)
            {
                throw Expected("a value in backticks");
            }
            string value = text[(_position + 1)..end];
            _position = end + 1;
            return value;
        }

        private bool Accept(string token)
        {
            SkipSpaces();
            bool isNext = text.AsSpan(_position).StartsWith(token, StringComparison.Ordinal);
            _position += isNext ? token.Length : 0;
            return isNext;
        }

        private void SkipSpaces() => _position = text.Length - text.AsSpan(_position).TrimStart().Length;

        private TraefikLabelException Expected(string what) => new($"expected {what} at character {_position + 1}");
    }
}
