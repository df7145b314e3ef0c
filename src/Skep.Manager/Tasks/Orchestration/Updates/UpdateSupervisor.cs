using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>Starts, continues and replaces the update of a service.</summary>
internal static class UpdateSupervisor
{
    /// <summary>Updates the slots of a service to its spec, at the speed of its update settings.</summary>
    /// <param name="all">All slots that have tasks.</param>
    /// <param name="kept">The filled slots on nodes that accept updates.</param>
    public static void Update(ServicePlan plan, IReadOnlyDictionary<SlotKey, Slot> all, IReadOnlyList<Slot> kept)
    {
        Service service = plan.Service;
        List<Slot> dirty = [.. kept.Where(slot => !HasCurrentTask(plan, slot))];

        UpdateStatus.Types.UpdateState? state = service.UpdateStatus?.State;
        ServiceMemory memory = plan.Memory;
        memory.IsUpToDate = false;
        if (memory.Updater is { } running && !running.IsFor(service))
        {
            memory.Updater = null;
        }
        if (memory.Updater is null)
        {
            bool paused = state is UpdateStatus.Types.UpdateState.Paused or UpdateStatus.Types.UpdateState.RollbackPaused;
            bool inProgress = state is UpdateStatus.Types.UpdateState.Updating or UpdateStatus.Types.UpdateState.RollbackStarted;
            if (paused || (dirty.Count == 0 && !inProgress))
            {
                memory.IsUpToDate = !plan.Snapshot.HasMoves && kept.All(static s => s.Tasks.Count == 1 || s.Wanted.Count() <= 1);
                return;
            }
            memory.Updater = Updater.Begin(plan, kept, dirty);
        }
        memory.Updater.Step(plan, all, dirty);
        if (memory.Updater.IsOver)
        {
            memory.Updater = null;
        }
    }

    // False if an update must still create a task with the current spec.
    private static bool HasCurrentTask(ServicePlan plan, Slot slot)
    {
        IReadOnlyList<PlannedTask> filling = FilledSlots.Filling(plan, slot);
        if (filling.Count == 0 || filling.Any(t => !plan.IsDirty(t)))
        {
            return true;
        }

        // The new task failed beside the old one, and its restart policy allows no other. Only the next update tries again.
        return plan.Service.UpdateStatus?.StartedAt is { } since && Handover.WasAbandoned(slot, filling[0], since.ToDateTimeOffset())
            && slot.Newest is { Observed: TaskState.Complete or TaskState.Failed or TaskState.Rejected } last && !plan.IsDirty(last);
    }
}
