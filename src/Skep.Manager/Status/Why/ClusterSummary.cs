using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Health;
using Skep.Manager.Orchestration;
using Skep.V1;
using NodeHealth = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Why;

/// <summary>Summarizes the cluster: what is running, and what has not converged yet.</summary>
internal static class ClusterSummary
{
    private const int MaxNamed = 100;
    private const int MaxNetworkProblems = 20;

    /// <summary>Returns the state of the cluster.</summary>
    public static ClusterStatusResponse Of(ClusterDigest digest, IReadOnlyList<NetworkFinding> network, string clusterId, bool onlyCounts)
    {
        WhySnapshot cluster = digest.Snapshot();
        List<ServiceDigest> services = digest.Services(static _ => true);
        List<ServiceDigest> waiting = [.. services.Where(s => !s.HasConverged)];
        (long running, long unplaced) = digest.Tasks();
        List<SwarmTask> lost = [.. cluster.AllLostTasks()];
        var status = new ClusterStatusResponse
        {
            ClusterId = clusterId,
            Managers = (uint)cluster.Nodes.Count(n => n.Role == NodeRole.Manager),
            NodesReady = (uint)cluster.Nodes.Count(n => StateOf(n) == NodeHealth.Ready),
            NodesDown = (uint)cluster.Nodes.Count(n => StateOf(n) == NodeHealth.Down),
            NodesUnknown = (uint)cluster.Nodes.Count(n => StateOf(n) is NodeHealth.Unknown or NodeHealth.Disconnected),
            NodesDrained = (uint)cluster.Nodes.Count(n => n.Spec?.Availability == NodeSpec.Types.Availability.Drain),
            NodesPaused = (uint)cluster.Nodes.Count(n => n.Spec?.Availability == NodeSpec.Types.Availability.Pause),
            Services = (uint)services.Count,
            ServicesConverged = (uint)(services.Count - waiting.Count),
            TasksWanted = services.Where(static s => s.State != ServiceRow.Types.State.Complete)
                .Aggregate(0UL, static (sum, s) => sum + s.Count.DesiredTasks),
            TasksRunning = (ulong)Math.Max(0, running - lost.Count(static t => t.Observed() == TaskState.Running)),
            TasksLost = (ulong)lost.Count,
            TasksWaiting = (ulong)unplaced,
            NodesWithNetworkProblems = (uint)network.DistinctBy(static f => f.Node.Id).Count(),
        };
        if (onlyCounts)
        {
            return status;
        }
        var explainer = new ServiceExplainer(cluster);
        IEnumerable<ServiceDigest> worst = waiting.OrderBy(s => s.Rank).ThenBy(s => s.Name, StringComparer.Ordinal).Take(MaxNamed);
        status.WaitingServices.Add(worst.OrderBy(s => s.Name, StringComparer.Ordinal).Select(s => new ServiceBrief
        {
            ServiceId = s.Service.Id,
            Name = s.Name,
            WantedTasks = s.Count.DesiredTasks,
            RunningTasks = s.Count.RunningTasks,
            Summary = explainer.FirstReason(s.Service)?.Summary ?? "",
            State = s.State.ToString().ToLowerInvariant(),
        }));
        status.TroubledNodes.Add(cluster.Nodes
            .Where(n => StateOf(n) != NodeHealth.Ready)
            .OrderBy(ObjectNames.Of, StringComparer.Ordinal)
            .Take(MaxNamed)
            .Select(n => new NodeBrief
            {
                NodeId = n.Id,
                Name = ObjectNames.Of(n),
                State = StateOf(n),
                Message = n.Status?.Message ?? "",
                CertificateExpired = ExpiredNodes.FindingOf(n, cluster.Now) is not null,
            }));
        status.NetworkProblems.Add(network
            .OrderBy(static f => ObjectNames.Of(f.Node), StringComparer.Ordinal)
            .Take(MaxNetworkProblems)
            .Select(f => new NodeNetworkProblem
            {
                NodeId = f.Node.Id,
                NodeName = ObjectNames.Of(f.Node),
                Text = f.Text,
                ServiceId = f.ServiceId,
                ServiceName = cluster.Service(f.ServiceId)?.Spec.Annotations.Name ?? "",
            }));
        return status;
    }

    private static NodeHealth StateOf(Node node) => node.Status?.State ?? NodeHealth.Unknown;
}
