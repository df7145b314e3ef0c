using Skep.Api;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Overview;

/// <summary>The lists of topics and of a topic's partitions. Pure.</summary>
/// <param name="metadata">The cluster metadata.</param>
/// <param name="sizeOf">The bytes of a partition on a broker.</param>
internal sealed class TopicList(StreamsMetadata metadata, Func<PartitionId, int, long> sizeOf)
{
    /// <inheritdoc cref="Monitoring.RecordRates.Of"/>
    public Func<PartitionId, int, double?> RateOf { get; init; } = static (_, _) => null;

    /// <summary>The known high watermarks.</summary>
    public Dictionary<PartitionId, long> Ends { get; init; } = [];

    public TopicRows Topics(Paging paging)
    {
        List<Topic> found = [.. metadata.Topics.Values.Where(t => paging.Matches(t.Name))];
        IEnumerable<Topic> sorted = found.OrderByDescending(WorstOf).ThenBy(static t => t.Name, StringComparer.Ordinal);
        return new() { Rows = { paging.Page(sorted).Select(t => Row(t)) }, Total = (uint)found.Count };
    }

    /// <summary>One page of a topic's partitions; null if there is no such topic.</summary>
    public PartitionRows? Partitions(string name, Paging paging)
    {
        if (metadata.Find(name) is not { } topic)
        {
            return null;
        }

        List<int> found = [.. Indexes(topic).Where(i => paging.MatchesAll || paging.Matches($"{i}", WireNames.Of(topic.HealthOf(i))))];
        return new()
        {
            Rows = { paging.Page(found.OrderByDescending(i => topic.HealthOf(i))).Select(i => Row(topic, i)) },
            Total = (uint)found.Count,
            Topic = Row(topic),
        };
    }

    private static IEnumerable<int> Indexes(Topic topic) => Enumerable.Range(0, topic.Partitions.Length);

    private static PartitionHealth WorstOf(Topic topic) => Indexes(topic).Select(i => topic.HealthOf(i)).DefaultIfEmpty().Max();

    private TopicRow Row(Topic topic)
    {
        TopicRow row = RowWithoutRate(topic);
        if (Indexes(topic).Aggregate((double?)0, (sum, i) => sum + RateOf(new(topic.Id, i), topic.Partitions[i].Leader)) is { } rate)
        {
            row.RecordsPerSecond = rate;
        }
        return row;
    }

    private TopicRow RowWithoutRate(Topic topic) => new()
    {
        Name = topic.Name,
        Health = WorstOf(topic),
        Partitions = (uint)topic.Partitions.Length,
        ReplicationFactor = (uint)(topic.Partitions.FirstOrDefault()?.ReplicationFactor ?? 0),
        TroubledPartitions = (uint)Indexes(topic).Count(i => topic.HealthOf(i) != PartitionHealth.Healthy),
        MovingPartitions = (uint)topic.Partitions.Count(static p => p.IsMoving),
        SizeBytes = Indexes(topic).Sum(i => SizeOf(topic, i)),
        Settings = { topic.Settings.Given },
    };

    private PartitionRow Row(Topic topic, int index)
    {
        PartitionState partition = topic.Partitions[index];
        var row = new PartitionRow
        {
            Index = index,
            Health = topic.HealthOf(index),
            Leader = partition.Leader,
            Replicas = { partition.Replicas },
            InSync = { partition.InSync },
            MovingTo = { partition.Target },
            MoveReason = partition.Reason,
            SizeBytes = SizeOf(topic, index),
        };
        if (Ends.TryGetValue(new(topic.Id, index), out long end))
        {
            row.EndOffset = end;
        }
        if (RateOf(new(topic.Id, index), partition.Leader) is { } rate)
        {
            row.RecordsPerSecond = rate;
        }
        return row;
    }

    private long SizeOf(Topic topic, int index) =>
        topic.Partitions[index].Replicas.Aggregate(0L, (max, broker) => Math.Max(max, sizeOf(new(topic.Id, index), broker)));
}
