using Docker.Swarmkit.V1;

namespace Skep.Manager.Orchestration;

/// <summary>
/// What the orchestrator remembers about a service between plans: restarts of its slots, when waiting tasks may start, and the current
/// update. A new leader can derive all of it from the store.
/// </summary>
internal sealed class ServiceMemory
{
    private readonly Dictionary<SlotKey, SlotHistory> _histories = [];
    private readonly Dictionary<string, WaitingTask> _waiting = new(StringComparer.Ordinal);

    /// <summary>The current update, or null.</summary>
    public Updater? Updater { get; set; }

    /// <summary>Whether the last plan found no update, handover or move in progress.</summary>
    public bool IsUpToDate { get; set; }

    /// <summary>The cooldown during which changes wait for the next plan, or null.</summary>
    public (DateTimeOffset From, DateTimeOffset Until)? Rest { get; set; }

    /// <summary>The history of a slot; the first call derives it from the slot's tasks.</summary>
    public SlotHistory HistoryOf(Slot slot)
    {
        if (!_histories.TryGetValue(slot.Key, out SlotHistory? history))
        {
            _histories[slot.Key] = history = SlotHistory.From(slot.Tasks);
        }
        return history;
    }

    /// <summary>Records when a waiting task may start.</summary>
    /// <param name="until">The start time.</param>
    /// <param name="attempt">The number of the restart if the restart policy limits them; otherwise 0.</param>
    public void Hold(string taskId, DateTimeOffset until, ulong attempt = 0) => _waiting[taskId] = new(until, attempt);

    /// <summary>The tasks that may not start yet.</summary>
    public Dictionary<string, WaitingTask> WaitingAt(DateTimeOffset now) =>
        _waiting.Where(w => w.Value.Until > now).ToDictionary(StringComparer.Ordinal);

    /// <summary>
    /// When a waiting task may start. If another leader has created it, the time is calculated: the slot's delay if the previous task has
    /// ended by itself, and no delay if it was stopped.
    /// </summary>
    public DateTimeOffset HeldUntil(Slot slot, PlannedTask task)
    {
        if (_waiting.TryGetValue(task.Id, out WaitingTask known))
        {
            return known.Until;
        }
        int at = slot.Tasks.IndexOf(task);
        PlannedTask? before = at > 0 ? slot.Tasks[at - 1] : null;
        DateTimeOffset until = task.Task.CreatedAt();
        ulong attempt = 0;
        if (before is { Observed: TaskState.Complete or TaskState.Failed or TaskState.Rejected })
        {
            SlotHistory history = HistoryOf(slot);

            // The failures of a paused update's spec do not delay the earlier one.
            bool isSameSpec = Equals(before.Task.SpecVersion, task.Task.SpecVersion);
            until += isSameSpec ? history.DelayOf(task.Task.Spec) : Specs.ServiceDefaults.RestartDelayOf(task.Task.Spec);
            attempt = history.AttemptsAt(task.Task.Spec?.Restart, task.Task.CreatedAt());
        }
        Hold(task.Id, until, attempt);
        return until;
    }

    /// <summary>Gives every slot its full number of restart attempts again.</summary>
    public void ForgetRestarts() => _histories.Clear();

    /// <summary>Forgets tasks and slots that are gone.</summary>
    public void Prune(IReadOnlyDictionary<SlotKey, Slot> slots)
    {
        foreach (SlotKey key in _histories.Keys.Where(k => !slots.ContainsKey(k)).ToList())
        {
            _histories.Remove(key);
        }
        if (_waiting.Count > (2 * slots.Count) + 64)
        {
            var present = slots.Values.SelectMany(static s => s.Tasks).Where(static t => t.IsWanted).Select(static t => t.Id).ToHashSet(
                StringComparer.Ordinal);
            foreach (string id in _waiting.Keys.Where(id => !present.Contains(id)).ToList())
            {
                _waiting.Remove(id);
            }
        }
    }
}
