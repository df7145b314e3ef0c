using System.Runtime.CompilerServices;

namespace Skep.Kafka.Client;

/// <summary>
/// Fetches committed records from partition leaders. Offsets may have gaps and batches may be empty (see <see cref="CommittedBatches"/>),
/// so a reader continues after the last offset of the last batch.
/// </summary>
public static class RecordFetch
{
    private const int PartitionBytes = 1024 * 1024;

    /// <summary>Fetches each partition once, for callers that read to the end offsets.</summary>
    /// <param name="topic">The partitions to read, with their leaders.</param>
    /// <param name="next">The fetch offset of each partition.</param>
    /// <param name="ends">The known end offsets, from <see cref="KafkaClient.StableOffsets"/>.</param>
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
            // A response also has no records for a partition if other partitions have filled it, so ask for this one alone.
            FetchedPartition read = IsStuck(partition)
                ? await ReadAsync(client, OffsetLookup.Only(topic, p => p == partition.Index), next, waits: true, ct)
                    .FirstOrDefaultAsync(ct) ?? throw Failure(partition.Index, KafkaError.OffsetNotAvailable)
                : partition;
            if (IsStuck(read))
            {
                // Either compaction has removed the last records, or a new leader has not yet reached its predecessor's end offset.
                long offset = next[read.Index], gap = Math.Min(read.LastStableOffset, ends.Known[read.Index]) - offset;
                read = gap > 0
                    ? With(read, CommittedBatches.Empty(offset, (int)Math.Min(gap - 1, int.MaxValue)))
                    : throw Failure(read.Index, KafkaError.OffsetNotAvailable);
            }
            yield return read;
        }

        bool IsStuck(FetchedPartition p) =>
            p is { ErrorCode: 0, Records.Length: 0 } && next[p.Index] < ends.Known.GetValueOrDefault(p.Index);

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
                IsolationLevel = CommittedBatches.IsolationLevel,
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
                yield return With(partition, CommittedBatches.Of(partition));
            }
        }
    }

    private static FetchedPartition With(FetchedPartition partition, ReadOnlyMemory<byte> batches) => new()
    {
        Index = partition.Index,
        ErrorCode = partition.ErrorCode,
        HighWatermark = partition.HighWatermark,
        LastStableOffset = partition.LastStableOffset >= 0 ? partition.LastStableOffset : partition.HighWatermark,
        LogStartOffset = partition.LogStartOffset,
        Records = batches,
    };
}
