using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Replaces a task that has not failed. Its successor is created beside it, and it stops only when the successor can take over. If the
/// cause goes away first, the successor is dropped. It keeps no state, so it continues with a new leader and during a paused update.
/// </summary>
internal static class Handover
{
    /// <summary>Creates the successor of a task. Other tasks of the slot, which are left from an earlier handover, stop.</summary>
    /// <param name="old">The task that continues to run meanwhile.</param>
    /// <param name="cause">Why it is replaced.</param>
    /// <param name="nodeId">The successor's node; empty to let the scheduler choose.</param>
    public static PlannedTask Begin(ServicePlan plan, Slot slot, PlannedTask old, HandoverCause cause, string nodeId = "")
    {
        List<PlannedTask> others = [.. slot.Wanted.Where(t => t != old)];
        bool stopsFirst = cause == HandoverCause.NodeDown || !plan.Settings.StartFirst;
        bool waits = stopsFirst || others.Count > 0 || RestartSupervisor.HasBlockingTask(plan, slot);
        PlannedTask next = plan.Replace(slot, others, waits ? TaskState.Ready : plan.Goal, new(old.Id, cause, stopsFirst), nodeId);
        if (plan.HasFailedSpec && cause != HandoverCause.Update)
        {
            plan.KeepSpec(old, next);
        }
        return next;
    }

    /// <summary>Completes or cancels the handover in a slot, if there is one and it is time.</summary>
    public static void Continue(ServicePlan plan, Slot slot)
    {
        if (slot.Tasks.Count < 2 || slot.Wanted.ToList() is not [_, .., PlannedTask next] wanted)
        {
            return;
        }
        wanted.Remove(next);
        PlannedTask old = wanted.FindLast(static t => t.Observed == TaskState.Running) ?? wanted[^1];
        foreach (PlannedTask other in wanted.Where(t => t != old))
        {
            plan.Move(other, TaskState.Shutdown);
        }

        Succession succession = SuccessionOf(next, old);
        bool hasFailedSuccessor = plan.HasFailedSpec && plan.IsDirty(old) && !plan.IsDirty(next) && next.Observed != TaskState.Running;
        if (hasFailedSuccessor && (old.HasEnded || IsOnLostNode(plan, old)))
        {
            // The slot is restarted or moved with its earlier spec, instead of being left to one that has failed.
            plan.Move(next, TaskState.Shutdown);
        }
        else if (old.HasEnded || MustLeave(plan, old))
        {
            plan.Move(old, TaskState.Shutdown);
        }
        else if (IsObsolete(plan, old, next, succession))
        {
            // A successor that never ran is of no interest in the slot's history.
            plan.Move(next, next.Observed >= TaskState.Running ? TaskState.Shutdown : TaskState.Remove);
        }
        else if (succession.Cause == HandoverCause.Rebalance && (next.HasEnded || IsRefused(next) || IsOnLostNode(plan, next)))
        {
            // Rebalancing is optional, so it is not retried.
            plan.Move(next, TaskState.Shutdown);
        }
        else if (CanTakeOver(plan, slot, old, next, succession))
        {
            plan.Move(old, TaskState.Shutdown);
        }
    }

    /// <summary>The task that keeps running until this one can take over, or null.</summary>
    public static PlannedTask? PredecessorOf(Slot slot, PlannedTask task) =>
        slot.Tasks.TakeWhile(t => t != task).LastOrDefault(static t => t.IsWanted);

    /// <summary>
    /// Whether a task stops without waiting for a successor: its node was removed, or is drained and the deadline has passed. A task that
    /// is tied to a volume has nothing to wait for.
    /// </summary>
    public static bool MustLeave(ServicePlan plan, PlannedTask task)
    {
        if (task.Task.NodeId.Length == 0)
        {
            return false;
        }
        Node? node = plan.NodeOf(task);
        if (!StoredMoves.IsDrained(node))
        {
            return node is null;
        }
        if (plan.Snapshot.DrainOf(task.Task.NodeId)?.Deadline.ToDateTimeOffset() is not { } deadline || deadline <= plan.Now
            || !HasStarted(task) || LocalVolumes.IsPinned(plan.Service, task.Task))
        {
            return true;
        }
        plan.Wake(deadline);
        return false;
    }

    /// <summary>Whether a successor of the task, created after the given time, was abandoned.</summary>
    public static bool WasAbandoned(Slot slot, PlannedTask old, DateTimeOffset since) =>
        slot.Newest is { IsWanted: false } last && last.Task.CreatedAt() >= since && Succession.Of(last.Task)?.PredecessorId == old.Id;

    /// <summary>Whether a task's process has been started and has not ended, as far as its node has reported.</summary>
    public static bool HasStarted(PlannedTask task) => task.Observed is TaskState.Starting or TaskState.Running;

    /// <summary>Whether a task has a node that is removed, down or drained, or is <see cref="IsStranded"/>.</summary>
    public static bool IsOnLostNode(ServicePlan plan, PlannedTask task) =>
        task.Task.NodeId.Length > 0 && (TaskFacts.IsLost(plan.NodeOf(task)) || IsStranded(plan, task));

    /// <summary>Whether a task has yet to start on a machine that is shutting down, which starts nothing before its next boot.</summary>
    public static bool IsStranded(ServicePlan plan, PlannedTask task) =>
        task.Observed < TaskState.Starting && NodeTraits.IsShuttingDown(plan.NodeOf(task)?.Description);

    // The leader of an earlier release writes no label, and has two tasks in a slot only for start-first.
    private static Succession SuccessionOf(PlannedTask next, PlannedTask old) =>
        Succession.Of(next.Task) ?? new(old.Id, HandoverCause.Update, StopsFirst: false);

    private static bool IsObsolete(ServicePlan plan, PlannedTask old, PlannedTask next, Succession succession)
    {
        bool keepsSpec = plan.HasFailedSpec && succession.Cause != HandoverCause.Update;
        bool isNextOutdated = plan.IsDirty(next) && !keepsSpec;
        if (next.Observed == TaskState.Running && old.Observed != TaskState.Running && !isNextOutdated)
        {
            return false;
        }
        bool hasCause = IsOnLostNode(plan, old) || succession.Cause switch
        {
            HandoverCause.Update => plan.IsDirty(old),
            HandoverCause.Rebalance => plan.Snapshot.Rebalance?.Targets.ContainsKey(old.Id) == true,
            _ => false,
        };

        // After a change to stop-first, a successor that has no node is created again, so that it may use its predecessor's resources.
        bool hasWrongOrder = !succession.StopsFirst && !plan.Settings.StartFirst && next.Observed < TaskState.Assigned;
        return !hasCause || hasWrongOrder || (isNextOutdated && next.Observed != TaskState.Running);
    }

    private static bool CanTakeOver(ServicePlan plan, Slot slot, PlannedTask old, PlannedTask next, Succession succession)
    {
        bool hasNode = NodeState.Holds(next.Task) && !IsOnLostNode(plan, next);
        if (old.Task.NodeId.Length > 0 && TaskFacts.IsUnreachable(plan.NodeOf(old)))
        {
            return hasNode;
        }
        if (!succession.StopsFirst && plan.Settings.StartFirst)
        {
            return hasNode && next.Observed == TaskState.Running;
        }
        return !HasStarted(old) || (hasNode && next.Observed >= TaskState.Ready && plan.Memory.HeldUntil(slot, next) <= plan.Now);
    }

    private static bool IsRefused(PlannedTask task) => task.Task.Status is { State: <= TaskState.Pending, Err.Length: > 0 };
}
