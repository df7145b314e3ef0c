using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Orchestration.Updates;
using Skep.Manager.Pins;
using Skep.Manager.Scheduling;
using Skep.Manager.Shares;
using Skep.Manager.VolumeOperations;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using ServiceHealth = Skep.Specs.Convergence.ServiceHealth;

namespace Skep.Manager.Why;

/// <summary>
/// The cluster as one call sees it. It reads each part when an explanation first needs it, and holds the store only to copy references. So
/// parts may be a few commits apart. Not thread-safe.
/// </summary>
internal sealed class WhySnapshot(
    ClusterStore store, WaitingTasks waiting, SharedFleet fleet, Func<IReadOnlyList<NodeState>> states, DateTimeOffset now)
{
    private readonly Dictionary<string, SwarmTask[]> _tasks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TaskCounts> _counts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Node?> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Service?> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, JobSchedule?> _schedules = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredFailures?> _failures = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredRouteOutage?> _routeOutages = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredCanary?> _canaries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, RevisionView> _revisions = new(StringComparer.Ordinal);

    // By the object, because a call may have read two versions of a service.
    private readonly Dictionary<Service, ServiceHealth> _health = new(ReferenceEqualityComparer.Instance);

    /// <summary>The time of the call.</summary>
    public DateTimeOffset Now => now;

    /// <summary>The tasks that wait for their restart delay.</summary>
    public WaitingTasks Waiting => waiting;

    public IReadOnlyList<Node> Nodes => field ??= store.Read(static view => view.List<Node>().ToArray());

    private ILookup<string, Node> NodesByName => field ??= Nodes.ToLookup(static node => ObjectNames.Of(node));

    /// <summary>The nodes with their used resources, in the order of their ids. Calls share them, so they must not be modified.</summary>
    public IReadOnlyList<NodeState> States => field ??= states();

    /// <summary>Why a task's share cannot admit it; null if it can, or if no scheduler runs here.</summary>
    public RoleShortage? ShortageOf(TaskRequirements task) =>
        fleet.TryRead(f => f.Roles.Shortage(f.Roles.RoleOf(task.ServiceId), task.Quantities));

    /// <inheritdoc cref="ShareExplainer.OfHolder"/>
    public Reason? HolderFor(Service service) => fleet.TryRead(f => ShareExplainer.OfHolder(f.Roles, TaskRequirements.Of(service)));

    /// <summary>Requirements with the kinds of node that their networks are in use on, if a scheduler runs here.</summary>
    public TaskRequirements Tie(TaskRequirements task) =>
        task.Networks.Count == 0 ? task : fleet.TryRead(f => f.Networks.Tie(task)) ?? task;

    /// <summary>The requirements of a service's next task, including its networks.</summary>
    public TaskRequirements RequirementsOf(Service service) =>
        Tie(TaskRequirements.Of(service, store.Read(view => ServiceNetworks.Of(view, service.Spec))));

    /// <summary>What a task's volumes require of its node.</summary>
    public VolumeTies VolumesOf(SwarmTask task) =>
        store.Read(view => StoredVolumes.TiesOf(view, view.Get<Service>(task.ServiceId), task));

    public VolumeHold? HoldOn(string volume) => store.Read(view => StoredVolumes.Find(view, volume))?.Hold;

    public bool IsReleasedOn(string volume, string nodeId) =>
        store.Read(view => StoredVolumes.Find(view, volume))?.CopyOn(nodeId) is { Released: true };

    /// <summary>Whether a restore of the stack is running, or has failed after it changed data.</summary>
    public bool IsBlockedByRestore(string stack) => store.Read(view => IncompleteRestores.WhyBlocked(view, stack)) is not null;

    /// <summary>What pins a service besides named volumes, and which of its data a new task would not find.</summary>
    public List<Reason> DataNotesOf(Service service) => store.Read(view =>
    {
        var notes = new DataNotes(view, service);
        return notes.Risks(Now).Concat(notes.Pins()).ToList();
    });

    /// <summary>The operation on a volume that keeps a task from starting, or null.</summary>
    public StartBlocker? BlockerOf(SwarmTask task)
    {
        if (task.DesiredState >= TaskState.Running || Service(task.ServiceId) is not { } service)
        {
            return null;
        }
        Slot slot = SlotOf(task);
        PlannedTask planned = slot.Tasks.First(t => t.Id == task.Id);
        DateTimeOffset delayEnd = waiting.Find(task.ServiceId, task.Id)?.Until ?? new ServiceMemory().HeldUntil(slot, planned);
        StartBlocker? ofVolumes = store.Read(view => StartBlocker.OfVolumes(view, task));
        return StartBlocker.Find(slot, planned, new(service, ofVolumes, delayEnd, t => NodeOf(t.Task), Now));
    }

    /// <summary>What is wrong with the data for which a task waits on its node, or null.</summary>
    public VolumeWait? VolumeFaultOf(SwarmTask task) => task.IsWanted() && task.Observed() is >= TaskState.Assigned and <= TaskState.Ready
        ? store.Read(view => VolumeFaults.OfFileSystem(view, task) ?? VolumeFaults.Of(view, task) ?? VolumeFaults.OfWait(view, task))
        : null;

    /// <summary>What frameworks have reserved on nodes.</summary>
    public IReadOnlyList<StoredReservation> Reservations =>
        field ??= [.. store.Read(StoredShares.Reservations.All).Select(static r => r.Value)];

    /// <summary>Whether several nodes have a name, so that commands need an ID.</summary>
    public bool IsSharedNodeName(string name) => NodesByName[name].Count() > 1;

    /// <summary>A service, or null.</summary>
    public Service? Service(string id) => Once(_services, id, static (view, key) => view.Get<Service>(key));

    public SwarmTask[] TasksOf(string serviceId) => Once(_tasks, serviceId, static (view, key) => [.. view.TasksByService(key)]);

    /// <summary>The node of a task, or null.</summary>
    public Node? NodeOf(SwarmTask task) => FindNode(task.NodeId);

    public Node? FindNode(string id) => Once(_nodes, id, static (view, key) => view.Get<Node>(key));

    /// <summary>Whether a service is in a stack whose latest deployment has no step for it, as a rollback has none for jobs.</summary>
    public bool IsLeftOutOfDeployment(Service service) => StackLabels.StackOf(service.Spec.Annotations) is { } stack
        && store.Read(view => SharedKinds.Deployments.Find(view, SharedKinds.KeyOfStack(stack))) is { } latest
        && latest.Steps.All(step => step.ServiceId != service.Id);

    /// <summary>The drain of a node, or null.</summary>
    public StoredDrain? DrainOf(string nodeId) => store.Read(view => StoredMoves.Drains.Find(view, nodeId));

    /// <summary>Whether a task has not ended, and its node is down.</summary>
    public bool IsLost(SwarmTask task) => LostTasks.IsLost(task, NodeOf(task));

    /// <summary>The lost tasks of all services and frameworks.</summary>
    public IEnumerable<SwarmTask> AllLostTasks() => Nodes
        .Where(LostTasks.IsDown)
        .SelectMany(n => store.Read(view => view.TasksByNode(n.Id).ToArray()))
        .Where(static t => !t.HasEnded());

    /// <summary>The failures of a service; null if it has had none.</summary>
    public StoredFailures? FailuresOf(Service service) => Once(_failures, service.Id, ServiceFailures.Stored.Find);

    public StoredRouteOutage? RouteOutageOf(Service service) =>
        service.Spec.IsStopped() ? null : Once(_routeOutages, service.Id, RouteOutages.Stored.Find);

    public RevisionView RevisionsOf(Service service) =>
        _revisions.GetValueOrDefault(service.Id) ?? (_revisions[service.Id] = new(store, this, service));

    public bool IsCanary(SwarmTask task) => Once(_canaries, task.ServiceId, Canaries.Stored.Find)?.Slots.Contains(task.Slot) == true;

    /// <summary>The state of a scheduled job; null for other services.</summary>
    public JobSchedule? ScheduleOf(Service service) => service.Spec?.IsJob() != true ? null
        : _schedules.TryGetValue(service.Id, out JobSchedule? known) ? known
        : _schedules[service.Id] = JobSchedules.Of(service, store.Read(view => JobSchedules.Stored.Find(view, service.Id)), now);

    public ServiceHealth HealthOf(Service service) =>
        _health.GetValueOrDefault(service) ?? (_health[service] = ServiceHealth.Evaluate(Capture(service)));

    /// <summary>The crashes that make a service unstable; null if it is not. One that was scaled to zero cannot crash.</summary>
    public CrashSeries? InstabilityOf(Service service) =>
        service.Spec.WantsNoTasks() ? null : ServiceFailures.Instability(FailuresOf(service));

    /// <summary>Whether a service is global, and no node may run it.</summary>
    public bool HasNoEligibleNode(Service service)
    {
        if (!service.Spec.IsGlobal() || service.Spec.IsStopped() || TasksOf(service.Id).Any(task => task.IsWanted() && !IsLost(task)))
        {
            return false;
        }
        return !Nodes.Any(new NodeEligibility(RequirementsOf(service), Nodes, []).IsFor);
    }

    /// <summary>How many tasks a service should have, and has.</summary>
    public TaskCounts CountOf(Service service) => _counts.TryGetValue(service.Id, out TaskCounts? count)
        ? count
        : _counts[service.Id] = Count(service);

    /// <summary>The slot of a task. It has the task as it is given, even if the store has changed or removed it since.</summary>
    public Slot SlotOf(SwarmTask task)
    {
        SlotKey key = KeyOf(task);
        SwarmTask[] near = store.Read(
            view => (key.Slot > 0 ? view.TasksBySlot(task.ServiceId, key.Slot) : view.TasksByNode(task.NodeId)).ToArray());
        return Slot.Group(near.Where(t => t.ServiceId == task.ServiceId && t.Id != task.Id).Append(task), _ => key)[key];
    }

    /// <summary>The slot of a task: numbered, or identified by its node for a global service.</summary>
    public SlotKey KeyOf(SwarmTask task) => Service(task.ServiceId)?.Spec?.ModeCase switch
    {
        ServiceSpec.ModeOneofCase.Replicated or ServiceSpec.ModeOneofCase.ReplicatedJob => SlotKey.Numbered(task.Slot),
        null when task.Slot > 0 => SlotKey.Numbered(task.Slot),
        _ => SlotKey.OnNode(task.NodeId),
    };

    // A node still needs a task of a global service after the restart policy has given up on it.
    private TaskCounts Count(Service service)
    {
        TaskCounts count = TaskCounting.Of(service, TasksOf(service.Id), NodeOf);
        if (service.Spec.IsGlobal() && !service.Spec.IsStopped())
        {
            ulong abandoned = (ulong)HealthOf(service).View.Slots.Count(static slot => slot.IsAbandoned && !slot.Task.IsWanted());
            count.Nodes += abandoned;
            count.DesiredTasks += service.Spec.IsJob() ? 0 : abandoned;
        }
        return count;
    }

    private Specs.Convergence.ServiceSnapshot Capture(Service service)
    {
        var check = new DirtyCheck(service);

        // A global service has no slot on a node that has stopped matching its constraints.
        bool IsUpToDate(SwarmTask task, Node? node) =>
            !check.IsDirty(task, node) && !(service.Spec.IsGlobal() && TaskErrors.IsRejectedByEnforcer(task.Status));
        return HealthInputs.Capture(service, TasksOf(service.Id), NodeOf, IsUpToDate) with
        {
            IsUnstable = InstabilityOf(service) is not null,
            FailsRequests = RouteOutageOf(service) is not null,
            HasNoEligibleNode = HasNoEligibleNode(service),
            WaitsForData = task => VolumeFaultOf(task) is not null,
        };
    }

    private T Once<T>(Dictionary<string, T> known, string id, Func<IStoreView, string, T> read) =>
        known.TryGetValue(id, out T? value) ? value : known[id] = Read(id, read);

    // A method of its own, so that a cached value allocates no closure.
    private T Read<T>(string id, Func<IStoreView, string, T> read) => store.Read(view => read(view, id));
}
