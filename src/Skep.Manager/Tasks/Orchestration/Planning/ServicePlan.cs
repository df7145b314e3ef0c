using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration.Updates;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>
/// A plan for one service: what to write now, and when to plan again. The parts of the orchestrator add to it in turn. It has no clock,
/// randomness or store of its own.
/// </summary>
internal sealed class ServicePlan
{
    private readonly List<PlanStep> _steps = [];
    private readonly Func<string> _newId;

    /// <param name="newId">Creates ids for new tasks.</param>
    public ServicePlan(ServiceSnapshot snapshot, ServiceMemory memory, DateTimeOffset now, Func<string> newId)
    {
        Snapshot = snapshot;
        Memory = memory;
        Now = now;
        _newId = newId;
    }

    /// <summary>The service's state in the store.</summary>
    public ServiceSnapshot Snapshot { get; }

    /// <summary>The service. Use it only if the service has not been removed.</summary>
    public Service Service => Snapshot.Service ?? throw new InvalidOperationException($"service {Snapshot.ServiceId} no longer exists");

    /// <summary>What the orchestrator remembers about the service.</summary>
    public ServiceMemory Memory { get; }

    public DateTimeOffset Now { get; }

    /// <summary>When to plan again even if nothing changes, or null.</summary>
    public DateTimeOffset? WakeAt { get; private set; }

    /// <summary>Limits the slots that the plan adds. Replacements and the tasks of global jobs count, but never wait.</summary>
    public TaskBudget Budget { get; init; } = TaskBudget.Unlimited;

    /// <summary>How many slots are left for a later plan.</summary>
    public long Queued { get; private set; }

    /// <summary>What to write, in order.</summary>
    public IReadOnlyList<PlanStep> Steps => _steps;

    /// <summary>The final desired state of the service's tasks.</summary>
    public TaskState Goal => Service.Spec.ModeCase is ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob
        ? TaskState.Complete
        : TaskState.Running;

    /// <summary>The settings of the current or last update, which may be a rollback.</summary>
    public UpdateSettings Settings => field ??= UpdateSettings.Of(Service.Spec, Updater.IsRollback(Service));

    /// <summary>Whether an update has paused, so that the current spec is known to fail. A paused rollback has no better one.</summary>
    public bool HasFailedSpec => Service.UpdateStatus?.State == UpdateStatus.Types.UpdateState.Paused && Service.IsPausedByFailure();

    private DirtyCheck Check => field ??= new(Service);

    private DirtyCheck StableCheck => field ??= new(Canaries.Stable(Service));

    /// <summary>Whether an update must replace a task.</summary>
    public bool IsDirty(PlannedTask task) => (IsHeldBack(task.Task.Slot) ? StableCheck : Check).IsDirty(task.Task, NodeOf(task));

    /// <summary>Requests another plan at this time or earlier.</summary>
    public void Wake(DateTimeOffset at)
    {
        if (WakeAt is null || at < WakeAt)
        {
            WakeAt = at;
        }
    }

    /// <summary>Changes a task's desired state, unless it has this state or a later one already.</summary>
    public void Move(PlannedTask task, TaskState desired)
    {
        if (task.Desired < desired)
        {
            task.Desired = desired;
            _steps.Add(new TaskStep(Snapshot.ServiceId, [], [new(task.Id, desired)]));
        }
    }

    /// <summary>Returns how many of the missing slots may be filled now, and queues the others.</summary>
    public int Admit(ulong missing)
    {
        long requested = (long)Math.Min(missing, int.MaxValue);
        int admitted = Budget.Allows(requested);
        Queued = requested - admitted;
        return admitted;
    }

    /// <summary>Returns whether all missing slots may be filled now, which may exceed the budget. Otherwise it queues all.</summary>
    public bool AdmitTogether(int missing)
    {
        Queued = Budget.Allows(missing) > 0 ? 0 : missing;
        return Queued == 0;
    }

    public PlannedTask Create(Slot slot, TaskState desired) => Replace(slot, [], desired);

    /// <summary>Creates a task in a slot and shuts others down, in one step. The new task waits only for these.</summary>
    public PlannedTask Replace(
        Slot slot, IEnumerable<PlannedTask> old, TaskState desired, Succession? succession = null, string nodeId = "")
    {
        var moves = new List<TaskMove>();
        foreach (PlannedTask task in old)
        {
            if (task.Desired >= TaskState.Shutdown)
            {
                continue;
            }
            if (moves.Count == TaskStep.MaxChanges - 1)
            {
                // A slot normally has far fewer tasks; if not, the others are shut down in separate steps.
                Move(task, TaskState.Shutdown);
                continue;
            }
            task.Desired = TaskState.Shutdown;
            moves.Add(new(task.Id, TaskState.Shutdown));
        }
        SlotKey place = nodeId.Length > 0 ? slot.Key with { NodeId = nodeId } : slot.Key;
        Service template = IsHeldBack(place.Slot) ? Canaries.Stable(Service) : Service;
        var added = new PlannedTask(NewTask.Of(template, Snapshot.Cluster, place, desired, _newId(), Now));
        added.Task.Annotations = succession?.ToAnnotations();
        slot.Tasks.Add(added);
        Budget.Spend(1);
        Memory.Hold(added.Id, Now);
        _steps.Add(new TaskStep(Snapshot.ServiceId, [added.Task], moves));
        return added;
    }

    /// <summary>Gives a new task the spec of its predecessor. Only an update, which watches for failures, rolls out another.</summary>
    public void KeepSpec(PlannedTask old, PlannedTask added)
    {
        if (IsDirty(old))
        {
            (SwarmTask task, SwarmTask next) = (old.Task, added.Task);
            next.Spec = ImageVolumes.AddTo(task.Spec, Service.Spec, task.Slot);
            (next.SpecVersion, next.LogDriver) = (task.SpecVersion, task.LogDriver);
            (next.ServiceAnnotations, next.Endpoint) = (task.ServiceAnnotations, new() { Spec = task.Endpoint?.Spec });
        }
    }

    /// <summary>Changes the state of the service's update.</summary>
    public void Update(UpdateTransition transition, string message) =>
        _steps.Add(new UpdateStep(Snapshot.ServiceId, Service.Spec, transition, message));

    /// <summary>Removes the record of a rebalance that has nothing left to do.</summary>
    public void EndRebalance(StoredRebalance rebalance) => _steps.Add(new EndRebalanceStep(Snapshot.ServiceId, rebalance));

    /// <summary>Stores the state of a scheduled job if it has changed; null removes it.</summary>
    public void SetSchedule(JobSchedule? state)
    {
        if (!Equals(state, Snapshot.Schedule))
        {
            _steps.Add(new ScheduleStep(Snapshot.ServiceId, Snapshot.Service, Snapshot.Schedule, state));
        }
    }

    /// <summary>Removes the service itself.</summary>
    public void RemoveService() => _steps.Add(new RemoveServiceStep(Snapshot.ServiceId));

    /// <summary>The node of a task, or null.</summary>
    public Node? NodeOf(PlannedTask task) => Snapshot.NodeOf(task.Task.NodeId);

    private bool IsHeldBack(ulong slot) => Canaries.HoldsBack(Snapshot.Canary, Service) && !Snapshot.Canary.Slots.Contains(slot);
}
