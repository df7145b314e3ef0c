using Docker.Swarmkit.V1;
using Skep.Store;

namespace Skep.Manager.Orchestration;

/// <summary>Decides which changes of a node affect its tasks.</summary>
internal static class NodeChanges
{
    /// <summary>Whether the node was added or removed, or changed its state, its spec or its capabilities.</summary>
    public static bool Matter(StoreChangeKind kind, Node node, Node? old) =>
        node.Status?.State != old?.Status?.State || MatterToPlacedTasks(kind, node, old);

    /// <summary>The same without changes between READY and UNKNOWN, which all nodes go through after an election.</summary>
    public static bool MatterToPlacedTasks(StoreChangeKind kind, Node node, Node? old) =>
        kind != StoreChangeKind.Update
        || old is null
        || node.Role != old.Role
        || TaskFacts.IsUnreachable(node) != TaskFacts.IsUnreachable(old)
        || node.Status?.Addr != old.Status?.Addr
        || !Equals(node.Spec, old.Spec)
        || !Equals(node.Description, old.Description);
}
