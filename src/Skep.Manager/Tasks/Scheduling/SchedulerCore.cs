using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling.Contention;
using Skep.Manager.Shares;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Scheduling;

/// <summary>
/// The scheduler's state and decisions. It receives store changes and returns decisions. Pure: it has no clock and no store.
/// </summary>
internal sealed class SchedulerCore
{
    private readonly Dictionary<string, SwarmTask> _unassigned = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SwarmTask> _preassigned = new(StringComparer.Ordinal);
    private readonly FailureLog _failures = new();
    private readonly Placer _placer;
    private readonly Successors _successors;
    private readonly ShareClaims _claims;

    public SchedulerCore()
    {
        _placer = new(Fleet, _failures);
        _successors = new(Fleet, _placer);
        _claims = new(Fleet, _successors);
    }

    /// <summary>The nodes and their tasks.</summary>
    public Fleet Fleet { get; } = new();

    /// <summary>The records of volumes.</summary>
    public VolumePlacement Volumes { get; } = new();

    /// <summary>How many tasks the last round left waiting for the node of a volume.</summary>
    public int WaitingForVolumes { get; private set; }

    /// <summary>Whether the last round left tasks pending for lack of budget.</summary>
    public bool HasDeferred { get; private set; }

    /// <inheritdoc cref="ShareClaims.AreOpen"/>
    public bool HasOpenClaims => _claims.AreOpen;

    /// <summary>The number of pending tasks.</summary>
    public int Waiting => _unassigned.Count + _preassigned.Count;

    /// <summary>Loads the initial state.</summary>
    public static SchedulerCore From(IStoreLists view)
    {
        var core = new SchedulerCore();
        foreach (Node node in view.List<Node>())
        {
            core.Fleet.PutNode(node);
        }
        foreach (IStoreObject known in view.List<Service>().Concat<IStoreObject>(view.List<Resource>()))
        {
            core.Note(new(StoreChangeKind.Create, known, null), default);
        }
        foreach (SwarmTask task in view.List<SwarmTask>())
        {
            core.Put(task, null, default);
        }
        return core;
    }

    /// <summary>Processes a change.</summary>
    /// <returns>Whether pending tasks should be retried.</returns>
    public bool Note(StoreChange change, DateTimeOffset now)
    {
        bool matters = Apply(change, now);
        if (Waiting == 0)
        {
            Fleet.Unplaced = [];
            WaitingForVolumes = 0;
        }
        return matters && Waiting > 0;
    }

    /// <summary>Decides on the pending tasks. Decisions take effect in memory immediately; see <see cref="TakeBack"/>.</summary>
    public List<Decision> Decide(DateTimeOffset now, TaskBudget? budget = null) =>
        _successors.WhileRetired(() => Round(budget ?? TaskBudget.Unlimited, now));

    private List<Decision> Round(TaskBudget budget, DateTimeOffset now)
    {
        var decisions = new List<Decision>();
        var bound = new List<Unplaced>();
        foreach (SwarmTask task in _preassigned.Values.ToList())
        {
            _successors.WithoutPredecessor(task, () => DecidePreassigned(task, decisions, bound));
        }
        Volumes.BeginRound(_unassigned.Values);
        foreach (Placed nominated in _claims.BeginRound(_unassigned, now))
        {
            if (Volumes.Concerns(nominated.Task))
            {
                Volumes.Claim(nominated.Task, Fleet[nominated.Number].Node);
            }
            Assign(nominated, decisions);
        }
        var placement = new FairPlacement(Fleet, _placer, Volumes, _successors, _claims, budget, now);
        placement.Run(Groups(decisions));
        _successors.PlaceLeft(placement, now);
        placement.Placed.ForEach(placed => Assign(placed, decisions));
        decisions.AddRange(_claims.Preemptions);
        Explain(_unassigned.Values.Where(_claims.IsNominated), ShareClaims.NominatedStatus, decisions);

        int forVolumes = 0;
        var reasons = new Dictionary<SpecKey, string>();
        foreach ((TaskRequirements untied, List<SwarmTask> tasks, RoleShortage? shortage) in placement.Left)
        {
            TaskRequirements requested = Fleet.Networks.Tie(untied);
            VolumeWait? volume = shortage is null ? VolumeWait.Of(requested, StateOf) : null;
            forVolumes += volume is null ? 0 : tasks.Count;
            string why = shortage?.Status ?? volume?.Status ?? _claims.WhyHeld(requested) ?? WhyNoNode(requested, tasks[0], reasons);
            Explain(tasks, why, decisions, volume);
        }
        WaitingForVolumes = forVolumes;
        Explain(placement.Deferred.SelectMany(static d => d.Tasks), why: "", decisions);
        HasDeferred = placement.Deferred.Count > 0;
        Fleet.Unplaced =
        [
            .. bound.GroupBy(static u => (u.Requested.ServiceId, u.LacksClusterCapacity))
                .Select(static all => all.First() with { Tasks = all.Count(), NodeIds = [.. all.SelectMany(static u => u.NodeIds!)] }),
            .. placement.Left.Where(static left => left.Shortage is not { IsKeptForOthers: false })
                .Select(left => new Unplaced(Fleet.Networks.Tie(left.Requested), left.Tasks.Count, left.Shortage is not null)),
            .. placement.Deferred.Select(static d => new Unplaced(d.Requested, d.Tasks.Count, LacksClusterCapacity: false)),
        ];
        return decisions;
    }

