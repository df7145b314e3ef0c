using Docker.Swarmkit.V1;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Removes tasks from the store: those with the desired state REMOVE once they have ended, and the oldest of each slot beyond the history
/// that the cluster keeps (facts: moby/swarmkit manager/orchestrator/taskreaper).
/// </summary>
internal sealed class TaskReaper(ClusterStore store, TimeProvider time) : StoreWorker
{
    /// <summary>If this many slots have changed, they are checked immediately.</summary>
    public const int MaxDirty = 1000;

    /// <summary>Otherwise, changed slots are checked after this time.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly HashSet<Place> _dirty = [];
    private DateTimeOffset? _dirtySince;
    private bool _everything;

    public override DateTimeOffset? NextWake =>
        _everything || _dirty.Count >= MaxDirty ? DateTimeOffset.MinValue : _dirtySince + Interval;

    public override void Load(IStoreLists view)
    {
        _dirty.Clear();
        _dirtySince = null;
        _everything = true;
    }

    public override bool Concerns(StoreChange change) => change.Object is SwarmTask or Node or Cluster;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            switch (change.Object)
            {
                case SwarmTask task
                    when change.Kind == StoreChangeKind.Create || (change.Kind == StoreChangeKind.Update && IsTerminating(task)):
                    _dirty.Add(PlaceOf(task));
                    break;
                case Node when change.Kind == StoreChangeKind.Remove:
                case Cluster cluster when change.Kind == StoreChangeKind.Update
                    && !Equals(cluster.Spec?.Orchestration, (change.Old as Cluster)?.Spec?.Orchestration):
                    _everything = true;
                    break;
            }
        }
        if (_dirty.Count > 0)
        {
            _dirtySince ??= time.GetUtcNow();
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        if (NextWake is not { } wake || wake > time.GetUtcNow())
        {
            return;
        }
        if (_everything)
        {
            _dirty.UnionWith(store.CaptureLists().List<SwarmTask>().Where(IsTerminating).Select(PlaceOf));
        }
        var seen = new HashSet<Place>();
        List<string> reaped = [.. _dirty.Chunk(MaxDirty).SelectMany(places => store.Read(view => Choose(view, places, seen)))];
        _dirty.Clear();
        _dirtySince = null;
        _everything = false;
        await store.BatchAsync(reaped, Remove, ct);
    }

    private static bool IsTerminating(SwarmTask task) => !task.IsWanted() || task.HasEnded();

    private static Place PlaceOf(SwarmTask task) => new(task.ServiceId, task.Slot, task.NodeId, task.ServiceId.Length == 0 ? task.Id : "");

    private static List<string> Choose(IStoreView view, Place[] places, HashSet<Place> seen)
    {
        long retention = TaskHistory.RetentionOf(view.List<Cluster>().FirstOrDefault());
        var reaped = new HashSet<string>(StringComparer.Ordinal);
        foreach (Place place in places)
        {
            if (place.TaskId.Length > 0)
            {
                if (view.Get<SwarmTask>(place.TaskId) is { } single && TaskHistory.IsRemovable(single, view.Get<Node>(single.NodeId)))
                {
                    reaped.Add(single.Id);
                }
                continue;
            }
            Service? service = view.Get<Service>(place.ServiceId);
            bool global = service?.Spec?.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob;
            if (seen.Add(global ? place with { Slot = 0 } : place with { NodeId = "" }))
            {
                IEnumerable<SwarmTask> tasks = global
                    ? view.TasksByNode(place.NodeId).Where(t => t.ServiceId == place.ServiceId)
                    : view.TasksBySlot(place.ServiceId, place.Slot);
                TaskHistory.Reap(service, [.. tasks], view.Get<Node>, retention, reaped);
            }
        }
        return [.. reaped];
    }

    // The task may have been sent to an agent meanwhile; then it stays until that agent has stopped it.
    private static void Remove(WriteTransaction tx, string taskId)
    {
        if (tx.Get<SwarmTask>(taskId) is { } task
            && TaskFacts.NoLongerBlocks(task, task.NodeId.Length == 0 ? null : tx.Get<Node>(task.NodeId)))
        {
            tx.Remove<SwarmTask>(taskId);
        }
    }

    // A slot of a replicated service, a node of a global one, or, for a task without a service, the task itself.
    private readonly record struct Place(string ServiceId, ulong Slot, string NodeId, string TaskId);
}
