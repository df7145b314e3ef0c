namespace Skep.Kafka.Client;

/// <summary>
/// Lists offsets at partition leaders. A new leader does not know the high watermark until its followers have fetched from it, so it
/// briefly rejects requests for the end offset. Such a partition is never mistaken for an empty one.
/// </summary>
public sealed class OffsetLookup(KafkaClient client, sbyte isolationLevel)
{
    /// <summary>The special timestamp for the earliest offset.</summary>
    public const long Beginning = -2;

    /// <summary>The special timestamp for the high watermark, or the last stable offset.</summary>
    public const long End = -1;

    /// <summary>Finds the first offsets at or after a time, or the end offsets if there are no such records.</summary>
    public async Task<FoundOffsets> FindAsync(MetadataTopic topic, DateTimeOffset time, CancellationToken ct)
    {
        // The end comes first, so that a record that arrives between both requests is not skipped.
        FoundOffsets ends = await FindAsync(topic, End, ct);
        FoundOffsets found = await FindAsync(Only(ends.Topic, ends.Known.ContainsKey), time.ToUnixTimeMilliseconds(), ct);
        return new FoundOffsets(
            ends.Topic,
            found.Known.ToDictionary(static f => f.Key, f => f.Value >= 0 ? f.Value : ends.Known[f.Key]),
            ends.Missing.Concat(found.Missing).ToDictionary());
    }

    /// <summary>Finds the offsets for a timestamp, and retries while a leader is new or missing.</summary>
    public async Task<FoundOffsets> FindAsync(MetadataTopic topic, long timestamp, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                FoundOffsets found = await QueryOnceAsync(topic, timestamp, ct);
                if (!found.Missing.Values.Any(IsRetriable) || !client.MayWait)
                {
                    return found;
                }
            }
            catch (IOException) when (client.MayWait)
            {
                // The leader has died, and the managers are about to elect another.
            }
            topic = await client.WaitForLeadersAsync(topic, ct);
        }
    }

    /// <summary>Queries each leader once.</summary>
    public async Task<FoundOffsets> QueryOnceAsync(MetadataTopic topic, long timestamp, CancellationToken ct)
    {
        const short Version = 7;
        var found = new FoundOffsets(topic, [], topic.Partitions.ToDictionary(static p => p.Index, _ => KafkaError.LeaderNotAvailable));
        foreach (IGrouping<int, MetadataPartition> leader in topic.Partitions.Where(static p => p.LeaderId >= 0).GroupBy(
            static p => p.LeaderId))
        {
            var request = new ListOffsetsRequest
            {
                IsolationLevel = isolationLevel,
                Topics = [new ListOffsetsTopic
                {
                    Name = topic.Name!,
                    Partitions = [.. leader.Select(p => new ListOffsetsPartition { Index = p.Index, Timestamp = timestamp })],
                }],
            };
            ListOffsetsResponse response = await client.SendAsync<ListOffsetsResponse>(leader.Key, request, Version, ct);
            foreach (ListedPartition partition in response.Topics[0].Partitions)
            {
                if (partition.ErrorCode == 0)
                {
                    found.Known[partition.Index] = partition.Offset;
                    found.Missing.Remove(partition.Index);
                }
                else
                {
                    found.Missing[partition.Index] = partition.ErrorCode;
                }
            }
        }
        return found;
    }

    /// <summary>The topic with some of its partitions.</summary>
    public static MetadataTopic Only(MetadataTopic topic, Func<int, bool> isWanted) =>
        new() { Name = topic.Name, TopicId = topic.TopicId, Partitions = [.. topic.Partitions.Where(p => isWanted(p.Index))] };

    private static bool IsRetriable(short error) =>
        error is KafkaError.OffsetNotAvailable or KafkaError.NotLeader or KafkaError.LeaderNotAvailable
            or KafkaError.UnknownTopicOrPartition;
}
