using System.Globalization;

namespace Skep.Networking.Firewalls;

/// <summary>What a condition of a rule looks at.</summary>
internal enum Field
{
    /// <summary>Something that is not modelled, so the condition may or may not hold.</summary>
    Other,
    Source,
    Protocol,
    Port,
    InputLink,
    OutputLink,
    State,

    /// <summary>The connection's status: <c>dnat</c> or <c>none</c>.</summary>
    Status,

    /// <summary>Whether the connection has one of Skep's marks: <c>yes</c> or <c>no</c>.</summary>
    SkepMark,
}

internal enum Verdict
{
    /// <summary>The rule only counts or logs.</summary>
    None,
    Accept,
    Drop,
    Return,
    Jump,
    Goto,
}

/// <param name="Values">Words in lowercase, names of links that may end in <c>*</c>, or ports and ranges such as <c>80-90</c>.</param>
internal sealed record Condition(Field Field, bool IsNegated, params string[] Values)
{
    public static Condition Unknown { get; } = new(Field.Other, IsNegated: false);

    /// <summary>Null if that is unknown.</summary>
    /// <param name="packet">A link that ends in <c>*</c> is any one with that prefix.</param>
    public bool? HoldsFor(IReadOnlyDictionary<Field, string> packet)
    {
        if (Values.Length == 0 || !packet.TryGetValue(Field, out string? actual))
        {
            return null;
        }
        if (Values.Any(value => Includes(value, actual)))
        {
            return !IsNegated;
        }
        return actual.EndsWith('*') && Values.Any(value => Includes(actual, value)) ? null : IsNegated;
    }

    private bool Includes(string value, string actual)
    {
        if (Field == Field.Port && value.Split('-') is [var low, var high])
        {
            return Number(low) <= Number(actual) && Number(actual) <= Number(high);
        }
        return value.EndsWith('*') ? actual.StartsWith(value[..^1], StringComparison.Ordinal) : value == actual;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}

/// <summary>A rule of iptables or nftables.</summary>
/// <param name="Target">The chain of a jump or goto.</param>
internal sealed record FirewallRule(IReadOnlyList<Condition> Conditions, Verdict Verdict, string Target = "")
{
    public bool Looks(Field at) => Conditions.Any(condition => condition.Field == at && !condition.IsNegated);

    /// <summary>Null if that is unknown.</summary>
    public bool? Matches(IReadOnlyDictionary<Field, string> packet) =>
        Conditions.Aggregate((bool?)true, (all, condition) => all & condition.HoldsFor(packet));
}
