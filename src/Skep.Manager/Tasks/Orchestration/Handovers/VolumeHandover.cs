using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Stops a slot for an operation on its volume. A successor is prepared first, on the node that will have the volume, and starts when the
/// hold ends. This is no restart, so the restart policy does not apply. A job's task is left to finish.
/// </summary>
internal static class VolumeHandover
{
    public static VolumeHold? HoldOf(ServicePlan plan, Slot slot) => plan.Snapshot.Holds.Count == 0 ? null
        : slot.Tasks.Select(t => plan.Snapshot.Holds.GetValueOrDefault(t.Id)).MaxBy(static hold => hold?.Stage);

    /// <summary>Plans a slot that is held.</summary>
    public static void Hold(ServicePlan plan, Slot slot, VolumeHold hold)
    {
        List<PlannedTask> wanted = [.. slot.Wanted];
        if (plan.Goal == TaskState.Complete)
        {
            if (wanted is [{ Desired: TaskState.Complete, Observed: < TaskState.Assigned }])
            {
                plan.Replace(slot, wanted, TaskState.Ready);
            }
            return;
        }
        PlannedTask? successor = wanted.FindLast(t => VolumeHolds.IsSuccessor(t.Task)
            && !ImageVolumes.DifferIn(t.Task, plan.Service.Spec)
            && (hold.SuccessorNodeId.Length == 0 || t.Task.NodeId == hold.SuccessorNodeId));
        if (successor is null && (wanted.Find(Handover.HasStarted) ?? wanted.LastOrDefault()) is { } old)
        {
            var succession = new Succession(old.Id, HandoverCause.Volume, StopsFirst: true);
            PlannedTask next = plan.Replace(slot, wanted.Where(t => t != old), TaskState.Ready, succession, hold.SuccessorNodeId);

            // An update in progress that has reached this slot may be waiting for the move, such as for a changed constraint.
            if (Handover.HasStarted(old) && (wanted.Count == 1 || IsUpdatePaused(plan)))
            {
                plan.KeepSpec(old, next);
            }
        }
        if (hold.Stage == VolumeHold.Types.Stage.Stopped)
        {
            wanted.FindAll(t => t != successor).ForEach(task => plan.Move(task, TaskState.Shutdown));
        }
    }

    /// <summary>Without a hold, removes a waiting task that is not needed, and one that is on the wrong node.</summary>
    public static void Release(ServicePlan plan, Slot slot)
    {
        while (slot.Tasks.FindLast(t => t.IsWanted && IsUseless(plan, slot, t)) is { } task)
        {
            if (slot.Wanted.All(t => t == task))
            {
                plan.KeepSpec(task, plan.Replace(slot, [task], TaskState.Ready));
            }
            plan.Move(task, TaskState.Remove);
        }
    }

    /// <summary>Whether a task was prepared for a failed move. Its node may be the cause, so the next task does not wait.</summary>
    public static bool IsAbandoned(PlannedTask task, PlannedTask? next) =>
        task is { Desired: TaskState.Remove, Observed: <= TaskState.Ready }
        && next is { Task.NodeId.Length: > 0 } && next.Task.NodeId != task.Task.NodeId
        && Succession.Of(task.Task)?.Cause == HandoverCause.Volume;

    private static bool IsUpdatePaused(ServicePlan plan) =>
        plan.Service.UpdateStatus?.State is UpdateStatus.Types.UpdateState.Paused or UpdateStatus.Types.UpdateState.RollbackPaused;

    private static bool IsUseless(ServicePlan plan, Slot slot, PlannedTask task) => plan.Snapshot.Misplaced.Contains(task.Id)
        || (task.Desired == TaskState.Ready && VolumeHolds.IsSuccessor(task.Task) && slot.Wanted.Any(t => t != task));
}
