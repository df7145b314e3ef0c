using Skep.Streams.Brokers;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Monitoring;

/// <summary>How many records are between the committed offsets of consumer groups and the high watermarks. Pure.</summary>
internal static class ConsumerLag
{
    /// <summary>
    /// The lag of each group in each topic, over the partitions with a committed offset. A topic is left out while one of their high
    /// watermarks is unknown, because a partial sum would look like progress.
    /// </summary>
    /// <param name="metadata">The topics and brokers.</param>
    /// <param name="reportOf">The high watermarks in a broker's latest report.</param>
    public static IEnumerable<(string Group, string Topic, long Records)> Of(
        StreamsMetadata metadata, IReadOnlyDictionary<string, StoredGroup> groups, Func<int, IReadOnlyList<HighWatermarks>> reportOf)
    {
        Dictionary<PartitionId, long> ends = Ends(metadata, reportOf);
        foreach ((string name, StoredGroup group) in groups)
        {
            foreach (IGrouping<Guid, KeyValuePair<PartitionId, CommittedOffset>> offsets in group.Offsets
                .Where(static o => o.Value.Offset >= 0).GroupBy(static o => o.Key.Topic))
            {
                if (metadata.Find(offsets.Key) is { } topic && offsets.All(o => ends.ContainsKey(o.Key)))
                {
                    yield return (name, topic.Name, offsets.Sum(o => Math.Max(0, ends[o.Key] - o.Value.Offset)));
                }
            }
        }
    }

    /// <summary>
    /// A group's lag in all topics; null without committed offsets, or while a high watermark is unknown. It is incomplete if one of these
    /// topics has a partition with records and no committed offset.
    /// </summary>
    public static (long Records, bool IsComplete)? Total(StreamsMetadata metadata, StoredGroup? group, Dictionary<PartitionId, long> ends)
    {
        var offsets = group?.Offsets.Where(o => o.Value.Offset >= 0 && metadata.Find(o.Key.Topic) is not null).ToDictionary();
        if (offsets is not { Count: > 0 } || !offsets.Keys.All(ends.ContainsKey))
        {
            return null;
        }
        bool isComplete = offsets.Keys.Select(static p => p.Topic).Distinct()
            .SelectMany(topic => metadata.Find(topic)!.Partitions.Select((_, index) => new PartitionId(topic, index)))
            .All(p => offsets.ContainsKey(p) || ends.GetValueOrDefault(p, -1) == 0);
        return (offsets.Sum(o => Math.Max(0, ends[o.Key] - o.Value.Offset)), isComplete);
    }

    /// <summary>The high watermarks. The leader's report counts; without one, the highest that any broker has reported does.</summary>
    public static Dictionary<PartitionId, long> Ends(StreamsMetadata metadata, Func<int, IReadOnlyList<HighWatermarks>> reportOf)
    {
        var ends = new Dictionary<PartitionId, long>();
        var ofLeaders = new HashSet<PartitionId>();
        foreach (int broker in metadata.Brokers.Keys)
        {
            foreach (HighWatermarks report in reportOf(broker))
            {
                Topic? topic = metadata.Find(Wire.Id(report.Topic));
                foreach ((int index, long offset) in report.Indexes.Zip(report.Offsets))
                {
                    if (topic is null || (uint)index >= (uint)topic.Partitions.Length)
                    {
                        continue;
                    }

                    var id = new PartitionId(topic.Id, index);
                    if (topic.Partitions[index].Leader == broker)
                    {
                        ofLeaders.Add(id);
                        ends[id] = offset;
                    }
                    else if (!ofLeaders.Contains(id))
                    {
                        ends[id] = Math.Max(offset, ends.GetValueOrDefault(id));
                    }
                }
            }
        }

        return ends;
    }
}
