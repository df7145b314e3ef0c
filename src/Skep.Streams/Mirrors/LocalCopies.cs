using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>The mirrored partitions of this cluster, as their leaders last reported them.</summary>
internal sealed class LocalCopies
{
    private readonly Dictionary<PartitionId, (long Start, long End)> _ranges = [];
    private readonly ILookup<Guid, BrokerFault> _faults;

    public LocalCopies(StreamsMetadata metadata, BrokerReports reports)
    {
        Metadata = metadata;
        int[] brokers = [.. metadata.Brokers.Keys.Where(metadata.IsAlive)];
        _faults = brokers.SelectMany(b => reports.FaultsOf(b) ?? []).Where(static f => f is { Partition: not null, IsResolved: false })
            .ToLookup(static f => Wire.Id(f.Partition.Topic));
        foreach (int broker in brokers)
        {
            foreach (HighWatermarks report in reports.HighWatermarksOf(broker))
            {
                Add(broker, Wire.Id(report.Topic), report);
            }
        }
    }

    public StreamsMetadata Metadata { get; }

    /// <summary>The committed offsets of a partition; null if it has no leader, or that has not reported yet.</summary>
    public (long Start, long End)? RangeOf(PartitionId id) => _ranges.TryGetValue(id, out (long, long) range) ? range : null;

    /// <summary>An active fault in a partition of a topic; null if there is none of the kind.</summary>
    public BrokerFault? FaultOf(Topic topic, BrokerFault.Types.Kind kind) => _faults[topic.Id].FirstOrDefault(f => f.Kind == kind);

    private void Add(int broker, Guid topic, HighWatermarks report)
    {
        if (!Metadata.Mirrors.Topics.ContainsKey(topic))
        {
            return;
        }

        foreach ((int index, long start, long end) in report.Indexes.Zip(report.Starts, report.Offsets))
        {
            if (Metadata.Topics[topic].Partitions.ElementAtOrDefault(index)?.Leader == broker)
            {
                _ranges[new PartitionId(topic, index)] = (Math.Min(start, end), end);
            }
        }
    }
}
