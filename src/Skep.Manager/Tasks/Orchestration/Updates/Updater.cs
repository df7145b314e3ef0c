using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Updates the slots of a service to its spec, a few at a time. A state machine: each step takes the state of the store and the time, and
/// writes changes into the plan (facts: moby/swarmkit manager/orchestrator/update). Each spec has its own updater; a new leader rebuilds it
/// from the tasks that the update has created.
/// </summary>
internal sealed class Updater
{
    private readonly ServiceSpec _spec;
    private readonly UpdateSettings _settings;
    private readonly bool _rollback;
    private readonly bool _silent;
    private readonly int _total;
    private readonly Dictionary<SlotKey, UpdatedSlot> _working = [];
    private readonly HashSet<SlotKey> _done = [];
    private readonly UpdatedTasks _created = new();
    private bool _failed;
    private DateTimeOffset? _lastDoneAt;

    private Updater(Service service, bool silent, int total)
    {
        _spec = service.Spec;
        _rollback = IsRollback(service);
        _settings = UpdateSettings.Of(_spec, _rollback);
        _silent = silent;
        _total = total;
    }

    /// <summary>Starts an update, or resumes one that another leader started.</summary>
    /// <param name="plan">The plan, which receives the start of the update.</param>
    /// <param name="slots">All slots that the service keeps.</param>
    /// <param name="dirty">The slots that do not match the spec.</param>
    public static Updater Begin(ServicePlan plan, IReadOnlyCollection<Slot> slots, IReadOnlyCollection<Slot> dirty)
    {
        Service service = plan.Service;
        if (service.UpdateStatus is not { } status
            || status.State is not (UpdateStatus.Types.UpdateState.Updating or UpdateStatus.Types.UpdateState.RollbackStarted))
        {
            // A finished update leaves its status. Later changes to match the same spec, for example on a node that was paused, are made
            // without a new status.
            bool silent = service.UpdateStatus is not null;
            if (!silent)
            {
                plan.Update(UpdateTransition.Start, UpdateMessages.Started);
            }
            return new(service, silent, dirty.Count);
        }
        DateTimeOffset since = status.StartedAt?.ToDateTimeOffset() ?? plan.Now;
        var begun = slots
            .Except(dirty)
            .Select(slot => (Slot: slot, Task: slot.Tasks.Find(IsOfUpdate)))
            .Where(static s => s.Task is not null)
            .ToList();
        var updater = new Updater(service, false, dirty.Count + begun.Count);
        foreach ((Slot slot, PlannedTask? task) in begun)
        {
            updater.TakeOver(plan, slot, task!);
        }
        return updater;

        bool IsOfUpdate(PlannedTask task) =>
            task.Task.CreatedAt() >= since && !plan.IsDirty(task) && !TaskErrors.IsMachineShutdown(task.Task.Status);
    }

    /// <summary>Whether this is the update to the service's current spec.</summary>
    public bool IsFor(Service service) =>
        _rollback == IsRollback(service)
        && (_silent || service.UpdateStatus is not null)
        && (ReferenceEquals(_spec, service.Spec) || _spec.Equals(service.Spec));

