using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Scheduling;
using Skep.Store;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Rejects tasks whose node no longer meets their constraints, or lacks capacity for their reservations. Like SwarmKit's, this loop sets
/// the observed state. If it set the desired state, the orchestrator would not create a replacement on another node.
/// </summary>
internal sealed class ConstraintEnforcer(ClusterStore store, TimeProvider time) : StoreWorker
{
    private readonly HashSet<string> _dirtyNodes = new(StringComparer.Ordinal);

    // For one step. A new leader checks every task, and those of a service share their spec.
    private readonly Dictionary<object, TaskRequirements> _bySpec = new(ReferenceEqualityComparer.Instance);

    public override DateTimeOffset? NextWake => _dirtyNodes.Count > 0 ? DateTimeOffset.MinValue : null;

    public override void Load(IStoreLists view)
    {
        _dirtyNodes.Clear();
        _dirtyNodes.UnionWith(view.List<Node>().Select(static n => n.Id));
    }

    public override bool Concerns(StoreChange change) => change.Object is Node;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            if (change.Object is Node node && change.Kind == StoreChangeKind.Update
                && NodeChanges.Matter(change.Kind, node, change.Old as Node))
            {
                _dirtyNodes.Add(node.Id);
            }
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        if (_dirtyNodes.Count == 0)
        {
            return;
        }
        List<string> rejected = [.. _dirtyNodes.SelectMany(NoLongerFitting).Select(static t => t.Id)];
        _dirtyNodes.Clear();
        _bySpec.Clear();
        await store.BatchAsync(rejected, Reject, ct);
    }

    private IEnumerable<SwarmTask> NoLongerFitting(string nodeId)
    {
        (Node? node, List<SwarmTask> tasks) = store.Read(view => (view.Get<Node>(nodeId), view.TasksByNode(nodeId).ToList()));
        if (node is null || !NodeEligibility.TakesNew(node))
        {
            return [];
        }

        // A successor that waits beside its predecessor shares that task's reservation.
        List<SwarmTask> enforced = tasks.FindAll(IsEnforced);
        HashSet<string?> ids = [.. enforced.Select(static t => t.Id)];
        return Feasibility.NoLongerFitting(
            node, enforced.Where(t => !ids.Contains(Succession.InheritsFrom(t))).OrderBy(TaskFacts.CreatedAt), RequirementsOf);
    }

    private TaskRequirements RequirementsOf(SwarmTask task)
    {
        object key = (object?)task.Spec ?? task;
        if (!_bySpec.TryGetValue(key, out TaskRequirements? requirements))
        {
            _bySpec[key] = requirements = TaskRequirements.Of(task);
        }
        return requirements;
    }

    // The scheduler checks tasks without a node, and tasks that have ended need no check.
    private static bool IsEnforced(SwarmTask task) =>
        task.IsWanted() && task.DesiredState >= TaskState.Assigned && task.Observed() is >= TaskState.Assigned and <= TaskState.Running;

    private void Reject(WriteTransaction tx, string taskId)
    {
        if (tx.Get<SwarmTask>(taskId) is not { } task || !IsEnforced(task))
        {
            return;
        }
        task = task.Clone();
        var now = Timestamp.FromDateTimeOffset(time.GetUtcNow());
        task.Status.State = TaskState.Rejected;
        task.Status.Message = TaskErrors.RejectedByEnforcer;
        task.Status.Err = "assigned node no longer meets constraints";
        task.Status.Timestamp = now;
        task.Status.AppliedAt = now;
        tx.Update(task);
    }
}