    /// <summary>Reverts a decision that was not written: the task is pending again.</summary>
    public void TakeBack(Decision decision)
    {
        if (decision.PreemptedFor is not null)
        {
            _claims.Occupants.Preempted.Remove(decision.Task.Id);
            return;
        }
        Fleet.Remove(decision.Task.Id);
        Fleet.Networks.Release(decision.Task.Id);
        Enqueue(decision.Task);
    }

    /// <summary>Forgets a decision whose task was removed.</summary>
    public bool Forget(string taskId)
    {
        _successors.Forget(taskId);
        _claims.Occupants.Forget(taskId);
        Fleet.Networks.Release(taskId);
        bool waited = _unassigned.Remove(taskId) | _preassigned.Remove(taskId);
        return Fleet.Remove(taskId) || waited;
    }

    private void Assign(Placed placed, List<Decision> decisions)
    {
        _unassigned.Remove(placed.Task.Id);
        decisions.Add(Decision.Assign(placed.Task, Fleet[placed.Number].Node, placed.Given));
    }

    private bool Apply(StoreChange change, DateTimeOffset now)
    {
        bool isRemoved = change.Kind == StoreChangeKind.Remove;
        switch (change.Object)
        {
            case SwarmTask task:
                return isRemoved ? Forget(task.Id) : Put(task, change.Old as SwarmTask, now);
            case Node node when isRemoved:
                Fleet.RemoveNode(node.Id);
                return true;
            case Node node:
                Fleet.PutNode(node);
                return true;
            case Network network when isRemoved:
                Fleet.Networks.RemoveNetwork(network.Id);
                return false;
            case Service service:
                _claims.Occupants.PutService(service, isRemoved);
                return Fleet.Roles.SetRoleOf(service.Id, isRemoved ? RolePaths.None : SkepLabels.Of(service).Share)
                    | Volumes.PutService(service.Id, isRemoved ? null : service);
            case Resource resource when StoredVolumes.Kind.Read(resource) is (_, StoredVolume volume):
                Volumes.PutRecord(isRemoved ? new() { Name = volume.Name } : volume);
                return true;
            case Resource resource when StoredShares.Roles.Read(resource) is (_, RoleSetting role):
                Fleet.Roles.Set(role.Name, isRemoved ? null : role);
                return true;
            case Resource resource when StoredShares.Reservations.Read(resource) is (string key, StoredReservation reservation):
                SwarmTask hold = ReservationHold.Of(key, reservation);

                // The fleet may have freed it before the commit, so a removal always matters.
                return (isRemoved ? Forget(hold.Id) : Put(hold, null, now)) || isRemoved;
            default:
                return false;
        }
    }

    private bool Put(SwarmTask task, SwarmTask? old, DateTimeOffset now)
    {
        _successors.Note(task);
        Fleet.Networks.Put(task);
        TaskState state = task.Status?.State ?? TaskState.New;
        if (state < TaskState.Pending && !NodeState.Holds(task))
        {
            return false;
        }
        if (state > TaskState.Running)
        {
            bool justFailed = state is TaskState.Failed or TaskState.Rejected
                && old?.Status?.State <= TaskState.Running && task.NodeId.Length > 0 && FrameworkTasks.FrameworkOf(task) is null;

            // Starts that time out are too slow to ever add up within the log's window.
            string error = task.Status!.Err;
            bool rejectsNextTask = state == TaskState.Rejected && (TaskErrors.IsDiskFull(error) || TaskErrors.IsBindSourceMissing(error));
            bool isNodeToBlame = TaskErrors.IsStartTimeout(error) || rejectsNextTask;
            int weight = isNodeToBlame ? FailureLog.Enough : 1;
            for (int i = 0; justFailed && i < weight; i++)
            {
                _failures.Add(SpecKey.Of(task), task.NodeId, now);
            }
            return Forget(task.Id);
        }
        if (NodeState.Holds(task))
        {
            _unassigned.Remove(task.Id);
            _preassigned.Remove(task.Id);
            Fleet.Put(task);
            _claims.Occupants.Put(task);
            // A task that is no longer wanted stops counting toward the maximum replicas per node.
            return old is not null && NodeState.IsActive(old) != NodeState.IsActive(task);
        }
        bool onlyTheReasonChanged = IsWaiting(task.Id) && old is not null
            && old.DesiredState == task.DesiredState && old.Status?.Err != task.Status!.Err;
        Enqueue(task);
        return !onlyTheReasonChanged;
    }

