using System.Diagnostics.Metrics;
using Docker.Swarmkit.V1;
using Skep.Agent;
using Skep.Api;
using Skep.Identity;
using Skep.Raft;
using Skep.Store;
using Skep.Store.Durability;
using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Node.Metrics;

/// <summary>A node's metrics, collected on demand.</summary>
internal static class NodeMetrics
{
    public const string MeterName = "Skep";

    /// <summary>The coordination service's metrics.</summary>
    public const string CoordinationMeterName = "Skep.Coordination";

    /// <summary>A service's group in the manager's log.</summary>
    public static Meter OfService(ServiceGroup service)
    {
        var meter = new Meter(MeterName);
        AddGroup(meter, $"skep.{service.Name}.raft", service.Members, () => service.Group.Metrics);
        return meter;
    }

    /// <summary>The manager's log and store.</summary>
    public static Meter OfManager(DurableStore store)
    {
        var meter = new Meter(MeterName);
        AddGroup(meter, "skep.raft", store.Members, () => store.Metrics);
        meter.CreateObservableGauge(
            "skep.raft.last_sync", () => store.Metrics.LastSyncTime.TotalSeconds, "s", "Duration of the last fdatasync");
        meter.CreateObservableCounter("skep.raft.syncs", () => store.Metrics.Syncs, description: "fdatasync calls");
        meter.CreateObservableGauge("skep.store.objects", () => Objects(store), description: "Objects in the store");
        meter.CreateObservableGauge("skep.store.nodes", () => Nodes(store), description: "Nodes by state");
        meter.CreateObservableGauge("skep.store.tasks", () => Tasks(store), description: "Tasks by state");
        return meter;
    }

    /// <summary>The agent's reports.</summary>
    public static Meter OfAgent(NodeAgent agent)
    {
        var meter = new Meter(MeterName);
        meter.CreateObservableGauge(
            "skep.agent.unreported_statuses", () => agent.UnreportedCount, description: "Statuses that no manager has acknowledged yet");
        return meter;
    }

    /// <summary>The state of the container engine.</summary>
    public static void AddEngine(Meter meter, Func<bool> isUnresponsive) => meter.CreateObservableGauge(
        "skep.agent.engine_unresponsive",
        () => isUnresponsive() ? 1 : 0,
        description: "Whether the container engine has tasks of this node, and is frozen or stopped");

    /// <summary>The node's failures to get images of the cluster.</summary>
    public static void AddImages(Meter meter, Func<(long Fetches, long Loads)> failures)
    {
        meter.CreateObservableCounter(
            "skep.agent.image_fetch_failures", () => failures().Fetches, description: "Blobs that a manager did not provide intact");
        meter.CreateObservableCounter(
            "skep.agent.image_load_failures", () => failures().Loads, description: "Images of the cluster that the engine did not load");
    }

    /// <summary>The validity of the node's certificate.</summary>
    public static void AddCertificate(Meter meter, NodeIdentitySource source, TimeProvider time) => meter.CreateObservableGauge(
        "skep.node.certificate_remaining",
        () => (source.Current.Certificate.NotAfter.ToUniversalTime() - time.GetUtcNow()).TotalSeconds,
        "s",
        "Time until the node's certificate expires; negative once it has");

    private static void AddGroup(Meter meter, string name, GroupMembers members, Func<RaftGroupMetrics> read)
    {
        meter.CreateObservableGauge($"{name}.term", () => (long)read().Term, description: "Term of the Raft group");
        meter.CreateObservableGauge($"{name}.is_leader", () => members.View.IsLeading ? 1 : 0, description: "1 if this is the leader");
        meter.CreateObservableGauge($"{name}.members", () => members.View.Members.Count, description: "Managers in the group");
        meter.CreateObservableGauge(
            $"{name}.peer_lag", () => Lags(members), description: "Entries that a member has not persisted, as seen by the leader");
        meter.CreateObservableGauge($"{name}.last_index", () => (long)read().LastIndex, description: "Index of the newest entry");
        meter.CreateObservableGauge(
            $"{name}.applied_index", () => (long)read().AppliedIndex, description: "Index of the newest entry that was applied");
        meter.CreateObservableGauge(
            $"{name}.snapshot_index", () => (long)read().SnapshotIndex, description: "Last index in the newest snapshot");
        meter.CreateObservableGauge($"{name}.queue_depth", () => read().QueueDepth, description: "Proposals waiting to be written");
    }

    private static List<Measurement<long>> Lags(GroupMembers members) =>
        [.. members.LagEntries.Select(
            static l => Count((long)l.Value, "member", l.Key.ToString("x", System.Globalization.CultureInfo.InvariantCulture)))];

    private static List<Measurement<long>> Objects(DurableStore store) => store.Store.Read(static view => new List<Measurement<long>>
    {
        Count(view.Count<Docker.Swarmkit.V1.Node>(), "type", "node"),
        Count(view.Count<Service>(), "type", "service"),
        Count(view.Count<SwarmTask>(), "type", "task"),
        Count(view.Count<Network>(), "type", "network"),
        Count(view.Count<Secret>(), "type", "secret"),
        Count(view.Count<Config>(), "type", "config"),
    });

    private static List<Measurement<long>> Nodes(DurableStore store) => store.Store.Read(static view =>
        view.List<Docker.Swarmkit.V1.Node>()
            .CountBy(n => n.Status?.State ?? default).Select(c => Count(c.Value, "state", WireNames.Of(c.Key))).ToList());

    private static List<Measurement<long>> Tasks(DurableStore store)
    {
        IStoreLists lists = store.Store.CaptureLists();
        var down = lists.List<Docker.Swarmkit.V1.Node>().Where(LostTasks.IsDown).ToDictionary(static n => n.Id);
        return
        [
            .. lists.List<SwarmTask>()
                .CountBy(t => (State: t.Status?.State ?? default, IsLost: LostTasks.IsLost(t, down.GetValueOrDefault(t.NodeId))))
                .GroupBy(static c => c.Key.IsLost ? LostTasks.StateName : WireNames.Of(c.Key.State), static c => c.Value)
                .Select(static g => Count(g.Sum(), "state", g.Key)),
        ];
    }

    private static Measurement<long> Count(long value, string key, string name) => new(value, new KeyValuePair<string, object?>(key, name));
}
