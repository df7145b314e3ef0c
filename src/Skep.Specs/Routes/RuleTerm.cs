using Skep.V1;
using Kind = Skep.V1.RouteCondition.Types.Kind;

namespace Skep.Specs.Routes;

/// <summary>A part of a Traefik rule.</summary>
/// <param name="Matches">Hosts and paths that cover at least the requests that it matches.</param>
/// <param name="Condition">All that it says.</param>
/// <param name="IsPlain">Whether <paramref name="Matches"/> say the same.</param>
internal sealed record RuleTerm(List<RuleMatch> Matches, RouteCondition Condition, bool IsPlain)
{
    public static RuleTerm Always => new([RuleMatch.Everything], new() { Kind = Kind.All }, IsPlain: true);

    /// <summary>A term that says nothing about the host and path.</summary>
    public static RuleTerm Of(Kind kind, string value, string name = "") =>
        new([RuleMatch.Everything], new() { Kind = kind, Name = name, Value = value }, IsPlain: false);

    public RuleTerm Or(RuleTerm other) => Join(Kind.Any, other, Matches.Concat(other.Matches));

    public RuleTerm And(RuleTerm other) =>
        Join(Kind.All, other, Matches.SelectMany(match => other.Matches.Select(match.And)).OfType<RuleMatch>());

    public RuleTerm Negated() => new([RuleMatch.Everything], new() { Kind = Kind.Not, Parts = { Condition } }, IsPlain: false);

    // A chain of one operator stays flat, so that the depth of a condition is that of the parentheses.
    private RuleTerm Join(Kind kind, RuleTerm other, IEnumerable<RuleMatch> matches)
    {
        List<RuleMatch> distinct = [.. matches.Distinct().Take(TraefikRule.MaxMatches + 1)];
        if (distinct.Count > TraefikRule.MaxMatches)
        {
            throw new TraefikLabelException($"expected at most {TraefikRule.MaxMatches} combinations of a host and a path");
        }
        IEnumerable<RouteCondition> earlier = Condition.Kind == kind ? Condition.Parts : [Condition];
        return new(distinct, new() { Kind = kind, Parts = { earlier, other.Condition } }, IsPlain && other.IsPlain);
    }
}
