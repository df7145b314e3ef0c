using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>The rule of a Traefik router, as a list of alternatives.</summary>
/// <param name="Matches">The alternatives. With a problem, they cover at least the requests that the rule matches.</param>
/// <param name="Problem">What is not understood.</param>
internal sealed record TraefikRule(IReadOnlyList<RuleMatch> Matches, string? Problem)
{
    public const int MaxLength = 8192;
    public const int MaxMatches = 128;
    public const int MaxDepth = 16;

    /// <summary>What a request must match besides one of the alternatives; null if nothing.</summary>
    public RouteCondition? Condition { get; private init; }

    public static TraefikRule Parse(string text, RoutePatterns patterns)
    {
        try
        {
            return text.Length <= MaxLength
                ? new Parser(text, new(patterns)).Parse()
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

    private sealed class Parser(string text, RuleMatchers matchers)
    {
        private int _position;

        public TraefikRule Parse()
        {
            RuleTerm rule = Alternatives(depth: 0);
            SkipSpaces();
            if (_position < text.Length)
            {
                throw Expected("&& or ||");
            }
            string? problem = matchers.Problem ?? (rule.Matches.Count == 0 ? "no request can match all of its conditions" : null);
            return new TraefikRule(rule.Matches, problem) { Condition = problem is null && !rule.IsPlain ? rule.Condition : null };
        }

        private RuleTerm Alternatives(int depth)
        {
            RuleTerm term = Conjunction(depth);
            while (Accept("||"))
            {
                term = term.Or(Conjunction(depth));
            }
            return term;
        }

        private RuleTerm Conjunction(int depth)
        {
            RuleTerm term = Operand(depth);
            while (Accept("&&"))
            {
                term = term.And(Operand(depth));
            }
            return term;
        }

        private RuleTerm Operand(int depth)
        {
            if (depth > MaxDepth)
            {
                throw new TraefikLabelException($"expected at most {MaxDepth} levels of parentheses");
            }
            if (Accept("!"))
            {
                return Operand(depth + 1).Negated();
            }
            if (Accept("("))
            {
                RuleTerm inner = Alternatives(depth + 1);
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
            return Accept(")") ? matchers.Of(matcher, arguments) : throw Expected("a closing parenthesis");
        }

        private string Argument()
        {
            SkipSpaces();
            int end = _position < text.Length && text[_position] is '`' or '"' ? text.IndexOf(text[_position], _position + 1) : -1;
            if (end < 0)
            {
                throw Expected("a value in backticks");
            }

            // Between double quotes, Go reads a backslash as an escape.
            string value = text[(_position + 1)..end];
            value = text[end] == '"' ? value.Replace(@"\\", @"\") : value;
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
