using Docker.Swarmkit.V1;

namespace Skep.Api;

/// <summary>Looks nodes up in the table of features.</summary>
public static class NodeFeatures
{
    /// <summary>
    /// Whether the release that a node has last registered with has a feature. A Docker Engine has none.
    /// </summary>
    public static bool Supports(this Node node, Feature feature) => feature.IsIn(SkepMark.VersionOf(node));

    /// <summary>A manager that lacks a feature; null if all have it.</summary>
    public static Node? FindManagerWithout(this IEnumerable<Node> nodes, Feature feature) =>
        nodes.FirstOrDefault(node => node.Role == NodeRole.Manager && !node.Supports(feature));
}
