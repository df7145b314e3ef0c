using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Clusters;

/// <summary>
/// The part of <c>cluster status</c> and <c>node add</c> about what depends on one machine. That may be on purpose, so it is no problem of
/// the cluster: <c>--check</c>, alerts and JSON do not have it.
/// </summary>
internal static class SinglePointsSection
{
    private const int MaxTopics = 20 * Paging.MaxLimit;

    public static async Task WriteAsync(Session s, CancellationToken ct)
    {
        try
        {
            IReadOnlyList<Node> nodes = (await s.Control.ListNodesAsync(new(), cancellationToken: ct)).Nodes;
            List<string> lines = [.. SinglePoints.OfServices(nodes), .. await ReadTopicsAsync(s, nodes, ct)];
            ProblemsSection.Write(s.Output, "Single points of failure", lines);
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            s.Around.Warn($"single points of failure are unknown: {e.Status.Detail}");
        }
    }

    private static async Task<IEnumerable<string>> ReadTopicsAsync(Session s, IReadOnlyList<Node> nodes, CancellationToken ct)
    {
        // A broker that has just joined may not have registered yet, so the nodes' labels decide.
        int brokerNodes = nodes.Count(SinglePoints.IsBroker);
        if (brokerNodes < 2)
        {
            return [];
        }
        var streams = new StreamsOverview.StreamsOverviewClient(s.Connection.Invoker);
        try
        {
            BrokerRows brokers = await streams.BrokersAsync(new() { Limit = Paging.MaxLimit }, cancellationToken: ct);
            List<TopicRow> topics = [];
            TopicRows page;
            do
            {
                page = await streams.TopicsAsync(new() { Offset = (uint)topics.Count, Limit = Paging.MaxLimit }, cancellationToken: ct);
                topics.AddRange(page.Rows);
            }
            while (page.Rows.Count == Paging.MaxLimit && topics.Count < MaxTopics);
            return SinglePoints.OfTopics(topics, brokers.Rows, brokerNodes);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied)
        {
            // The leader runs an earlier version, or the user may not list topics.
            return [];
        }
    }
}
