using Docker.Swarmkit.V1;

namespace Skep.Api;

/// <summary>The messages in the status of a node that is not ready. The first three are SwarmKit's.</summary>
public static class NodeMessages
{
    public const string NewLeader = "Node moved to \"unknown\" state due to leadership change in cluster";
    public const string Down = "heartbeat failure";
    public const string DownUnregistered = "heartbeat failure for node in \"unknown\" state";
    public const string Held = "silent together with most other nodes; it keeps its tasks";
    public const string DownAfterHold = "heartbeat failure, together with most other nodes";

    /// <summary>Whether a node keeps its tasks although it is silent, because most nodes are.</summary>
    public static bool IsHeld(Node? node) => node?.Status?.Message == Held;
}
