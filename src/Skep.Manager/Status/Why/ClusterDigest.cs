using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Scheduling;
using Skep.Manager.Shares;
using Skep.Scheduling;
using Skep.Store;

namespace Skep.Manager.Why;

/// <summary>
/// Per-service and per-node task aggregates, cached between calls. A call reads the commits since the last call and recomputes only what
/// they touched. So results are current, and commits cost nothing while there are no queries. Thread-safe.
/// </summary>
internal sealed class ClusterDigest(ClusterStore store, WaitingTasks waiting, SharedFleet fleet, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ServiceDigest> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, NodeState> _nodes = new(StringComparer.Ordinal);

    // Global services, whose state also depends on which nodes there are.
    private readonly HashSet<string> _global = new(StringComparer.Ordinal);
    private string[]? _nodeIds;
    private ILookup<string, SwarmTask>? _reservations;
    private (long Running, long Waiting) _tasks;
    private ulong? _version;

    private ILookup<string, SwarmTask> Reservations => _reservations ??= store.Read(StoredShares.Reservations.All)
        .ToLookup(static r => r.Value.NodeId, static r => ReservationHold.Of(r.Key, r.Value), StringComparer.Ordinal);

    /// <summary>The cluster for one call.</summary>
    public WhySnapshot Snapshot() => new(store, waiting, fleet, Nodes, time.GetUtcNow());

    /// <summary>How many tasks were last reported as running, and how many wait for a node.</summary>
    public (long Running, long Waiting) Tasks()
    {
        lock (_gate)
        {
            CatchUp();
            return _tasks;
        }
    }

    /// <summary>The services that match a filter, unordered.</summary>
    public List<ServiceDigest> Services(Func<Service, bool> filter)
    {
        lock (_gate)
        {
            CatchUp();
            var explainer = new ServiceExplainer(Snapshot());
            Service[] all = store.Read(static view => view.List<Service>().ToArray());
            return [.. all.Where(filter).Select(s => _services.GetValueOrDefault(s.Id) ?? AddUp(s, explainer))];
        }
    }

    /// <summary>The nodes with their used resources, in the order of their ids. Calls share them, so they must not be modified.</summary>
    public IReadOnlyList<NodeState> Nodes()
    {
        lock (_gate)
        {
            CatchUp();
            _nodeIds ??= [.. Snapshot().Nodes.Select(static n => n.Id).Order(StringComparer.Ordinal)];
            return [.. _nodeIds.Select(id => _nodes.GetValueOrDefault(id) ?? AddUp(id)).OfType<NodeState>()];
        }
    }

    // Of the records that are stored by a service's ID, and on which its digest depends.
    private static string? ServiceIdOf(Resource record) => ServiceFailures.Stored.KeyOf(record) ?? RouteOutages.Stored.KeyOf(record)
        ?? JobSchedules.Stored.KeyOf(record) ?? ServiceData.Stored.KeyOf(record);

    private ServiceDigest AddUp(Service service, ServiceExplainer explainer)
    {
        ServiceDigest digest = explainer.Digest(service);
        if (service.Spec.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob)
        {
            // Whether a node is eligible then depends on where its networks are in use, which only the scheduler knows.
            if (digest.Count.DesiredTasks == 0 && service.Spec.Task?.Networks.Count > 0)
            {
                return digest;
            }
            _global.Add(service.Id);
        }
        return _services[service.Id] = digest;
    }

    private NodeState? AddUp(string nodeId)
    {
        (Node? node, SwarmTask[] tasks) = store.Read(view => (view.Get<Node>(nodeId), view.TasksByNode(nodeId).ToArray()));
        return node is null ? null : _nodes[nodeId] = NodeState.Of(node, tasks.Concat(Reservations[nodeId]));
    }

    // Sums may include commits after _version. The next call forgets these sums needlessly, but never keeps an outdated one.
    private void CatchUp()
    {
        ulong newest = store.Version;
        if (_version == newest)
        {
            return;
        }
        using StoreSubscription? missed = _version is { } seen ? store.SubscribeFrom(seen) : null;
        if (missed is null)
        {
            Reset();
            return;
        }
        while (_version < newest && missed.Commits.TryRead(out StoreCommit? commit))
        {
            foreach (StoreChange change in commit.Changes)
            {
                Note(change);
            }
            _version = commit.Version;
        }
    }

    private void Reset()
    {
        _services.Clear();
        _nodes.Clear();
        _global.Clear();
        (SwarmTask[] tasks, ulong version) = store.Read(view => (view.List<SwarmTask>().ToArray(), store.Version));
        (_nodeIds, _reservations, _tasks, _version) = (null, null, (0, 0), version);
        foreach (SwarmTask task in tasks)
        {
            Count(task, +1);
        }
    }

    private void Note(StoreChange change)
    {
        switch (change.Object)
        {
            case SwarmTask task:
                Note(task, change.Kind == StoreChangeKind.Remove ? -1 : +1);
                if (change.Old is SwarmTask old)
                {
                    Note(old, -1);
                }
                break;
            case Service service:
                _services.Remove(service.Id);
                _global.Remove(service.Id);
                break;
            case Resource resource when StoredShares.Reservations.Read(resource) is { Value.NodeId: var nodeId }:
                _nodes.Remove(nodeId);
                _reservations = null;
                break;
            case Resource resource when ServiceIdOf(resource) is { } serviceId:
                _services.Remove(serviceId);
                break;
            case Resource resource when StoredVolumes.Kind.KeyOf(resource) is not null:
                ForgetServicesNearVolume(resource);
                ForgetServicesNearVolume(change.Old as Resource);
                break;
            case Node node:
                if (NodeChanges.MatterToPlacedTasks(change.Kind, node, change.Old as Node))
                {
                    ForgetServicesOn(node.Id);
                }
                _nodes.Remove(node.Id);
                _nodeIds = change.Kind == StoreChangeKind.Update ? _nodeIds : null;
                foreach (string id in _global)
                {
                    _services.Remove(id);
                }
                _global.Clear();
                break;
        }
    }

    // A fault of a copy makes the tasks on its node wait, without a change to them.
    private void ForgetServicesNearVolume(Resource? record)
    {
        if (record is not null && StoredVolumes.Kind.Read(record) is { Value: var volume })
        {
            foreach (string nodeId in volume.Copies.Select(static copy => copy.NodeId))
            {
                ForgetServicesOn(nodeId);
            }
        }
    }

    // A task that has left the store since then has a commit of its own.
    private void ForgetServicesOn(string nodeId)
    {
        foreach (SwarmTask task in store.Read(view => view.TasksByNode(nodeId).ToArray()))
        {
            _services.Remove(task.ServiceId);
        }
    }

    private void Note(SwarmTask task, int sign)
    {
        _services.Remove(task.ServiceId);
        _nodes.Remove(task.NodeId);
        Count(task, sign);
    }

    private void Count(SwarmTask task, int sign)
    {
        _tasks.Running += task.Observed() == TaskState.Running ? sign : 0;
        _tasks.Waiting += task.IsWanted() && task.Observed() < TaskState.Assigned ? sign : 0;
    }
}
