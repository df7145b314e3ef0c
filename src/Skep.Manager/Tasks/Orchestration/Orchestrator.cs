using Docker.Swarmkit.V1;
using Skep.Manager.Loops;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Creates and stops tasks until every service matches its spec. It only records which services have changed, and then decides from their
/// complete state in the store. So duplicate or late commits, and a new leader, do no harm.
/// </summary>
internal sealed class Orchestrator(ClusterStore store, TimeProvider time, Func<string> newId, WaitingTasks waiting) : StoreWorker
{
    /// <summary>A service with more tasks than this has a cooldown between plans.</summary>
    public const int LargeService = 1_000;

    /// <summary>With this many tasks in flight, further slots are queued. A large cluster allows more.</summary>
    public const int MaxInFlight = 2_000;

    private static readonly TimeSpan RestPerTask = TimeSpan.FromMicroseconds(20);

    private readonly Dictionary<string, ServiceMemory> _memories = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _wakes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _dirtyServices = new(StringComparer.Ordinal);
    private readonly HashSet<string> _dirtyNodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _globalServices = new(StringComparer.Ordinal);
    private readonly HashSet<string> _globalServicesOnNetworks = new(StringComparer.Ordinal);
    private readonly TaskWindow _window = new(MaxInFlight, TaskState.New);
    private NetworkKinds _networks = new();
    private bool _areVolumesDirty;
    private DateTimeOffset _lastStep;

    public override DateTimeOffset? NextWake =>
        _dirtyServices.Count > 0 || _dirtyNodes.Count > 0 || _areVolumesDirty || time.GetUtcNow() < _lastStep ? DateTimeOffset.MinValue
        : waiting.Queue.Tasks > 0 ? (_window.IsOpen ? DateTimeOffset.MinValue : _wakes.Values.Append(_window.NextSweep).Min())
        : _wakes.Count > 0 ? _wakes.Values.Min()
        : null;

    public override void Load(IStoreLists view)
    {
        _memories.Clear();
        waiting.Clear();
        _wakes.Clear();
        _dirtyServices.Clear();
        _dirtyNodes.Clear();
        _globalServices.Clear();
        _globalServicesOnNetworks.Clear();
        _networks = new();
        _window.Load(view, time.GetUtcNow());
        _dirtyServices.UnionWith(JobSchedules.Stored.Keys(view));
        foreach (Node node in view.List<Node>())
        {
            _networks.PutNode(node);
        }
        foreach (Service service in view.List<Service>())
        {
            Note(service);
            TrackNetworks(new(StoreChangeKind.Create, service, null));
        }
        foreach (SwarmTask task in view.List<SwarmTask>())
        {
            _networks.Put(task);

            // Finds tasks whose service was removed while there was no leader.
            if (task.ServiceId.Length > 0)
            {
                _dirtyServices.Add(task.ServiceId);
            }
        }
    }

    public override bool Concerns(StoreChange change) => change.Object is SwarmTask or Node or Service or Network or Resource;

