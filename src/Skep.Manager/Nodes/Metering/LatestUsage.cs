using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Metering;

/// <summary>The nodes' latest reports. Accepts metrics only for objects in the store, which bounds its memory.</summary>
internal sealed class LatestUsage(ClusterStore store, TimeProvider time)
{
    public const int MaxDataPlanes = 256;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(3 * UsageLimits.PeriodSeconds);

    private readonly Expiring<UsageSample> _tasks = new(Lifetime, time);
    private readonly Expiring<(UsageSample Used, DiskSpace? Space)> _nodes = new(Lifetime, time);
    private readonly Expiring<NodeDataPlane> _dataPlanes = new(Lifetime, time);

    public void Take(string nodeId, UsageReport report) => store.Read(view =>
    {
        Node node = view.Get<Node>(nodeId) ?? throw Refusal.NotFound($"node {nodeId} not found");
        _nodes.Set(node.Id, (UsageSample.Of(report.Machine), Checked(report.DiskSpace)));
        foreach (TaskUsage usage in report.Tasks)
        {
            if (view.Get<SwarmTask>(usage.TaskId) is { } task && task.NodeId == nodeId)
            {
                _tasks.Set(task.Id, UsageSample.Of(usage.Used));
            }
        }
        TakeDataPlane(node, report.DataPlane);
        return true;
    });

    public UsageSample Of(SwarmTask task) => _tasks.TryGet(task.Id, out UsageSample used) ? used : UsageSample.None;

    public (UsageSample Used, DiskSpace? Space) Of(Node node) =>
        _nodes.TryGet(node.Id, out (UsageSample, DiskSpace?) found) ? found : (UsageSample.None, null);

    public NodeDataPlane? DataPlaneOf(Node node) => _dataPlanes.TryGet(node.Id, out NodeDataPlane? found) ? found : null;

    public void Sweep()
    {
        _tasks.Sweep();
        _nodes.Sweep();
        _dataPlanes.Sweep();
    }

    private static DiskSpace? Checked(DiskSpace? space) =>
        space is not null && UsageSample.IsPossible(space.TotalBytes) && UsageSample.IsPossible(space.AvailableBytes)
            ? new DiskSpace { TotalBytes = space.TotalBytes, AvailableBytes = space.AvailableBytes }
            : null;

    private void TakeDataPlane(Node node, DataPlaneSummary? summary)
    {
        if (summary is null)
        {
            _dataPlanes.Remove(node.Id);
            return;
        }
        bool hasCapacity = _dataPlanes.Count < MaxDataPlanes || DataPlaneOf(node)?.Summary.Stats is not null;
        _dataPlanes.Set(node.Id, new NodeDataPlane
        {
            NodeId = node.Id,
            NodeName = ObjectNames.Of(node),
            ReportedAt = time.GetUtcNow().ToTimestamp(),
            Summary = hasCapacity ? summary : new()
            {
                Error = $"the leader keeps metrics of at most {MaxDataPlanes} data planes; run `swarmctl dataplane stats` locally",
            },
        });
    }
}
