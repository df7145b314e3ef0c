using System.Text;

namespace Skep.Networking.Wanted;

/// <summary>Writes the scripts for <c>nft -f</c>, each of which is one transaction. Pure.</summary>
internal static class NftScript
{
    private const string Table = $"{Ruleset.Family} {Ruleset.Name}";
    private const int ElementsPerCommand = 500;

    /// <summary>Deletes the table, whether or not it exists.</summary>
    public const string Delete = $"add table {Table}\ndelete table {Table}\n";

    /// <summary>Replaces the table, whatever it contains.</summary>
    public static string Whole(Claims wanted)
    {
        StringBuilder script = new StringBuilder(Delete).Append($"table {Table} {{\n");
        string[] sets =
        [
            .. Ruleset.Sets.Select(static set => set.Declaration),
            .. MovedFlows.SetDeclarations, .. UdpClients.SetDeclarations, .. UdpResponses.SetDeclarations,
        ];
        script.AppendJoin("", sets.Select(static declaration => $"{declaration}\n"));
        script.AppendJoin("", wanted.All<Chain>().Select(static chain => $"chain {chain.Name} {{\n{chain.Rules}\n}}\n"));
        foreach ((string name, string? hook, string[] rules) in Ruleset.Chains)
        {
            script.Append("chain ").Append(name).Append(" {\n").Append(hook is null ? "" : $"{hook};\n")
                .AppendJoin('\n', rules).Append("\n}\n");
        }
        return script.Append("}\n").Elements("add", wanted.All<Element>()).ToString();
    }

    /// <summary>Changes a table that is as it was before the changes; empty if they do not concern it.</summary>
    public static string Incremental(Changes changes)
    {
        var script = new StringBuilder();
        Chain[] added = [.. changes.Added.OfType<Chain>()];
        foreach (Chain chain in added)
        {
            script.AppendJoin(
                "",
                [
                    $"add chain {Table} {chain.Name}\nflush chain {Table} {chain.Name}\n",
                    .. RulesOf(chain).Select(rule => $"add rule {Table} {chain.Name} {rule}\n"),
                ]);
        }
        script.Elements("delete", changes.Removed.OfType<Element>().Select(static e => e with { Value = null }));
        script.Elements("add", changes.Added.OfType<Element>());
        IEnumerable<string> unused = changes.Removed.OfType<Chain>().Select(static c => c.Name).Except(added.Select(static c => c.Name));
        return script.AppendJoin("", unused.Select(static name => $"delete chain {Table} {name}\n")).ToString();
    }

    /// <summary>Deletes elements that may have expired, and adds others.</summary>
    public static string Replace(Element[] deleted, IEnumerable<Element> added) =>
        new StringBuilder().Elements("add", deleted).Elements("delete", deleted).Elements("add", added).ToString();

    /// <summary>The number of rules in the whole table.</summary>
    public static int RuleCount(Claims wanted) =>
        Ruleset.Chains.Sum(static c => c.Rules.Length) + wanted.All<Chain>().Sum(static c => RulesOf(c).Length);

    private static string[] RulesOf(Chain chain) => chain.Rules.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static StringBuilder Elements(this StringBuilder script, string verb, IEnumerable<Element> elements)
    {
        foreach (Element[] some in elements.GroupBy(static e => e.Set).SelectMany(static set => set.Chunk(ElementsPerCommand)))
        {
            script.Append(verb).Append($" element {Table} ").Append(some[0].Set).Append(" { ")
                .AppendJoin(", ", some.Select(static e => e.Value is null ? e.Key : $"{e.Key} : {e.Value}")).Append(" }\n");
        }
        return script;
    }
}
