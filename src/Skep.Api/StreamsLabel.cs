using Docker.Swarmkit.V1;

namespace Skep.Api;

/// <summary>How a node advertises its broker, and passes the address to its tasks. SwarmKit's messages have no field for either.</summary>
public static class StreamsLabel
{
    /// <summary>The engine label of a node with a broker; its value is "yes".</summary>
    public const string OfNode = "skep.streams";

    /// <summary>The engine label with the highest feature level of streams that a node supports. Without it, the level is 1.</summary>
    public const string Level = "skep.streams.level";

    /// <summary>The node label with which an administrator lets a worker become a broker; its value is "true".</summary>
    public const string Allowed = "skep.streams.allowed";

    /// <summary>The constraint that keeps a service on such nodes.</summary>
    public const string Constraint = $"engine.labels.{OfNode}==yes";

    /// <summary>The variable in which a process task finds its own node's broker.</summary>
    public const string Variable = "SWARM_STREAMS";

    /// <summary>Whether a node may become a broker while ACLs are enforced. Engine labels do not count: a node chooses its own.</summary>
    public static bool IsAllowed(Node node) =>
        node.Role == NodeRole.Manager || node.Spec?.Annotations?.Labels.GetValueOrDefault(Allowed) == "true";
}