    // Tasks with volumes are alone in their groups, and those whose volumes have no node yet have the same reason.
    private string WhyNoNode(TaskRequirements requested, SwarmTask task, Dictionary<SpecKey, string> known) =>
        !requested.Volumes.IsEmpty || task.SpecVersion is null ? NoSuitableNode.Of(requested, Fleet.Nodes).ToString()
        : known.TryGetValue(SpecKey.Of(task), out string? reason) ? reason
        : known[SpecKey.Of(task)] = NoSuitableNode.Of(requested, Fleet.Nodes).ToString();

    private NodeState? StateOf(string nodeId) => Fleet.NumberOf(nodeId) is >= 0 and var number ? Fleet[number] : null;

    private bool IsWaiting(string taskId) => _unassigned.ContainsKey(taskId) || _preassigned.ContainsKey(taskId);

    private void Enqueue(SwarmTask task)
    {
        _unassigned.Remove(task.Id);
        _preassigned.Remove(task.Id);
        // Tasks that only await removal are left to the reaper.
        if (task.DesiredState < TaskState.Remove)
        {
            (task.NodeId.Length == 0 ? _unassigned : _preassigned)[task.Id] = task;
        }
    }

    private void DecidePreassigned(SwarmTask task, List<Decision> decisions, List<Unplaced> unplaced)
    {
        if (!NodeState.IsActive(task))
        {
            _preassigned.Remove(task.Id);
            decisions.Add(Decision.ShutDown(task));
            return;
        }
        int number = Fleet.NumberOf(task.NodeId);
        if (number < 0)
        {
            // The node is gone; the orchestrator will handle the task.
            return;
        }
        TaskRequirements requested = Fleet.Networks.Tie(TaskRequirements.Of(task));
        NodeState node = Fleet[number];
        FeasibilityFilters failure = Feasibility.FirstFailure(requested, node);
        RoleShortage? shortage = Fleet.Roles.Shortage(Fleet.Roles.RoleOf(task.ServiceId), requested.Quantities);
        if (failure == FeasibilityFilters.None && shortage is null)
        {
            _preassigned.Remove(task.Id);
            decisions.Add(Decision.Confirm(task, node.Node, Fleet.Place(task.Id, requested, number)));
            return;
        }
        Explain([task], shortage?.Status ?? NoSuitableNode.Of(failure), decisions);
        if (shortage is not { IsKeptForOthers: false })
        {
            unplaced.Add(new(requested, 1, shortage is not null, [task.NodeId]));
        }
    }

    // Groups of tasks with identical requirements; tasks without a spec version are compared by spec. The service that has waited longest
    // comes first. Within it, the newest group and the lowest slots come first: otherwise outdated tasks would take the capacity that an
    // update frees, and the update would never finish.
    private IEnumerable<List<SwarmTask>> Groups(List<Decision> decisions)
    {
        var groups = new Dictionary<(SpecKey Key, TaskSpec? Spec, string? Alone), List<SwarmTask>>();
        foreach (SwarmTask task in _unassigned.Values.Where(t => !_claims.IsNominated(t)))
        {
            if (!NodeState.IsActive(task))
            {
                decisions.Add(Decision.ShutDown(task));
                continue;
            }
            (SpecKey, TaskSpec?, string?) key =
                (SpecKey.Of(task), task.SpecVersion is null ? task.Spec : null, Volumes.Concerns(task) ? task.Id : null);
            if (!groups.TryGetValue(key, out List<SwarmTask>? group))
            {
                groups[key] = group = [];
            }
            group.Add(task);
        }
        foreach (Decision decision in decisions)
        {
            _unassigned.Remove(decision.Task.Id);
        }
        return groups.Values
            .Select(g => (Group: g, Oldest: g.Min(t => t.Meta?.CreatedAt?.ToDateTimeOffset() ?? default)))
            .OrderBy(g => g.Oldest)
            .GroupBy(g => g.Group[0].ServiceId.Length > 0 ? g.Group[0].ServiceId : g.Group[0].Id)
            .SelectMany(
                service => service.OrderByDescending(g => g.Oldest).ThenBy(g => g.Group[0].Slot),
                (_, g) => g.Group.OrderBy(t => t.Slot).ToList());
    }

    private static void Explain(IEnumerable<SwarmTask> tasks, string why, List<Decision> decisions, VolumeWait? volume = null)
    {
        foreach (SwarmTask task in tasks)
        {
            if (task.Status.Err != why)
            {
                decisions.Add(Decision.Wait(task, why) with { Volume = volume });
            }
        }
    }
}
