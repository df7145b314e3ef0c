using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>Determines whether a slot has its task.</summary>
internal static class FilledSlots
{
    /// <summary>
    /// The tasks that fill a slot: those that should run, or the last one if its restart policy allows no successor (an update still
    /// replaces it). Empty if the slot needs a new task. During a rollback, slots without a successor get a new task, too, so that the
    /// service is complete again.
    /// </summary>
    public static IReadOnlyList<PlannedTask> Filling(ServicePlan plan, Slot slot)
    {
        List<PlannedTask> wanted = [.. slot.Wanted];
        if (wanted.Count > 0)
        {
            return wanted;
        }
        bool rollingBack = plan.Service.UpdateStatus?.State == UpdateStatus.Types.UpdateState.RollbackStarted;
        return !rollingBack && slot.Newest is { } last && !plan.Memory.HistoryOf(slot).MayRestart(last.Task) ? [last] : [];
    }
}