    public override void Observe(StoreCommit commit)
    {
        long kinds = _networks.Version;
        DateTimeOffset now = time.GetUtcNow();
        foreach (StoreChange change in commit.Changes)
        {
            TrackNetworks(change);
            _window.Note(change, now);
            if (change.Object is Service && _memories.TryGetValue(change.Object.Id, out ServiceMemory? memory))
            {
                // Changes requested by a user skip the cooldown.
                memory.Rest = null;
            }
            switch (change.Object)
            {
                case SwarmTask { ServiceId.Length: > 0 } task when Matters(change.Kind, task, change.Old as SwarmTask):
                    _dirtyServices.Add(task.ServiceId);
                    break;
                case Service service when change.Kind == StoreChangeKind.Remove:
                    _globalServices.Remove(service.Id);
                    _dirtyServices.Add(service.Id);
                    break;
                case Service service:
                    Note(service);
                    break;
                case Resource resource when JobSchedules.Stored.KeyOf(resource) is { } jobId:
                    _dirtyServices.Add(jobId);
                    break;
                case Resource resource when StoredMoves.Drains.Read(resource) is (string nodeId, _):
                    _dirtyNodes.Add(nodeId);
                    break;
                case Resource resource when StoredMoves.Rebalances.Read(resource) is (string serviceId, _):
                    _dirtyServices.Add(serviceId);
                    break;
                case Resource resource when StoredVolumes.ServiceHolds.KeyOf(resource) is { } serviceId:
                    _dirtyServices.Add(serviceId);
                    break;
                case Resource resource when IsHeldOrMoved(resource) || IsHeldOrMoved(change.Old as Resource):
                    _areVolumesDirty = true;
                    break;
                case Node node when NodeChanges.Matter(change.Kind, node, change.Old as Node):
                    _dirtyServices.UnionWith(_globalServices);
                    if (NodeChanges.MatterToPlacedTasks(change.Kind, node, change.Old as Node))
                    {
                        _dirtyNodes.Add(node.Id);
                    }
                    break;
            }
        }
        if (_networks.Version != kinds)
        {
            _dirtyServices.UnionWith(_globalServicesOnNetworks);
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        DateTimeOffset now = time.GetUtcNow();
        foreach ((string id, DateTimeOffset wake) in _wakes)
        {
            // After the clock has stepped back, a wake time may be far away.
            if (wake <= now || now < _lastStep)
            {
                _dirtyServices.Add(id);
            }
        }
        _lastStep = now;
        if (_areVolumesDirty)
        {
            _areVolumesDirty = false;
            _dirtyServices.UnionWith(store.Read(static view => view.List<Service>()
                .Where(static s => LocalVolumes.AreMountedBy(s) || LocalVolumes.MountsAny(s.PreviousSpec?.Task))
                .Select(static s => s.Id).ToList()));
        }
        MarkServicesOfNodes();

        // While the window is closed, small services try the reserve at each sweep.
        bool isSweep = now >= _window.NextSweep;
        TaskBudget budget = _window.BudgetAt(now);
        bool servesQueue = waiting.Queue.Tasks > 0 && (_window.IsOpen || isSweep);
        if (_dirtyServices.Count > 0 || servesQueue)
        {
            await store.BatchAsync(PlanRound(servesQueue ? waiting.Queue.InTurn(_window.IsOpen) : [], budget, now), Write, ct);
        }
    }

    private List<PlanStep> PlanRound(IEnumerable<string> queued, TaskBudget budget, DateTimeOffset now)
    {
        var steps = new List<PlanStep>();
        Cluster? cluster = store.Read(static view => view.List<Cluster>().FirstOrDefault());

        // One read for each service, because a read blocks writers.
        void PlanService(string id) => Plan(store.Read(view => ServiceSnapshot.Of(id, view, cluster, _networks)), budget, now, steps);

        // The queue goes first, so that a change of a service does not put it ahead of those that wait.
        foreach (string id in queued.Where(id => budget.Allows(waiting.Queue.TasksOf(id)) > 0))
        {
            _dirtyServices.Remove(id);
            PlanService(id);
        }
        foreach (string id in _dirtyServices.Order(StringComparer.Ordinal))
        {
            if (!TryPostpone(id, now))
            {
                PlanService(id);
            }
        }
        _dirtyServices.Clear();
        return steps;
    }

    private void Write(WriteTransaction tx, PlanStep step)
    {
        // The next leader recognizes the tasks of an update by their not being older than it.
        DateTimeOffset now = tx.Now;
        PlanWriter.Write(tx, step, now);
        foreach (SwarmTask task in (step as TaskStep)?.Create ?? [])
        {
            if (tx.Get<SwarmTask>(task.Id) is not null)
            {
                _window.Put(task, now);
            }
        }
    }

    private static bool IsHeldOrMoved(Resource? resource) => resource is not null && StoredVolumes.Kind.Read(resource) is (_, var volume)
        && (volume.Hold is not null || volume.Copies.Any(static copy => copy.Released));

    // Not every change of a task needs a decision: only updates and handovers wait for a task to be placed, ready or running.
    private bool Matters(StoreChangeKind kind, SwarmTask task, SwarmTask? old) =>
        kind != StoreChangeKind.Update
        || old is null
        || task.HasEnded()
        || task.DesiredState != old.DesiredState
        || (task.DesiredState == TaskState.Ready && task.NodeId != old.NodeId)
        || ((task.Observed() is TaskState.Ready or TaskState.Running || task.NodeId != old.NodeId || task.Status?.Err != old.Status?.Err
                || (old.Observed() < TaskState.Assigned && task.Observed() >= TaskState.Assigned))
            && _memories.GetValueOrDefault(task.ServiceId) is not { IsUpToDate: true });

    private void TrackNetworks(StoreChange change)
    {
        switch (change.Object, change.Kind == StoreChangeKind.Remove)
        {
            case (SwarmTask task, false):
                _networks.Put(task);
                break;
            case (SwarmTask task, true):
                _networks.Release(task.Id);
                break;
            case (Node node, false):
                _networks.PutNode(node);
                break;
            case (Node node, true):
                _networks.RemoveNode(node.Id);
                break;
            case (Service service, false) when service.Spec?.IsGlobal() == true && SpecReferences.NetworksOf(service.Spec).Any():
                _globalServicesOnNetworks.Add(service.Id);
                break;
            case (Service service, _):
                _globalServicesOnNetworks.Remove(service.Id);
                break;
            case (Network network, true):
                _networks.RemoveNetwork(network.Id);
                break;
        }
    }

    private void MarkServicesOfNodes()
    {
        foreach (string nodeId in _dirtyNodes)
        {
            _dirtyServices.UnionWith(
                store.Read(view => view.TasksByNode(nodeId).Select(static t => t.ServiceId).Where(static id => id.Length > 0).ToList()));
        }
        _dirtyNodes.Clear();
    }

    // A plan walks all tasks of its service. So a large service has a cooldown after each, and the next plan covers all changes made
    // meanwhile.
    private bool TryPostpone(string id, DateTimeOffset now)
    {
        DateTimeOffset wake = _wakes.GetValueOrDefault(id, DateTimeOffset.MaxValue);
        if (wake <= now || _memories.GetValueOrDefault(id)?.Rest is not { } rest || now < rest.From || now >= rest.Until)
        {
            return false;
        }
        _wakes[id] = wake < rest.Until ? wake : rest.Until;
        return true;
    }

    private void Plan(ServiceSnapshot snapshot, TaskBudget budget, DateTimeOffset now, List<PlanStep> steps)
    {
        string id = snapshot.ServiceId;
        if (!_memories.TryGetValue(id, out ServiceMemory? memory))
        {
            _memories[id] = memory = new();
        }
        ServicePlan plan = ServicePlanner.Plan(snapshot, memory, budget, now, newId);
        memory.Rest = snapshot.Tasks.Count > LargeService ? (now, now + (RestPerTask * snapshot.Tasks.Count)) : null;
        steps.AddRange(plan.Steps);
        waiting.Set(id, memory.WaitingAt(now));
        waiting.Queue.Set(id, plan.Queued);
        _wakes.Remove(id);
        if (plan.WakeAt is { } wake)
        {
            _wakes[id] = wake;
        }
        if (snapshot is { Service: null, Tasks.Count: 0 })
        {
            _memories.Remove(id);
            waiting.Forget(id);
        }
    }

    private void Note(Service service)
    {
        _dirtyServices.Add(service.Id);
        if (service.Spec?.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob)
        {
            _globalServices.Add(service.Id);
        }
        else
        {
            _globalServices.Remove(service.Id);
        }
    }
}
