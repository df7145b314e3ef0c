using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.Store;
using TaskStatus = Docker.Swarmkit.V1.TaskStatus;

namespace Skep.Manager.Scheduling;

/// <summary>The scheduler's decision about one task. It is valid only while the task and the node are unchanged.</summary>
/// <param name="Task">The task as the scheduler saw it.</param>
/// <param name="Node">The chosen node as the scheduler saw it; null if there is none.</param>
/// <param name="Status">The new status, without its timestamp.</param>
/// <param name="Given">The assigned generic resources.</param>
internal sealed record Decision(SwarmTask Task, Node? Node, TaskStatus Status, IReadOnlyList<GenericResource> Given)
{
    /// <summary>Why the task waits, if a volume is the reason.</summary>
    public VolumeWait? Volume { get; init; }

    /// <summary>The waiting task for which this one is stopped, or null.</summary>
    public SwarmTask? PreemptedFor { get; private init; }

    /// <summary>Stops a running task. The orchestrator then fills its slot with a pending one.</summary>
    public static Decision Preempt(SwarmTask victim, SwarmTask waiting) => new(victim, null, victim.Status, []) { PreemptedFor = waiting };

    public static Decision Assign(SwarmTask task, Node node, IReadOnlyList<GenericResource> given) =>
        new(task, node, new() { State = TaskState.Assigned, Message = "scheduler assigned task to node" }, given);

    /// <summary>Confirms that the task's preassigned node can run it.</summary>
    public static Decision Confirm(SwarmTask task, Node node, IReadOnlyList<GenericResource> given) =>
        new(task, node, new() { State = TaskState.Assigned, Message = "scheduler confirmed task can run on preassigned node" }, given);

    /// <summary>Leaves the task pending, with the reason.</summary>
    public static Decision Wait(SwarmTask task, string why) =>
        new(task, null, new(task.Status) { Err = why }, []);

    /// <summary>Ends a task that is no longer wanted and was never assigned, since no agent will.</summary>
    public static Decision ShutDown(SwarmTask task) =>
        new(task, null, new(task.Status) { State = TaskState.Shutdown, Err = "" }, []);

    /// <summary>Writes the decision, with the records of the task's volumes.</summary>
    /// <returns>False, without a change, if the decision is stale.</returns>
    public bool TryWrite(WriteTransaction tx, Google.Protobuf.WellKnownTypes.Timestamp now)
    {
        if (tx.Get<SwarmTask>(Task.Id) is not { } task || task.Meta.Version.Index != Task.Meta.Version.Index)
        {
            return false;
        }
        if (Node is { } seen
            && (tx.Get<Node>(seen.Id)?.Meta.Version.Index != seen.Meta.Version.Index || !StoredVolumes.TryAssign(tx, task, seen, now)))
        {
            return false;
        }
        tx.Update(Apply(task, now));
        return true;
    }

    /// <summary>The updated task.</summary>
    public SwarmTask Apply(SwarmTask stored, Google.Protobuf.WellKnownTypes.Timestamp now)
    {
        // The shallow copy shares lists, so changing a list requires a deep copy.
        bool listsChange = Given.Count > 0 || stored.AssignedGenericResources.Count > 0;
        SwarmTask changed = listsChange ? stored.Clone() : stored.SharingCopy();
        if (PreemptedFor is not null)
        {
            changed.DesiredState = TaskState.Shutdown;
            return changed;
        }
        changed.Status = Status;
        changed.Status.Timestamp = now;
        if (Node is null)
        {
            return changed;
        }
        changed.NodeId = Node.Id;
        if (listsChange)
        {
            changed.AssignedGenericResources.Clear();
            changed.AssignedGenericResources.Add(Given);
        }
        return changed;
    }
}