    /// <summary>Whether the update has ended and can be discarded.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Continues as far as possible.</summary>
    public void Step(ServicePlan plan, IReadOnlyDictionary<SlotKey, Slot> slots, IReadOnlyCollection<Slot> dirty)
    {
        foreach ((SlotKey key, string taskId) in _created.FindInterrupted(slots, plan.Now, _settings.Monitor))
        {
            _working[key] = UpdatedSlot.Reopen(key, taskId);
        }
        _created.AddReturned(plan, slots.Values);
        _created.Observe(slots, plan.Now);
        foreach (UpdatedSlot slot in _working.Values.ToList())
        {
            if (slot.Step(plan, slots.GetValueOrDefault(slot.Key), _settings, _created))
            {
                _working.Remove(slot.Key);
                _lastDoneAt = plan.Now;
            }
        }
        if (!_failed)
        {
            _failed = HasFailed(plan);
        }
        if (_failed)
        {
            // Slots in progress are completed, but no new ones are started.
            IsOver = _working.Count == 0;
            return;
        }

        foreach (Slot slot in MemberUpdates.FindUrgent(plan, dirty, slots.Values).Where(slot => !_done.Contains(slot.Key)))
        {
            BeginSlot(plan, slot);
        }

        // A slot that no node has capacity for may hold the update up for long, so it comes last.
        bool waitsForMember = false;
        foreach (Slot slot in _working.Count < _settings.Parallelism ? dirty.OrderBy(IsUnplaceable) : Enumerable.Empty<Slot>())
        {
            if (_working.Count >= _settings.Parallelism)
            {
                break;
            }
            if (_done.Contains(slot.Key))
            {
                continue;
            }
            if (MemberUpdates.MustWait(plan, slot, slots.Values))
            {
                waitsForMember = true;
                continue;
            }
            BeginSlot(plan, slot);
        }
        if (waitsForMember)
        {
            plan.Wake(plan.Now + MemberUpdates.CheckInterval);
        }
        else if (_working.Count == 0 && plan.Queued == 0)
        {
            Monitor(plan);
        }
    }

    /// <summary>Whether the current or last update returns the service to its previous spec.</summary>
    public static bool IsRollback(Service service) => service.UpdateStatus?.State is
        UpdateStatus.Types.UpdateState.RollbackStarted
        or UpdateStatus.Types.UpdateState.RollbackPaused
        or UpdateStatus.Types.UpdateState.RollbackCompleted;

    // A rollback on request keeps the rejected spec as the previous one.
    public static bool IsAutomaticRollback(Service service) => IsRollback(service) && service.PreviousSpec is null;

    private static bool IsUnplaceable(Slot slot) => slot.Wanted.FirstOrDefault() is { Task: { NodeId: "", Status.Err.Length: > 0 } };

    private void BeginSlot(ServicePlan plan, Slot slot)
    {
        _done.Add(slot.Key);
        _working.Add(slot.Key, UpdatedSlot.Begin(plan, slot, _settings, _created));
    }

    private void TakeOver(ServicePlan plan, Slot slot, PlannedTask task)
    {
        _done.Add(slot.Key);
        _created.TakeOver(slot.Key, task, _settings.Monitor);
        if (_created.LastRunningAt is { } ran)
        {
            _lastDoneAt = ran + _settings.Delay;
        }
        if (!task.HasEnded && task.IsWanted)
        {
            var work = UpdatedSlot.TakeOver(slot, task, _settings);
            if (task.Observed < TaskState.Running || work.PausedUntil > plan.Now)
            {
                _working[slot.Key] = work;
            }
        }
    }

    private bool HasFailed(ServicePlan plan)
    {
        if (_silent || _settings.OnFailure == UpdateConfig.Types.FailureAction.Continue)
        {
            return false;
        }
        foreach (string taskId in _created.NewFailures(plan.Now, _settings.Monitor))
        {
            if ((float)_created.Failures / Math.Max(_total, 1) <= _settings.MaxFailureRatio)
            {
                continue;
            }
            bool canRollBack = !_rollback && plan.Service.PreviousSpec is not null;
            if (_settings.OnFailure == UpdateConfig.Types.FailureAction.Rollback && canRollBack)
            {
                plan.Update(UpdateTransition.RollBack, UpdateMessages.RolledBack(taskId));
            }
            else
            {
                // A rollback is never rolled back, and neither is a service without a previous spec.
                plan.Update(UpdateTransition.Pause, _rollback ? UpdateMessages.RollbackPaused(taskId) : UpdateMessages.Paused(taskId));
            }
            return true;
        }
        return false;
    }

    private void Monitor(ServicePlan plan)
    {
        // If nothing was done, there is nothing to monitor.
        DateTimeOffset until = _lastDoneAt is { } last ? last + _settings.Monitor : plan.Now;
        if (_silent || until <= plan.Now)
        {
            IsOver = true;
            if (!_silent)
            {
                plan.Update(UpdateTransition.Complete, _rollback ? UpdateMessages.RollbackCompleted : UpdateMessages.Completed);
            }
        }
        else
        {
            plan.Wake(until);
        }
    }
}
