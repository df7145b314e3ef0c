namespace Skep.Kafka.Client;

/// <summary>Sends batches of records to the leaders of their partitions.</summary>
public static class RecordWriter
{
    private const int TimeoutMs = 30_000;

    /// <summary>Writes one batch per partition, and returns when all in-sync replicas have it.</summary>
    /// <returns>The topic's latest metadata; its leaders may have changed.</returns>
    public static Task<MetadataTopic> SendAsync(
        KafkaClient client, MetadataTopic topic, Dictionary<int, byte[]> batches, CancellationToken ct) =>
        SendAsync(client, topic, batches, transactionalId: null, ct);

    internal static async Task<MetadataTopic> SendAsync(
        KafkaClient client, MetadataTopic topic, Dictionary<int, byte[]> batches, string? transactionalId, CancellationToken ct)
    {
        const short Version = 9;
        const int MaxAttempts = 50;
        foreach ((int partition, byte[] records) in batches)
        {
            for (int attempt = 1; ; attempt++)
            {
                var request = new ProduceRequest
                {
                    TransactionalId = transactionalId,
                    Acks = -1,
                    TimeoutMs = TimeoutMs,
                    Topics = [new ProduceTopic { Name = topic.Name!,
                        Partitions = [new ProducePartition { Index = partition, Records = records }] }],
                };
                topic = await ConnectToLeaderAsync(client, topic, partition, ct);
                int leader = LeaderOf(topic, partition);
                ProducedPartition? response = leader < 0 ? null
                    : (await client.SendAsync<ProduceResponse>(leader, request, Version, ct)).Responses[0].Partitions[0];
                if (response is { ErrorCode: 0 })
                {
                    break;
                }
                if (attempt == MaxAttempts || (response is not null && !IsRetriable(response.ErrorCode)))
                {
                    KafkaErrors.ThrowIfError(
                        response?.ErrorCode ?? KafkaError.LeaderNotAvailable, response?.ErrorMessage,
                        $"{topic.Name}, partition {partition}");
                }
                await Task.Delay(TimeSpan.FromMilliseconds(100), ct);
                topic = await client.TopicAsync(topic.Name!, ct);
            }
        }
        return topic;
    }

    // Only this is repeated after a broken connection. A batch that was sent may have been stored, and would be a duplicate.
    private static async Task<MetadataTopic> ConnectToLeaderAsync(
        KafkaClient client, MetadataTopic topic, int partition, CancellationToken ct)
    {
        while (LeaderOf(topic, partition) >= 0)
        {
            try
            {
                await client.ProbeAsync(LeaderOf(topic, partition), ct);
                client.EndWait();
                break;
            }
            catch (IOException) when (client.MayWait)
            {
                topic = await client.WaitForLeadersAsync(topic, ct);
            }
        }
        return topic;
    }

    private static int LeaderOf(MetadataTopic topic, int partition) => topic.Partitions.First(p => p.Index == partition).LeaderId;

    private static bool IsRetriable(short error) => error is KafkaError.UnknownTopicOrPartition or KafkaError.LeaderNotAvailable
        or KafkaError.NotLeader or KafkaError.NotEnoughReplicas;
}
