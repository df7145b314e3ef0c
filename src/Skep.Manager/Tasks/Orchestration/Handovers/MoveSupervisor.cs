using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Moves the tasks of a replicated service off drained nodes, and to the targets of a rebalance, with the parallelism, delay and order of
/// its update settings. It keeps no state: the slots' tasks show which moves are in progress.
/// </summary>
internal static class MoveSupervisor
{
    /// <summary>Starts as many moves as the update settings allow.</summary>
    public static void Move(ServicePlan plan, IReadOnlyList<Slot> slots)
    {
        if (!plan.Snapshot.HasMoves)
        {
            return;
        }
        var waiting = new List<(Slot Slot, PlannedTask Task, HandoverCause Cause, string Target)>();
        StoredRebalance? rebalance = plan.Snapshot.Rebalance;
        bool isRebalancing = false;
        int inProgress = 0;
        foreach (Slot slot in slots)
        {
            List<PlannedTask> wanted = [.. slot.Wanted];
            inProgress += IsInProgress(plan, wanted) ? 1 : 0;
            if (wanted is not [PlannedTask task, ..])
            {
                continue;
            }
            if (plan.Snapshot.DrainOf(task.Task.NodeId) is { } drain)
            {
                if (wanted.Count == 1 && !task.HasEnded && !Handover.WasAbandoned(slot, task, drain.StartedAt.ToDateTimeOffset()))
                {
                    waiting.Add((slot, task, HandoverCause.Drain, ""));
                }
            }
            else if (rebalance?.Targets.GetValueOrDefault(task.Id) is { } target && task.Observed == TaskState.Running
                && !plan.IsDirty(task) && !Handover.WasAbandoned(slot, task, rebalance.StartedAt.ToDateTimeOffset()))
            {
                isRebalancing = true;
                if (wanted.Count == 1)
                {
                    waiting.Add((slot, task, HandoverCause.Rebalance, target));
                }
            }
        }

        // Drains have a deadline, so they go first.
        foreach ((Slot slot, PlannedTask task, HandoverCause cause, string target) in
            waiting.OrderBy(static m => m.Cause).Take(plan.Settings.Parallelism - inProgress))
        {
            Handover.Begin(plan, slot, task, cause, target);
        }
        if (rebalance is not null && !isRebalancing)
        {
            plan.EndRebalance(rebalance);
        }
    }

    // The slots of an update count too, so that an update and a drain together take no more tasks out of service than either.
    private static bool IsInProgress(ServicePlan plan, List<PlannedTask> wanted)
    {
        if (wanted is not [.., PlannedTask task] || Succession.Of(task.Task) is null or { Cause: HandoverCause.NodeDown })
        {
            return false;
        }

        // A paused update retries its slot beside the task that serves, and may do so for days.
        if (wanted.Count > 1 && plan.HasFailedSpec && Succession.Of(task.Task)!.Cause == HandoverCause.Update)
        {
            return false;
        }
        if (wanted.Count > 1 || task.Observed != TaskState.Running)
        {
            return true;
        }
        DateTimeOffset pausedUntil = task.Task.ReportedAt() + plan.Settings.Delay;
        if (pausedUntil > plan.Now)
        {
            plan.Wake(pausedUntil);
        }
        return pausedUntil > plan.Now;
    }
}
