using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Replaces tasks that have ended or lost their node, following their restart policy. Starts tasks that waited for a delay or for their
/// predecessor to stop. Pure: it writes into the plan (facts: moby/swarmkit manager/orchestrator/restart).
/// </summary>
internal static class RestartSupervisor
{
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
            RestartEnded(plan, slot, task, lostNode: lost || TaskErrors.IsMachineShutdown(task.Task.Status));
        }
        else if (lost)
        {
            LeaveNode(plan, slot, task, isSuccessor: wanted.Count > 1);
        }
    }

    /// <summary>Starts the tasks of a slot that wait for nothing any more.</summary>
    public static void Start(ServicePlan plan, Slot slot)
    {
        // A hold concerns the whole slot. Misplaced tasks have been replaced by now.
        StartBlocker? held = VolumeHandover.HoldOf(plan, slot) is { } hold ? new StartBlocker.Held(hold) : null;
        foreach (PlannedTask task in slot.Tasks)
        {
            if (task.Desired >= TaskState.Running)
            {
                continue;
            }
            var facts = new StartFacts(plan.Service, held, plan.Memory.HeldUntil(slot, task), plan.NodeOf, plan.Now);
            switch (StartBlocker.Find(slot, task, facts))
            {
                case null:
                    plan.Move(task, plan.Goal);
                    break;
                case { CheckAt: { } time }:
                    plan.Wake(time);
                    break;
            }
        }
    }

    /// <summary>Whether a task of the slot must stop before a new one may start.</summary>
    public static bool HasBlockingTask(ServicePlan plan, Slot slot) =>
        slot.Tasks.Count > 0 && StartBlocker.FindStopping(slot, next: null, plan.NodeOf) is not null;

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
        bool stopsNow = isSuccessor || Handover.MustLeave(plan, task) || (mayRestart && Handover.IsStranded(plan, task))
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
}
