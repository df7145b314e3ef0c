using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Routes;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Replaces tasks that have ended or lost their node, following their restart policy. Starts tasks that waited for a delay or for their
/// predecessor to stop. Pure: it writes into the plan (facts: moby/swarmkit manager/orchestrator/restart).
/// </summary>
internal static class RestartSupervisor
{
    /// <summary>How long a task waits for its predecessor to stop, unless the predecessor's grace period is longer.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan StopMargin = TimeSpan.FromSeconds(10);

    /// <summary>Replaces the tasks of a slot that have ended or lost their node.</summary>
    public static void Restart(ServicePlan plan, Slot slot)
    {
        if (VolumeHandover.HoldOf(plan, slot) is { } hold)
        {
            VolumeHandover.Hold(plan, slot, hold);
            return;
        }
        VolumeHandover.Release(plan, slot);
        Handover.Continue(plan, slot);
        List<PlannedTask> wanted = [.. slot.Wanted];
        if (wanted is not [.., PlannedTask task])
        {
            return;
        }

        bool lost = Handover.IsOnLostNode(plan, task);
        if (IsOver(plan, task))
        {
            RestartEnded(plan, slot, task, lost);
        }
        else if (lost)
        {
            LeaveNode(plan, slot, task, isSuccessor: wanted.Count > 1);
        }
    }

    /// <summary>Starts the tasks of a slot that have waited long enough.</summary>
    public static void Start(ServicePlan plan, Slot slot)
    {
        if (VolumeHandover.HoldOf(plan, slot) is not null)
        {
            return;
        }
        foreach (PlannedTask task in slot.Tasks)
        {
            // A node that is down has not seen the request to stop the predecessor, and would run both when it returns.
            if (task.Desired >= TaskState.Running || (task.Task.NodeId.Length > 0 && TaskFacts.IsUnreachable(plan.NodeOf(task))))
            {
                continue;
            }

            DateTimeOffset until = plan.Memory.HeldUntil(slot, task);
            if (until <= plan.Now && (Handover.WaitsForPredecessor(slot, task) || WaitsForWriter(plan, slot, task)))
            {
                continue;
            }
            if (until <= plan.Now && HasBlockingTask(plan, slot, task))
            {
                until = StopDeadline(plan, slot, task);
            }

            if (until > plan.Now)
            {
                plan.Wake(until);
            }
            else
            {
                plan.Move(task, plan.Goal);
            }
        }
    }

    /// <summary>Whether an older task of the slot must stop first.</summary>
    public static bool HasBlockingTask(ServicePlan plan, Slot slot, PlannedTask? newer = null)
    {
        foreach (PlannedTask task in slot.Tasks)
        {
            if (task == newer)
            {
                return false;
            }
            if (!task.IsWanted && !TaskFacts.NoLongerBlocks(task.Task, plan.NodeOf(task)) && !VolumeHandover.IsAbandoned(task, newer))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Whether the restart policy must decide about a task that has ended; a complete task of a job needs no decision.</summary>
    public static bool IsOver(ServicePlan plan, PlannedTask task) => task.Observed > plan.Goal;

    private static void RestartEnded(ServicePlan plan, Slot slot, PlannedTask task, bool lostNode)
    {
        DateTimeOffset held = plan.Memory.HeldUntil(slot, task);
        if (task.Desired < TaskState.Running && held > plan.Now && !lostNode)
        {
            // The task ended while it waited to start, for example because its image does not exist. Its successor is created only after
            // the wait; otherwise agents would reject one task after the other.
            plan.Wake(held);
            return;
        }
        SlotHistory history = plan.Memory.HistoryOf(slot);
        bool mayRestart = history.MayRestart(task.Task);
        history.RecordEnd(task.Task, held);
        if (!mayRestart)
        {
            plan.Move(task, TaskState.Shutdown);
            return;
        }
        history.RecordRestart(task.Task, plan.Now);
        TimeSpan delay = lostNode ? TimeSpan.Zero : history.DelayOf(task.Task.Spec);
        PlannedTask next = Succeed(plan, slot, task);
        plan.Memory.Hold(next.Id, plan.Now + delay, history.AttemptsAt(task.Task.Spec?.Restart, plan.Now));
    }

    // The task itself has not failed: its successor starts immediately and does not count as a restart attempt.
    private static void LeaveNode(ServicePlan plan, Slot slot, PlannedTask task, bool isSuccessor)
    {
        bool mayRestart = plan.Memory.HistoryOf(slot).MayRestart(task.Task);
        Node? node = plan.NodeOf(task);
        bool stopsNow = isSuccessor || Handover.MustLeave(plan, task)
            || (!mayRestart && StoredMoves.IsDrained(node) && plan.Goal != TaskState.Complete);
        if (!mayRestart && !isSuccessor)
        {
            // Without a successor nothing is gained by stopping a task whose node is only unresponsive.
            if (stopsNow)
            {
                plan.Move(task, TaskState.Shutdown);
            }
            return;
        }

        if (stopsNow || TaskFacts.IsUnreachable(node))
        {
            DateTimeOffset held = plan.Memory.HeldUntil(slot, task);
            PlannedTask next = stopsNow || task.Desired < TaskState.Running || task.Observed < TaskState.Assigned
                ? Succeed(plan, slot, task)
                : Handover.Begin(plan, slot, task, HandoverCause.NodeDown);
            plan.Memory.Hold(next.Id, held > plan.Now ? held : plan.Now);
        }
    }

    // Stops a task and creates the next. The new task inherits its role in a handover, and in a move that other slots wait for.
    private static PlannedTask Succeed(ServicePlan plan, Slot slot, PlannedTask task)
    {
        var succession = Succession.Of(task.Task);
        if (Handover.PredecessorOf(slot, task) is { } old)
        {
            return Handover.Begin(plan, slot, old, succession?.Cause ?? HandoverCause.Update);
        }
        PlannedTask next = plan.Replace(slot, [task], TaskState.Ready, plan.Snapshot.HasMoves ? succession : null);
        if (plan.HasFailedSpec)
        {
            plan.KeepSpec(task, next);
        }
        return next;
    }

    // Two tasks on one volume corrupt a database, so a tied task waits without a timeout. Without a node it will get the volume's node.
    private static bool WaitsForWriter(ServicePlan plan, Slot slot, PlannedTask task) => slot.Tasks
        .TakeWhile(t => t != task)
        .Any(old => !old.IsWanted && Handover.HasStarted(old) && (task.Task.NodeId.Length == 0 || task.Task.NodeId == old.Task.NodeId))
        && LocalVolumes.IsPinned(plan.Service, task.Task);

    // The timeout starts at the stop request, which is the old task's last change and may come long after the new task was created.
    private static DateTimeOffset StopDeadline(ServicePlan plan, Slot slot, PlannedTask task) => slot.Tasks
        .TakeWhile(t => t != task)
        .Where(t => !t.IsWanted && !TaskFacts.NoLongerBlocks(t.Task, plan.NodeOf(t)))
        .Max(old =>
        {
            // A routed task has its grace period twice: for the routers' requests, and after its stop signal.
            int periods = ServiceRoutes.MayHave(plan.Snapshot.Service?.Spec) ? 2 : 1;
            TimeSpan grace = (periods * ServiceDefaults.StopGracePeriodOf(old.Task.Spec)) + StopMargin;
            return (old.Task.IsWanted() ? plan.Now : old.Task.UpdatedAt()) + (grace > StopTimeout ? grace : StopTimeout);
        });
}
