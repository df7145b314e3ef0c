using System.Text.RegularExpressions;
using Skep.Networking.Model;

namespace Skep.Networking.Firewalls;

/// <summary>Reads the output of <c>iptables -S</c>. Pure.</summary>
internal static partial class IptablesListing
{
    /// <summary>The chain INPUT. FORWARD is of no concern, because Skep's own rule comes first there.</summary>
    public static FilterChain Parse(string listing)
    {
        string[][] lines = [.. listing.Split('\n').Select(static line => Word().Matches(line).Select(static w => w.Value).ToArray())];
        HashSet<string> chains = [.. lines.Where(static words => words is ["-N", _]).Select(static words => words[1])];
        ILookup<string, FirewallRule> rules =
            lines.Where(static words => words is ["-A", _, ..]).ToLookup(static words => words[1], words => RuleOf(words[2..], chains));
        FirewallKind kind = rules.Contains("ufw-before-input") ? FirewallKind.Ufw : FirewallKind.Iptables;
        return new(kind, "ip filter", "INPUT", dropsByDefault: lines.Any(static words => words is ["-P", "INPUT", "DROP"]), rules);
    }

    private static FirewallRule RuleOf(string[] words, HashSet<string> chains)
    {
        List<Condition> conditions = [];
        foreach ((int index, string option) in words.Index().Where(static word => word.Item.StartsWith('-')))
        {
            string value = words.ElementAtOrDefault(index + 1) ?? "";
            if (option is "-j" or "-g")
            {
                return new(conditions, option == "-g" ? Verdict.Goto : VerdictOf(value, chains), value);
            }
            if (option is not ("-m" or "--comment"))
            {
                conditions.Add(ConditionOf(option, value, isNegated: index > 0 && words[index - 1] == "!"));
            }
        }
        return new(conditions, Verdict.None);
    }

    private static Condition ConditionOf(string option, string value, bool isNegated) => option switch
    {
        "-s" => new(Field.Source, isNegated),
        "-p" => new(Field.Protocol, isNegated, value),
        "-i" => new(Field.InputLink, isNegated, value.Replace('+', '*')),
        "--dport" or "--dports" => new(Field.Port, isNegated, value.Replace(':', '-').Split(',')),
        "--ctstate" or "--state" => new(Field.State, isNegated, value.ToLowerInvariant().Split(',')),
        "--mark" when value == $"0x{Marks.Allowed:x}/0x{Marks.AnyMask:x}" => new(Field.SkepMark, isNegated, "yes"),
        _ => Condition.Unknown,
    };

    private static Verdict VerdictOf(string target, HashSet<string> chains) => target switch
    {
        "ACCEPT" or "NFQUEUE" or "QUEUE" or "SYNPROXY" => Verdict.Accept,
        "DROP" or "REJECT" => Verdict.Drop,
        "RETURN" => Verdict.Return,
        _ => chains.Contains(target) ? Verdict.Jump : Verdict.None,
    };

    [GeneratedRegex("""
        "(?:[^"\\]|\\.)*"|\S+
        """)]
    private static partial Regex Word();
}
