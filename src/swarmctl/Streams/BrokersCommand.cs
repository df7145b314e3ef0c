using System.CommandLine;
using Skep.Api;
using Skep.Kafka;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Streams;

/// <summary><c>streams brokers</c>: shows how replicas and leaders are distributed over the brokers.</summary>
internal static class BrokersCommand
{
    // A released value, which scripts compare.
    private const string UnreachableInJson = "does not answer";

    public static Command Make() => StreamsRun.Command("brokers", "List brokers with their replicas, leaders and free space", RunAsync);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        run.Kafka.RequestTimeout = StreamsRun.DiagnosisTimeout;
        MetadataResponse known = await run.Kafka.MetadataAsync(null, ct);
        MetadataPartition[] partitions = [.. known.Topics.SelectMany(static t => t.Partitions)];
        BrokerState[] reported = await QueryManagersAsync(run, ct);
        (BrokerState Broker, int Replicas, int Leaders)[] brokers =
        [
            .. (reported.Length > 0 ? reported : [.. known.Brokers.Select(static b => new BrokerState
            {
                Id = b.NodeId,
                NodeId = b.Host,
                IsAlive = true,
                Standing = "Active",
                Rack = b.Rack ?? "",
            })]).Select(b => (b, partitions.Count(p => p.ReplicaNodes.Contains(b.Id)), partitions.Count(p => p.LeaderId == b.Id))),
        ];
        if (run.Json)
        {
            run.WriteJsonList(brokers, static (w, b) =>
            {
                w.WriteNumber("id", b.Broker.Id);
                w.WriteString("node", b.Broker.NodeId);
                w.WriteString("state", StateOf(b.Broker, UnreachableInJson));
                w.WriteNumber("copies", b.Replicas);
                w.WriteNumber("leaders", b.Leaders);
                w.WriteNumber("free_bytes", b.Broker.FreeBytes);
                w.WriteNumber("total_bytes", b.Broker.TotalBytes);
                w.WriteString("rack", b.Broker.Rack);
            });
            return;
        }
        TabText table = TabText.ForList().Header("Broker", "Node", "State", "Copies", "Leaders", "Free", "Rack");
        foreach ((BrokerState broker, int replicas, int leaders) in brokers)
        {
            string free = broker.FreeBytes < 0 ? "" : $"{ByteSizes.Format(broker.FreeBytes)} of {ByteSizes.Format(broker.TotalBytes)}";
            string state = StateOf(broker, "unreachable");
            table.Line($"{broker.Id}\t{broker.NodeId}\t{state}\t{replicas}\t{leaders}\t{free}\t{broker.Rack}");
        }
        run.Output.Write(table);
    }

    private static async Task<BrokerState[]> QueryManagersAsync(StreamsRun run, CancellationToken ct)
    {
        try
        {
            return (await TopicMoves.ReadAsync(run, "", broker: null, ct)).Brokers;
        }
        catch (IOException e)
        {
            throw new UserException(
                $"the state of the brokers is unknown, because the managers do not respond ({e.Message}): see swarmctl cluster status");
        }
    }

    private static string StateOf(BrokerState broker, string unreachable) => (broker.Standing, broker.IsAlive) switch
    {
        _ when broker.DiskFault == "disk_failed" => "disk failed",
        ("Active", true) when broker.DiskFault == "disk_full" => "disk full",
        ("Active", true) => "ready",
        ("Active", false) => unreachable,
        ("Lost", _) => "lost",
        ("Removed", _) => "removed",
        (_, true) => "drained",
        _ => $"drained, {unreachable}",
    };
}
