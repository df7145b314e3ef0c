using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Why;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> that says whether all tasks still fit if any one node is lost.</summary>
internal static class NodeLossSection
{
    private const int MaxNodes = 5;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>null in a cluster with one node or without tasks, and if no leader can tell.</returns>
    public static async Task<NodeLossResponse?> ReadAsync(Session s, ManagersStatus status, CancellationToken ct)
    {
        try
        {
            return status is { MayBeStale: false, Workload: { TasksRunning: > 0 } all } && all.NodesReady + all.NodesDown > 1
                ? await WhyCommands.Client(s).NodeLossAsync(new(), deadline: DateTime.UtcNow + Timeout, cancellationToken: ct)
                : null;
        }
        catch (RpcException e)
        {
            if (e.StatusCode != StatusCode.Unimplemented)
            {
                s.Around.Warn($"the effect of losing a node is unknown: {e.StatusCode} {e.Status.Detail}");
            }
            return null;
        }
    }

    public static void Write(TextWriter output, NodeLossResponse? loss)
    {
        if (loss is null)
        {
            return;
        }
        string scope = loss.CheckedNodes < loss.TotalNodes ? $" (checked the {loss.CheckedNodes} fullest of {loss.TotalNodes})" : "";
        output.WriteLine();
        output.WriteLine(loss.CriticalNodes == 0
            ? $"Spare capacity: the running tasks still fit without any one node{scope}"
            : $"Spare capacity: {UserText.Count(loss.CriticalNodes, "node")} cannot be spared{scope}; see swarmctl node drain --dry-run");
        foreach (NodeLoss node in loss.Nodes.Take(MaxNodes))
        {
            string more = node.StrandedTasks > 1 ? $" and {node.StrandedTasks - 1} more" : "";
            output.WriteLine("  " + OneLine.Of($"without {node.NodeName}, {node.Tasks[0].Name}{more} would stop: {node.Tasks[0].Detail}"));
        }
    }
}
