using System.CommandLine;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;

namespace Swarmctl.Streams;

/// <summary><c>streams elect</c>: preferred and unclean leader elections.</summary>
internal static class ElectCommand
{
    private static readonly Argument<string[]> Topic = CommandFactory.Words("TOPIC");
    private static readonly Option<int?> Partition =
        new("--partition") { Description = "Partition to elect a leader for (default: all)", HelpName = "int" };
    private static readonly Option<bool> Unclean = new("--unclean")
    {
        Description = "Elect an out-of-sync replica if all in-sync replicas are lost; may lose acknowledged records; needs --partition",
    };

    public static Command Make() => StreamsRun.Command(
        "elect", "Run a preferred or unclean leader election for a topic", RunAsync, Topic, Partition, Unclean);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        string name = run.Words(Topic, 1, 1, "TOPIC")[0];
        bool isUnclean = run.Flags.GetValue(Unclean);
        int? one = run.Flags.GetValue(Partition);
        if (isUnclean && one is null)
        {
            throw new UserException("--unclean may lose records, so it needs --partition: swarmctl streams why shows which one needs it");
        }
        int[] partitions = one is { } given ? [given]
            : [.. (await run.Kafka.TopicAsync(name, ct)).Partitions.Select(static p => p.Index).Order()];
        var request = new ElectLeadersRequest
        {
            ElectionType = isUnclean ? (sbyte)1 : (sbyte)0,
            TopicPartitions = [new ElectTopic { Topic = name, Partitions = partitions }],
            TimeoutMs = 30_000,
        };
        ElectLeadersResponse response = await run.Kafka.SendAsync<ElectLeadersResponse>(request, version: 2, ct);
        KafkaErrors.ThrowIfError(response.ErrorCode, null, name);
        ElectedPartition[] elected = [.. response.ReplicaElectionResults.SelectMany(static t => t.PartitionResult)];
        if (one is null)
        {
            elected = [.. elected.Where(static p => p.ErrorCode != KafkaError.ElectionNotNeeded)];
        }
        foreach (ElectedPartition partition in elected)
        {
            KafkaErrors.ThrowIfError(partition.ErrorCode, partition.ErrorMessage, $"{name}, partition {partition.PartitionId}");
        }
        MetadataPartition[] now =
            [.. (await run.Kafka.TopicAsync(name, ct)).Partitions.Where(p => elected.Any(e => e.PartitionId == p.Index))];
        if (run.Json)
        {
            run.WriteJsonList(now, static (w, p) =>
            {
                w.WriteNumber("partition", p.Index);
                w.WriteNumber("leader", p.LeaderId);
            });
            return;
        }
        run.Output.WriteLine(now.Length == 0 ? $"All partitions of {name} already have their preferred leaders."
            : string.Join('\n', now.Select(static p => $"Partition {p.Index} is led by broker {p.LeaderId}.")));
    }
}
