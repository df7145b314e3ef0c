namespace Skep.Manager.Orchestration;

/// <summary>Identifies a slot of a service: by number for a replicated service, by node for a global one.</summary>
/// <param name="Slot">From 1 for replicated services, from 0 for replicated jobs, always 0 for global ones.</param>
/// <param name="NodeId">The node for global services, otherwise empty.</param>
internal readonly record struct SlotKey(ulong Slot, string NodeId)
{
    /// <summary>A slot of a replicated service or job.</summary>
    public static SlotKey Numbered(ulong slot) => new(slot, "");

    /// <summary>A slot of a global service or job.</summary>
    public static SlotKey OnNode(string nodeId) => new(0, nodeId);
}
