using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Health;
using Skep.Manager.Orchestration;
using Skep.Manager.Problems;
using Skep.Store;
using Skep.V1;
using NodeCondition = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Why;

/// <summary>The nodes that are down or do not respond.</summary>
internal static class NodeProblems
{
    private const string Kind = "node";
    private const int MaxNames = 10;

    // Longer than the restart of a daemon, and than the detection of a lost node.
    private static readonly TimeSpan NodeDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ManagerDelay = TimeSpan.FromSeconds(30);

    public static IEnumerable<Problem> Find(ClusterStore store, ClusterDigest digest, ManagersStatus managers)
    {
        if (managers.Silence is { SilentNodes: > 0 } silence)
        {
            var text = new ProblemText(
                "(several)",
                $"{silence.SilentNodes} of {silence.TotalNodes} nodes became unresponsive together, and keep their tasks for now",
                "Check the network between them and the managers; see swarmctl cluster status",
                "nodes");
            yield return new(Kind, "silence", ProblemSeverity.Critical, NodeDelay, () => text) { IsReported = true };
        }
        WhySnapshot cluster = digest.Snapshot();
        HashSet<string> withOutage = cluster.Nodes.Any(LostTasks.IsDown) ? FindNodesWithOutage(digest, cluster) : [];
        foreach (Node node in cluster.Nodes)
        {
            bool isMissingManager = managers.Missing.Contains(node.Id);
            bool isInMaintenance = StoredMoves.IsDrained(node);
            bool isShuttingDown = NodeTraits.IsShuttingDown(node.Description);
            bool isReady = node.Status?.State == NodeCondition.Ready && !isShuttingDown;
            if (!isMissingManager && (isReady || isInMaintenance))
            {
                continue;
            }
            (ProblemSeverity severity, TimeSpan? delay) = node switch
            {
                _ when LostTasks.IsDown(node) => (Problem.CriticalIf(withOutage.Contains(node.Id)), NodeDelay),
                _ when isMissingManager => (ProblemSeverity.Warning, ManagerDelay),
                _ when isShuttingDown => (ProblemSeverity.Warning, null),
                _ => (ProblemSeverity.NoSeverity, (TimeSpan?)null),
            };
            yield return new(Kind, node.Id, severity, delay, () => Describe(store, node, isMissingManager ? managers : null, cluster.Now));
        }
    }

    // Their incidents stand for those of the services whose last tasks were lost there.
    private static HashSet<string> FindNodesWithOutage(ClusterDigest digest, WhySnapshot cluster) =>
    [
        .. from service in digest.Services(static _ => true)
           where service is { IsDown: true, Count.LostTasks: > 0 }
           from task in cluster.TasksOf(service.Service.Id)
           where task.IsWanted() && cluster.IsLost(task)
           select task.NodeId,
    ];

    private static ProblemText Describe(ClusterStore store, Node node, ManagersStatus? managers, DateTimeOffset now)
    {
        SwarmTask[] tasks = [.. store.Read(view => view.TasksByNode(node.Id).ToArray()).Where(static t => !t.HasEnded())];
        List<string> waiting =
            [.. tasks.Where(static t => t.IsWanted() && t.Slot > 0).Select(ObjectNames.ServiceAndSlot).Order(StringComparer.Ordinal)];
        string unreplaced = waiting.Count == 0 ? "" : $", {waiting.Count} not replaced: {string.Join(", ", waiting.Take(MaxNames))}";
        const string check = "Check the machine and its network, and restart swarmd there, or remove the node.";
        (string summary, string fix) = node switch
        {
            _ when NodeTraits.IsShuttingDown(node.Description) && !LostTasks.IsDown(node) =>
                ("The machine is shutting down", "Wait until it has booted before you reboot the next one."),
            _ when NodeTraits.IsShuttingDown(node.Description) =>
                ("The machine was shut down", "Start it, or wait for its reboot. If it has booted, check its network and swarmd."),
            _ when LostTasks.IsDown(node) => ($"Down with {UserText.Count(tasks.Length, "task")}{unreplaced}", check),
            _ => ("The manager does not respond", check),
        };
        return new(
            NodeNames.Of(node),
            managers is null ? summary : $"{summary}; {ManagersSummary.Of(managers)}",
            ExpiredNodes.FindingOf(node, now)?.Text ?? fix,
            $"nodes/{node.Id}");
    }
}
