using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Manager.Orchestration;

/// <summary>One slot in an update: a new task is created, it runs or ends, and the pause after it passes.</summary>
internal sealed class UpdatedSlot
{
    private string _taskId;

    private UpdatedSlot(SlotKey key, string taskId)
    {
        Key = key;
        _taskId = taskId;
    }

    /// <summary>Identifies the slot.</summary>
    public SlotKey Key { get; }

    /// <summary>The end of the pause after the slot; null until its task runs.</summary>
    public DateTimeOffset? PausedUntil { get; private set; }

    /// <summary>
    /// Creates the new task of a slot. The newest old task that has started keeps running until the new one can take over.
    /// </summary>
    public static UpdatedSlot Begin(ServicePlan plan, Slot slot, UpdateSettings settings, UpdatedTasks made)
    {
        List<PlannedTask> wanted = [.. slot.Wanted];
        PlannedTask? stays = wanted.FindLast(static t => t.Observed == TaskState.Running)
            ?? (settings.StartFirst ? wanted.FindLast(static t => !t.HasEnded) : wanted.FindLast(Handover.HasStarted));
        PlannedTask task = stays is null
            ? plan.Replace(slot, wanted, TaskState.Ready)
            : Handover.Begin(plan, slot, stays, HandoverCause.Update);

        made.Add(slot.Key, task.Id);
        return new(slot.Key, task.Id);
    }

    /// <summary>Continues with a slot that another leader started.</summary>
    public static UpdatedSlot TakeOver(Slot slot, PlannedTask task, UpdateSettings settings) => new(slot.Key, task.Id)
    {
        PausedUntil = task.Observed == TaskState.Running ? task.Task.ReportedAt() + settings.Delay : null,
    };

    /// <summary>Waits for the successor of a new task that was stopped before it had proved itself.</summary>
    public static UpdatedSlot Reopen(SlotKey key, string taskId) => new(key, taskId);

    /// <summary>Continues with the slot.</summary>
    /// <returns>True when the slot is done.</returns>
    public bool Step(ServicePlan plan, Slot? slot, UpdateSettings settings, UpdatedTasks made)
    {
        if (slot is null)
        {
            return true;
        }
        if (PausedUntil is null)
        {
            PlannedTask? task = Follow(plan, slot, made);
            if (task is not null && (task.Observed < TaskState.Running || task.Task.IsStoppingWithMachine()))
            {
                return false;
            }
            PausedUntil = plan.Now + settings.Delay;
        }
        if (PausedUntil > plan.Now)
        {
            plan.Wake(PausedUntil.Value);
            return false;
        }
        return true;
    }

    // The new task may have lost its node meanwhile, or been stopped with it; then wait for its replacement.
    private PlannedTask? Follow(ServicePlan plan, Slot slot, UpdatedTasks made)
    {
        PlannedTask? task = slot.Tasks.Find(t => t.Id == _taskId);
        if (task is not null && (task.IsWanted || task.HasEnded) && !TaskErrors.IsMachineShutdown(task.Task.Status))
        {
            return task;
        }
        task = slot.Tasks.FindLast(t => t.IsWanted && !plan.IsDirty(t));
        if (task is not null)
        {
            _taskId = task.Id;
            made.Add(slot.Key, _taskId);
        }
        return task;
    }
}
