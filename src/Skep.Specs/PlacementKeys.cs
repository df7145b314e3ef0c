using Skep.Api;

namespace Skep.Specs;

/// <summary>
/// The node properties that placement constraints and spread preferences can use. Case matters only in the names of labels.
/// </summary>
public static class PlacementKeys
{
    /// <summary>The prefix of labels that a user gave the node.</summary>
    public const string NodeLabelPrefix = "node.labels.";

    /// <summary>The prefix of labels that the engine was started with.</summary>
    public const string EngineLabelPrefix = "engine.labels.";

    private static readonly string[] Whole = ["node.id", "node.hostname", "node.ip", "node.role", "node.platform.os", "node.platform.arch"];

    private static readonly string[] Prefixes = [NodeLabelPrefix, EngineLabelPrefix];

    /// <summary>Whether the property exists; after a label prefix, any name is possible.</summary>
    public static bool IsKnown(string key)
    {
        return Whole.Contains(key, StringComparer.OrdinalIgnoreCase)
            || Prefixes.Any(p => key.Length > p.Length && key.StartsWith(p, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>The known property with the most similar spelling; the name of a label stays the same.</summary>
    public static string Nearest(string key)
    {
        if (!key.Contains('.'))
        {
            return Whole.FirstOrDefault(known => known.EndsWith("." + key, StringComparison.OrdinalIgnoreCase)) ?? NodeLabelPrefix + key;
        }

        // The name of a label comes after the second dot: node.label.zone.
        string[] parts = key.Split('.', 3);
        string label = parts is [_, "label" or "labels"] ? "key" : parts[^1];
        return Whole.Concat(Prefixes.Select(p => p + label)).MinBy(
            known => EditDistance.Of(key.ToUpperInvariant(), known.ToUpperInvariant()))!;
    }
}
