using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Output;
using Swarmctl.Routes;

namespace Swarmctl.Nodes;

/// <summary>A node as <c>node inspect</c> shows it.</summary>
internal static class NodeSummary
{
    public static TabText Of(Node node, ShowNodeHealthResponse health, RoutingSettings routing)
    {
        NodeDescription description = node.Description ?? new();
        TabText text = TabText.ForObject().LineIf("ID", node.Id).LineIf("Hostname", description.Hostname);
        if (node.Spec?.Annotations?.Labels is { Count: > 0 } labels)
        {
            text.Line("Node Labels\t: " + Pairs(labels));
        }
        AddStatus(text, node, health).LineIf("  Router", RouteText.Router(node, routing));
        if (node.ManagerStatus is { } manager)
        {
            text.Line("Manager status:\t")
                .LineIf("  Address", manager.Addr)
                .LineIf("  Raft status", WireNames.Of(manager.Reachability))
                .LineIf("  Leader", manager.Leader ? "yes" : "no");
        }
        if (description.Platform is { } platform)
        {
            text.Line("Platform:\t").LineIf("  Operating System", platform.Os).LineIf("  Architecture", platform.Architecture);
        }
        if (description.Resources is { } resources)
        {
            text.Line("Resources:\t")
                .Line($"  CPUs\t: {resources.NanoCpus / 1_000_000_000}")
                .Line($"  Memory\t: {ByteSizes.Format(resources.MemoryBytes)}")
                .Line("  Generic Resources:\t");
            GenericResourceLines.Add(text, resources.Generic, "    ");
        }
        return description.Engine is { } engine ? AddEngine(text, engine) : text;
    }

    /// <summary>Only the status, for <c>node why</c>.</summary>
    public static TabText StatusOf(Node node, ShowNodeHealthResponse health) =>
        AddStatus(TabText.ForObject().LineIf("Hostname", ObjectNames.Of(node)), node, health);

    private static TabText AddStatus(TabText text, Node node, ShowNodeHealthResponse health)
    {
        text.Line("Status:\t")
            .LineIf("  State", WireNames.Of(node.Status?.State ?? default))
            .LineIf("  Message", node.Status?.Message)
            .LineIf("  Availability", WireNames.Of(node.Spec?.Availability ?? default))
            .LineIf("  Address", node.Status?.Addr)
            .LineIf("  Data path", DataPathOf(node))
            .LineIf("  Health", health is { Reported: true, Findings.Count: 0 } ? "all checks passed" : "");
        for (int i = 0; i < health.Findings.Count; i++)
        {
            text.Line((i == 0 ? "  Health\t: " : "\t  ") + CheckLine.Of(health.Findings[i]));
        }
        return text;
    }

    private static string DataPathOf(Node node) => DataPathLabels.EndpointOf(node) is { } endpoint ? $"{endpoint}/udp"
        : DataPathLabels.ValueOf(node, DataPathLabels.Unavailable) is { Length: > 0 } why ? $"none: {OneLine.Of(why)}"
        : "";

    private static TabText AddEngine(TabText text, EngineDescription engine)
    {
        text.Line("Plugins:\t");
        foreach (IGrouping<string, string> names in engine.Plugins.GroupBy(p => p.Type, p => p.Name).OrderBy(
            g => g.Key, StringComparer.Ordinal))
        {
            text.Line($"  {names.Key}\t: [{string.Join(' ', names)}]");
        }
        text.LineIf("Engine Version", engine.EngineVersion);

        // Those labels are sentences, which are shown where they matter.
        string labels = Pairs(engine.Labels.Where(static l => l.Key is not (DataPathLabels.Unavailable or EncryptionLabels.Unavailable)));
        return labels.Length > 0 ? text.Line("Engine Labels\t: " + labels) : text;
    }

    private static string Pairs(IEnumerable<KeyValuePair<string, string>> labels) =>
        string.Join(' ', labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => $"{l.Key}={l.Value}"));
}
