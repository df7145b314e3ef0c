using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration.Updates;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Orchestration;

/// <summary>The part of the store that a plan for one service depends on, at one moment.</summary>
internal sealed class ServiceSnapshot
{
    private readonly Dictionary<string, Node?> _nodes;
    private readonly Dictionary<string, StoredDrain> _drains = new(StringComparer.Ordinal);

    /// <summary>Creates a snapshot from given objects.</summary>
    public ServiceSnapshot(
        string serviceId, Service? service, IReadOnlyList<SwarmTask> tasks, IEnumerable<Node> nodes, Cluster? cluster = null)
    {
        ServiceId = serviceId;
        Service = service;
        Tasks = tasks;
        Cluster = cluster;
        _nodes = nodes.ToDictionary(static n => n.Id, static n => (Node?)n, StringComparer.Ordinal);
    }

    private ServiceSnapshot(string serviceId, IStoreView view, Cluster? cluster, NetworkKinds? kinds)
    {
        ServiceId = serviceId;
        Cluster = cluster;
        Service = view.Get<Service>(serviceId);
        Tasks = [.. view.TasksByService(serviceId)];
        Schedule = JobSchedules.Stored.Find(view, serviceId);
        Canary = Canaries.Stored.Find(view, serviceId);
        _nodes = new(StringComparer.Ordinal);
        if (Service?.Spec?.ModeCase is ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob)
        {
            foreach (Node node in view.List<Node>())
            {
                _nodes[node.Id] = node;
            }
            var required = TaskRequirements.Of(Service, ServiceNetworks.Of(view, Service.Spec));
            Requirements = kinds?.Tie(required) ?? required;
        }
        foreach (SwarmTask task in Tasks)
        {
            if (task.NodeId.Length > 0 && !_nodes.ContainsKey(task.NodeId))
            {
                _nodes[task.NodeId] = view.Get<Node>(task.NodeId);
            }
        }
        foreach (Node node in Nodes.Where(StoredMoves.IsDrained))
        {
            if (StoredMoves.Drains.Find(view, node.Id) is { } drain)
            {
                _drains[node.Id] = drain;
            }
        }
        bool hasFoundData = ImageVolumes.Of(Service?.Spec).Count > 0 || HostBinds.NodeOf(Service?.Spec) is not null;
        foreach (SwarmTask task in Tasks.Where(t => t.IsWanted() && (hasFoundData || LocalVolumes.MountsAny(t.Spec))))
        {
            switch (StartBlocker.OfVolumes(view, task))
            {
                case StartBlocker.Held held:
                    Holds[task.Id] = held.Hold;
                    break;
                case StartBlocker.Misplaced:
                    Misplaced.Add(task.Id);
                    break;
            }
        }
        LeftBehind.UnionWith(Tasks
            .Where(t => NodeState.Holds(t) && TaskFacts.IsUnreachable(NodeOf(t.NodeId)) && VolumeHolds.IsLeftBehind(view, t))
            .Select(static t => t.Id));
        Rebalance = StoredMoves.Rebalances.Find(view, serviceId);
        HasMoves = Rebalance is not null || (_drains.Count > 0 && Tasks.Any(t => t.IsWanted() && _drains.ContainsKey(t.NodeId)));
    }

    public string ServiceId { get; }

    /// <summary>The service; null if it has been removed.</summary>
    public Service? Service { get; }

    /// <summary>The service's tasks, including its history.</summary>
    public IReadOnlyList<SwarmTask> Tasks { get; }

    /// <summary>The stored state of a scheduled job, or null.</summary>
    public JobSchedule? Schedule { get; }

    /// <summary>The record of the service's canaries, or null.</summary>
    public StoredCanary? Canary { get; }

    /// <summary>The cluster object, for default settings.</summary>
    public Cluster? Cluster { get; }

    /// <summary>For a global service that was read from the store: what its next task requires, including its networks.</summary>
    public TaskRequirements? Requirements { get; }

    /// <summary>The holds on the volumes of wanted tasks, by the task's ID.</summary>
    public Dictionary<string, VolumeHold> Holds { get; } = [];

    /// <summary>The IDs of the tasks that wait to start on a node without their volumes.</summary>
    public HashSet<string> Misplaced { get; } = [];

    /// <summary>The IDs of the lost tasks whose volumes were released or restored elsewhere.</summary>
    public HashSet<string> LeftBehind { get; } = [];

    /// <summary>The service's rebalance, or null.</summary>
    public StoredRebalance? Rebalance { get; }

    /// <summary>Whether a drain or a rebalance has tasks of the service left to move.</summary>
    public bool HasMoves { get; }

    /// <summary>For a global service all nodes, otherwise the nodes of its tasks.</summary>
    public IEnumerable<Node> Nodes => _nodes.Values.OfType<Node>();

    /// <summary>Reads a service from the store.</summary>
    public static ServiceSnapshot Of(string serviceId, IStoreView view, Cluster? cluster, NetworkKinds? kinds = null) =>
        new(serviceId, view, cluster, kinds);

    /// <summary>A node; null if it is gone or the id is empty.</summary>
    public Node? NodeOf(string nodeId) => _nodes.GetValueOrDefault(nodeId);

    /// <summary>The drain of a node; null if it is not drained, or without a deadline.</summary>
    public StoredDrain? DrainOf(string nodeId) => _drains.GetValueOrDefault(nodeId);
}
