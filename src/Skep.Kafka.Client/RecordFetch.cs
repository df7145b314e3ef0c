using System.Runtime.CompilerServices;

namespace Skep.Kafka.Client;

/// <summary>Fetches records from partition leaders.</summary>
public static class RecordFetch
{
    private const int PartitionBytes = 1024 * 1024;

    /// <summary>Fetches each partition once, for callers that read to the end offsets.</summary>
    /// <param name="topic">The partitions to read, with their leaders.</param>
    /// <param name="next">The fetch offset of each partition.</param>
    /// <param name="ends">The known end offsets.</param>
    /// <exception cref="IOException">A partition cannot be read to its end yet: refresh the metadata and retry.</exception>
    public static async IAsyncEnumerable<FetchedPartition> ReadEachAsync(
        KafkaClient client, MetadataTopic topic, Dictionary<int, long> next, FoundOffsets ends,
        [EnumeratorCancellation] CancellationToken ct)
    {
        if (topic.Partitions.FirstOrDefault(static p => p.LeaderId < 0) is { } lost)
        {
            throw Failure(lost.Index, KafkaError.LeaderNotAvailable);
        }
        await foreach (FetchedPartition partition in ReadAsync(client, topic, next, waits: false, ct))
        {
            // The end offset came from a previous leader, and the new one has a lower high watermark.
            long offset = next[partition.Index];
            if (partition.ErrorCode == 0 && partition.HighWatermark <= offset && offset < ends.Known.GetValueOrDefault(partition.Index))
            {
                throw Failure(partition.Index, KafkaError.OffsetNotAvailable);
            }
            yield return partition;
        }

        IOException Failure(int partition, short error) => new(new FoundOffsets(topic, [], new() { [partition] = error }).WhyMissing);
    }

    /// <summary>Sends one fetch to each leader, and skips partitions without one.</summary>
    /// <param name="topic">The topic, with its leaders.</param>
    /// <param name="next">The partitions to read, with their fetch offsets.</param>
    /// <param name="waits">Whether to wait briefly if there are no records yet.</param>
    /// <exception cref="IOException">A broker is unreachable, or is not the leader: refresh the metadata and retry.</exception>
    public static async IAsyncEnumerable<FetchedPartition> ReadAsync(
        KafkaClient client, MetadataTopic topic, Dictionary<int, long> next, bool waits, [EnumeratorCancellation] CancellationToken ct)
    {
        const short Version = 11;
        const int WaitMs = 200;
        List<IGrouping<int, MetadataPartition>> leaders = [.. topic.Partitions
            .Where(p => next.ContainsKey(p.Index) && p.LeaderId >= 0).GroupBy(static p => p.LeaderId)];
        bool isEmpty = true;
        foreach (IGrouping<int, MetadataPartition> leader in leaders)
        {
            var request = new FetchRequest
            {
                MaxWaitMs = waits && isEmpty && leader == leaders[^1] ? WaitMs : 0,
                MinBytes = 1,
                MaxBytes = 16 * PartitionBytes,
                Topics = [new FetchTopic
                {
                    Name = topic.Name!,
                    Partitions = [.. leader.Select(
                        p => new FetchPartition { Index = p.Index, FetchOffset = next[p.Index], MaxBytes = PartitionBytes })],
                }],
            };
            FetchResponse response = await client.SendAsync<FetchResponse>(leader.Key, request, Version, ct);
            foreach (FetchedPartition partition in response.Responses.SelectMany(static t => t.Partitions))
            {
                if (partition.ErrorCode is KafkaError.LeaderNotAvailable or KafkaError.NotLeader)
                {
                    throw new IOException(KafkaErrors.Text(partition.ErrorCode));
                }
                if (partition.ErrorCode == KafkaError.StorageError)
                {
                    throw new IOException(
                        $"{topic.Name}, partition {partition.Index}: the records at offset {next[partition.Index]} are unavailable; "
                        + $"see swarmctl streams why {topic.Name}");
                }

                isEmpty &= partition.Records is not { Length: > 0 };
                yield return partition;
            }
        }
    }
}
