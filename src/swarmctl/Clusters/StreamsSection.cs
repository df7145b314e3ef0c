using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> about brokers and partitions.</summary>
internal static class StreamsSection
{
    /// <returns>null for a cluster without brokers.</returns>
    public static async Task<StreamsStatus?> ReadAsync(Session s, CancellationToken ct)
    {
        var streams = new StreamsOverview.StreamsOverviewClient(s.Connection.Invoker);
        string reason;
        try
        {
            StreamsStatus status = await streams.StatusAsync(new(), cancellationToken: ct);
            return status.Brokers > 0 || status.Findings.Count > 0 ? status : null;
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            reason = e.StatusCode == StatusCode.Unimplemented
                ? "the manager runs an earlier version. See swarmctl streams brokers"
                : e.Status.Detail;
        }

        try
        {
            BrokerRows brokers = await streams.BrokersAsync(new() { Limit = 1 }, cancellationToken: ct);
            var unknown = new StreamsFinding { Kind = "unknown", Text = $"The state of the brokers is unknown: {reason}" };
            return brokers.Total > 0 ? new StreamsStatus { Brokers = brokers.Total, Findings = { unknown } } : null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            // This version has no streams.
            return null;
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            s.Errors.WriteLine($"Warning: the state of streams is unknown: {e.Status.Detail}");
            return null;
        }
    }

    public static void Write(TextWriter output, StreamsStatus status)
    {
        (uint Count, string What)[] problems =
        [
            (status.UnreachableBrokers, Counted(status.UnreachableBrokers, "broker") + " down"),
            (status.ActiveFaults, Counted(status.ActiveFaults, "active fault")),
            (status.OfflinePartitions, Counted(status.OfflinePartitions, "partition") + " offline"),
            (status.UnderMinIsrPartitions, Counted(status.UnderMinIsrPartitions, "partition") + " below min.insync.replicas"),
            (status.UnderReplicatedPartitions, Counted(status.UnderReplicatedPartitions, "partition") + " under-replicated"),
        ];
        string size = Counted(status.Brokers, "broker")
            + (status.Topics > 0 ? $", {Counted(status.Topics, "topic")}, {Counted(status.Partitions, "partition")}" : "");
        string state = status.IsHealthy ? "healthy" : string.Join(", ", problems.Where(static p => p.Count > 0).Select(static p => p.What));
        output.WriteLine();
        output.WriteLine($"Streams: {size}{(state.Length > 0 ? "; " + state : "")}");
        foreach (StreamsFinding finding in status.Findings)
        {
            output.WriteLine($"  {finding.Text}");
        }
    }

    private static string Counted(uint count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";
}
