using System.CommandLine;
using Skep.Api;
using Skep.Kafka;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Streams;

/// <summary><c>streams brokers</c>: what each broker has, so that one sees how evenly partitions are spread.</summary>
internal static class BrokersCommand
{
    public static Command Make() => StreamsRun.Command("brokers", "List brokers with their copies, leaders and room", RunAsync);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        run.RequestTimeout = StreamsRun.DiagnosisTimeout;
        MetadataResponse known = await run.MetadataAsync(null, ct);
        MetadataPartition[] partitions = [.. known.Topics.SelectMany(static t => t.Partitions)];
        BrokerState[] told = await AskManagersAsync(run, ct);
        (BrokerState Broker, int Copies, int Leaders)[] brokers =
        [
            .. (told.Length > 0 ? told : [.. known.Brokers.Select(static b => new BrokerState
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
                w.WriteString("state", StateOf(b.Broker));
                w.WriteNumber("copies", b.Copies);
                w.WriteNumber("leaders", b.Leaders);
                w.WriteNumber("free_bytes", b.Broker.FreeBytes);
                w.WriteNumber("total_bytes", b.Broker.TotalBytes);
                w.WriteString("rack", b.Broker.Rack);
            });
            return;
        }
        TabText table = TabText.ForList().Header("Broker", "Node", "State", "Copies", "Leaders", "Free", "Rack");
        foreach ((BrokerState broker, int copies, int leaders) in brokers)
        {
            string free = broker.FreeBytes < 0 ? "" : $"{ByteSizes.Format(broker.FreeBytes)} of {ByteSizes.Format(broker.TotalBytes)}";
            table.Line($"{broker.Id}\t{broker.NodeId}\t{StateOf(broker)}\t{copies}\t{leaders}\t{free}\t{broker.Rack}");
        }
        run.Output.Write(table);
    }

    private static async Task<BrokerState[]> AskManagersAsync(StreamsRun run, CancellationToken ct)
    {
        try
        {
            return (await TopicMoves.ReadAsync(run, "", broker: null, ct)).Brokers;
        }
        catch (IOException e)
        {
            throw new UserException(
                $"the state of the brokers is unknown, because the managers do not answer ({e.Message}): see swarmctl cluster status");
        }
    }

    private static string StateOf(BrokerState broker) => (broker.Standing, broker.IsAlive) switch
    {
        _ when broker.DiskFault == "disk_failed" => "disk failed",
        ("Active", true) when broker.DiskFault == "disk_full" => "disk full",
        ("Active", true) => "ready",
        ("Active", false) => "does not answer",
        ("Lost", _) => "lost",
        ("Removed", _) => "removed",
        (_, true) => "drained",
        _ => "drained, does not answer",
    };
}
