using System.Text.Json.Nodes;
using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.Networking.Wanted;

namespace Skep.Networking.Firewalls;

/// <summary>Reads the output of <c>nft --json</c> (libnftables-json(5)). Pure.</summary>
internal static class NftablesListing
{
    /// <summary>The family and name of each table that has one of the chains that <see cref="Parse"/> returns.</summary>
    public static IEnumerable<string> Tables(string listing) => BaseChains(JsonNode.Parse(listing)).Select(TableOf).Distinct();

    /// <summary>The input and forward chains that see IPv4, except those which Skep maintains or has its own rule in.</summary>
    public static IEnumerable<FilterChain> Parse(string listing)
    {
        var root = JsonNode.Parse(listing);
        foreach (JsonNode chain in BaseChains(root))
        {
            ILookup<string, FirewallRule> rules = All(root, "rule").Where(rule => TableOf(rule) == TableOf(chain))
                .ToLookup(static rule => $"{rule["chain"]}", static rule => RuleOf(rule["expr"]!.AsArray()));
            FirewallKind kind = $"{chain["table"]}" == "firewalld" ? FirewallKind.Firewalld : FirewallKind.Nftables;
            yield return new(kind, TableOf(chain), $"{chain["name"]}", dropsByDefault: $"{chain["policy"]}" == "drop", rules)
            {
                IsForward = $"{chain["hook"]}" == "forward",
            };
        }
    }

    private static IEnumerable<JsonNode> All(JsonNode? root, string kind) =>
        (root?["nftables"]?.AsArray() ?? []).Select(item => item?[kind]).OfType<JsonNode>();

    private static string TableOf(JsonNode item) => $"{item["family"]} {item["table"]}";

    private static IEnumerable<JsonNode> BaseChains(JsonNode? root) =>
        from chain in All(root, "chain")
        where $"{chain["type"]}" == "filter" && $"{chain["hook"]}" is "input" or "forward" && $"{chain["family"]}" is "ip" or "inet"
        let isOfIptables = $"{chain["family"]}" == "ip" && $"{chain["name"]}" is "INPUT" or "FORWARD"
        let isOwn = $"{chain["table"]}".StartsWith(Ruleset.Name, StringComparison.Ordinal)
        let isDormant = All(root, "table").Any(t => $"{t["flags"]}".Contains("dormant", StringComparison.Ordinal))
        where !isOfIptables && !isOwn && !isDormant && $"{chain["table"]}" != DockerTable.Name
        select chain;

    private static FirewallRule RuleOf(JsonArray statements)
    {
        List<Condition> conditions = [];
        foreach (JsonNode? statement in statements)
        {
            // nft prints a statement that it has no JSON for as text, such as a jump to an anonymous chain.
            (string kind, JsonNode? body) = statement is JsonObject { Count: 1 } known ? known.Single() : new("text", null);
            switch (kind)
            {
                case "match":
                    conditions.AddRange(ConditionsOf(body!));
                    break;
                case "counter" or "log":
                    break;
                case "vmap" when IsOnlyForKnownConnections(body!):
                    return new(conditions, Verdict.None);
                case "accept" or "vmap" or "queue" or "synproxy" or "text":
                    return new(conditions, Verdict.Accept);
                case "drop" or "reject":
                    return new(conditions, Verdict.Drop);
                case "return":
                    return new(conditions, Verdict.Return);
                case "jump" or "goto":
                    return new(conditions, kind == "jump" ? Verdict.Jump : Verdict.Goto, $"{body?["target"]}");
                default:
                    conditions.Add(Condition.Unknown);
                    break;
            }
        }
        return new(conditions, Verdict.None);
    }

    // Such as: ct state vmap { established : accept, invalid : drop }
    private static bool IsOnlyForKnownConnections(JsonNode map) => NameOf(map["key"]) == "ct state"
        && map["data"] is JsonObject data && !data.ToJsonString().Contains("\"new\"", StringComparison.Ordinal);

    private static Condition[] ConditionsOf(JsonNode match)
    {
        if ($"{match["op"]}" is not ("==" or "!=" or "in"))
        {
            return [Condition.Unknown];
        }
        bool isNegated = $"{match["op"]}" == "!=";
        string[] values = ValuesOf(match["right"]);
        string name = NameOf(match["left"]);
        return name.Split(' ') switch
        {
            ["th", "dport"] => [new(Field.Port, isNegated, values)],
            [var protocol, "dport"] => [new(Field.Protocol, false, protocol), new(Field.Port, isNegated, values)],
            ["icmp" or "icmpv6" or "igmp" or "ip6", _] => [new(Field.Protocol, false, name)],
            ["meta", "l4proto"] or ["ip", "protocol"] => [new(Field.Protocol, isNegated, [.. values.Select(ProtocolOf)])],
            ["ip", "saddr"] => [new(Field.Source, isNegated)],
            ["meta", "iif" or "iifname"] => [new(Field.InputLink, isNegated, values)],
            ["meta", "oif" or "oifname"] => [new(Field.OutputLink, isNegated, values)],
            ["ct", "state"] => [new(Field.State, isNegated, values)],
            ["ct", "status"] => [new(Field.Status, isNegated, values)],
            _ when $"{match["right"]}".Contains($"{Marks.Allowed}", StringComparison.Ordinal) => [new(Field.SkepMark, isNegated, "yes")],
            _ => [Condition.Unknown],
        };
    }

    // Without /etc/protocols, nft prints numbers.
    private static string ProtocolOf(string value) => value switch { "6" => "tcp", "17" => "udp", _ => value };

    // As in a rule's text, such as "tcp dport"; empty for a computed expression.
    private static string NameOf(JsonNode? expression) => (expression as JsonObject)?.FirstOrDefault() switch
    {
        ("payload", { } payload) => $"{payload["protocol"]} {payload["field"]}",
        (("meta" or "ct") and var kind, { } body) => $"{kind} {body["key"]}",
        _ => "",
    };

    // None if they are unknown, like those of a named set.
    private static string[] ValuesOf(JsonNode? expression)
    {
        switch (expression)
        {
            case JsonValue value when !$"{value}".StartsWith('@'):
                return [$"{value}"];
            case JsonArray list:
                string[][] items = [.. list.Select(ValuesOf)];
                return items.Any(static item => item.Length == 0) ? [] : [.. items.SelectMany(static item => item)];
            case JsonObject item when item["range"] is JsonArray range:
                return [$"{range[0]}-{range[1]}"];
            case JsonObject item:
                return ValuesOf(item["set"]);
            default:
                return [];
        }
    }
}
