namespace Skep.Store.Tables;

/// <summary>Tasks, also found by service, by node and by slot.</summary>
internal sealed class TaskTable() : Table<SwarmTask>(TableKind.Task, static _ => null)
{
    private readonly TaskIndex<string> _byService = new(static t => t.ServiceId, "");
    private readonly TaskIndex<string> _byNode = new(static t => t.NodeId, "");
    private readonly TaskIndex<(string ServiceId, ulong Slot)> _bySlot = new(static t => (t.ServiceId, t.Slot), ("", 0));

    public IEnumerable<SwarmTask> ByService(string serviceId) => _byService.Of(serviceId);

    public IEnumerable<SwarmTask> ByNode(string nodeId) => _byNode.Of(nodeId);

    public IEnumerable<SwarmTask> BySlot(string serviceId, ulong slot) => _bySlot.Of((serviceId, slot));

    protected override void Reindex(SwarmTask? old, SwarmTask? now)
    {
        _byService.Move(old, now);
        _byNode.Move(old, now);
        _bySlot.Move(old, now);
    }
}
