using System.CommandLine;
using System.Text.Json;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Streams;

/// <summary><c>streams describe</c>: lists the leader and the replicas of each partition of a topic.</summary>
internal static class DescribeCommand
{
    private static readonly Argument<string[]> Topic = CommandFactory.Words("TOPIC");

    public static Command Make() =>
        StreamsRun.Command("describe", "List the leader, replicas and in-sync replicas of a topic's partitions", RunAsync, Topic);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        MetadataTopic topic = await run.Kafka.TopicAsync(run.Words(Topic, 1, 1, "TOPIC")[0], ct);
        DescribedPartition[] partitions = [.. (await ReadAsync(run, topic, ct)).OrderBy(static p => p.Index)];
        if (run.Json)
        {
            run.WriteJsonList(partitions, static (w, p) =>
            {
                w.WriteNumber("partition", p.Index);
                w.WriteNumber("leader", p.LeaderId);
                w.WriteNumber("leader_epoch", p.LeaderEpoch);
                Write(w, "replicas", p.ReplicaNodes);
                Write(w, "in_sync", p.IsrNodes);
                Write(w, "eligible", p.EligibleLeaderReplicas);
                Write(w, "offline", p.OfflineReplicas);
            });
            return;
        }
        TabText table = TabText.ForList().Header("Partition", "Leader", "Replicas", "In sync", "Eligible", "Offline");
        foreach (DescribedPartition p in partitions)
        {
            table.Line(string.Join(
                '\t', p.Index, p.LeaderId < 0 ? "none" : p.LeaderId,
                Text(p.ReplicaNodes), Text(p.IsrNodes), Text(p.EligibleLeaderReplicas), Text(p.OfflineReplicas)));
        }
        run.Output.Write(table);
    }

    private static async Task<IEnumerable<DescribedPartition>> ReadAsync(StreamsRun run, MetadataTopic topic, CancellationToken ct)
    {
        // Older brokers of Kafka lack the request, and have no eligible leader replicas.
        ApiVersionsResponse versions = await run.Kafka.SendAsync<ApiVersionsResponse>(new ApiVersionsRequest(), version: 0, ct);
        if (versions.ApiKeys.All(static a => a.ApiKey != ApiKeys.DescribeTopicPartitions))
        {
            return topic.Partitions.Select(static p => new DescribedPartition
            {
                Index = p.Index,
                LeaderId = p.LeaderId,
                LeaderEpoch = p.LeaderEpoch,
                ReplicaNodes = p.ReplicaNodes,
                IsrNodes = p.IsrNodes,
                OfflineReplicas = p.OfflineReplicas,
            });
        }
        var partitions = new List<DescribedPartition>();
        var request = new DescribeTopicPartitionsRequest { Topics = [new DescribeTopic { Name = topic.Name! }] };
        do
        {
            DescribeTopicPartitionsResponse page = await run.Kafka.SendAsync<DescribeTopicPartitionsResponse>(request, version: 0, ct);
            KafkaErrors.ThrowIfError(page.Topics[0].ErrorCode, null, topic.Name!);
            partitions.AddRange(page.Topics[0].Partitions);
            request.Cursor = page.NextCursor is { } next
                ? new DescribeCursor { TopicName = next.TopicName, PartitionIndex = next.PartitionIndex }
                : null;
        }
        while (request.Cursor is not null);
        return partitions;
    }

    private static string Text(int[]? brokers) => brokers is { Length: > 0 } ? string.Join(',', brokers) : "-";

    private static void Write(Utf8JsonWriter writer, string name, int[]? brokers)
    {
        writer.WriteStartArray(name);
        Array.ForEach(brokers ?? [], writer.WriteNumberValue);
        writer.WriteEndArray();
    }
}
