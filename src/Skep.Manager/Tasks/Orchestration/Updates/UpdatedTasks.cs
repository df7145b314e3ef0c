using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;

namespace Skep.Manager.Orchestration;

/// <summary>The tasks that an update has created. It watches them for early failures.</summary>
internal sealed class UpdatedTasks
{
    private readonly Dictionary<string, Watched> _tasks = new(StringComparer.Ordinal);

    /// <summary>How many tasks have failed.</summary>
    public int Failures { get; private set; }

    /// <summary>When the last task started running, or null.</summary>
    public DateTimeOffset? LastRunningAt { get; private set; }

    /// <summary>Adds a task that the update has just created.</summary>
    public void Add(SlotKey key, string taskId) => _tasks[taskId] = new(key);

    /// <summary>Adds the tasks that a global service has got on nodes that have rebooted. The update does not wait for those.</summary>
    public void AddReturned(ServicePlan plan, IEnumerable<Slot> slots)
    {
        var since = plan.Service.UpdateStatus?.StartedAt?.ToDateTimeOffset();
        foreach (Slot slot in slots)
        {
            if (slot is { Key.NodeId.Length: > 0, Tasks: [.., var stopped, { IsWanted: true, HasEnded: false } task] }
                && TaskErrors.IsMachineShutdown(stopped.Task.Status) && task.Task.CreatedAt() >= since && !plan.IsDirty(task))
            {
                _tasks.TryAdd(task.Id, new(slot.Key));
            }
        }
    }

    /// <summary>Adds a task that the update created under another leader.</summary>
    public void TakeOver(SlotKey key, PlannedTask task, TimeSpan monitor)
    {
        var watched = new Watched(key);
        _tasks[task.Id] = watched;
        if (task.Observed >= TaskState.Running && task.Observed != TaskState.Rejected)
        {
            // If the task has ended, its start time is unknown, so its creation time is used.
            watched.RunningAt = task.Observed == TaskState.Running ? task.Task.ReportedAt() : task.Task.CreatedAt();
            LastRunningAt = LastRunningAt > watched.RunningAt ? LastRunningAt : watched.RunningAt;
            watched.OverAt = task.HasEnded ? task.Task.ReportedAt() : null;
            watched.Counted = watched.OverAt - watched.RunningAt > monitor;
        }
    }

    /// <summary>The tasks that a shutdown stops in their monitor period. <see cref="Observe"/> forgets those that have ended.</summary>
    public IEnumerable<(SlotKey Key, string TaskId)> FindInterrupted(
        IReadOnlyDictionary<SlotKey, Slot> slots, DateTimeOffset now, TimeSpan monitor) =>
        from watched in _tasks
        where now - watched.Value.RunningAt <= monitor
        let task = slots.GetValueOrDefault(watched.Value.Key)?.Tasks.Find(t => t.Id == watched.Key)
        where TaskErrors.IsMachineShutdown(task?.Task.Status) || task?.Task.IsStoppingWithMachine() == true
        select (watched.Value.Key, watched.Key);

    /// <summary>Updates the states of the tasks.</summary>
    public void Observe(IReadOnlyDictionary<SlotKey, Slot> slots, DateTimeOffset now)
    {
        foreach ((string id, Watched watched) in _tasks.ToList())
        {
            PlannedTask? task = slots.GetValueOrDefault(watched.Key)?.Tasks.Find(t => t.Id == id);
            if (task is null or { Observed: TaskState.Orphaned }
                || (!task.IsWanted && (!task.HasEnded || task.Observed == TaskState.Shutdown)))
            {
                // A manager has stopped the task, for example to drain its node, or has removed its node, so its end is not a failure.
                _tasks.Remove(id);
                continue;
            }
            if (HasFinishedAsBefore(task, slots[watched.Key]))
            {
                _tasks.Remove(id);
                continue;
            }
            if (task.Observed == TaskState.Running && watched.RunningAt is null)
            {
                watched.RunningAt = now;
                LastRunningAt = now;
            }
            if (task.HasEnded)
            {
                watched.OverAt ??= now;
            }
        }
    }

    /// <summary>Returns tasks that ended before they ran, or while they were still monitored. Each is returned and counted once.</summary>
    public IEnumerable<string> NewFailures(DateTimeOffset now, TimeSpan monitor)
    {
        foreach ((string id, Watched watched) in _tasks)
        {
            if (watched.Counted || watched.OverAt is not { } overAt)
            {
                continue;
            }
            watched.Counted = true;
            if (watched.RunningAt is not { } runningAt || overAt - runningAt <= monitor)
            {
                Failures++;
                yield return id;
            }
        }
    }

    // A task that replaces a server must not exit. One that replaces a finished script may.
    private static bool HasFinishedAsBefore(PlannedTask task, Slot slot) => task.Observed == TaskState.Complete
        && ServiceDefaults.RestartConditionAfter(task.Task) != RestartPolicy.Types.RestartCondition.Any
        && slot.Tasks.TakeWhile(earlier => earlier.Id != task.Id).LastOrDefault() is { Observed: TaskState.Complete };

    private sealed class Watched(SlotKey key)
    {
        public SlotKey Key { get; } = key;

        public DateTimeOffset? RunningAt { get; set; }

        public DateTimeOffset? OverAt { get; set; }

        public bool Counted { get; set; }
    }
}
