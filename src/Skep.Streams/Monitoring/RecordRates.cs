using System.Collections.Concurrent;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Monitoring;

/// <summary>The records per second of each partition, from the high watermarks in its leader's reports. Thread-safe.</summary>
internal sealed class RecordRates(TimeProvider time)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<int, (Sample? Earlier, Sample Later)> _brokers = [];

    public void Note(int broker, IReadOnlyList<HighWatermarks> report)
    {
        Sample? last = _brokers.GetValueOrDefault(broker).Later;
        if (last is null || time.GetElapsedTime(last.At) >= Period)
        {
            _brokers[broker] = (last, new(time.GetTimestamp(), report));
        }
    }

    /// <summary>Null unless two recent reports of the broker have the partition.</summary>
    public double? Of(PartitionId partition, int leader) =>
        _brokers.GetValueOrDefault(leader) is ({ } earlier, { } later) && time.GetElapsedTime(earlier.At) < 6 * Period
        && earlier.Ends[partition].Any() && later.Ends[partition].Any()
            ? Math.Max(0, later.Ends[partition].First() - earlier.Ends[partition].First())
                / time.GetElapsedTime(earlier.At, later.At).TotalSeconds
            : null;

    private sealed record Sample(long At, IReadOnlyList<HighWatermarks> Report)
    {
        // Built only if somebody asks.
        public ILookup<PartitionId, long> Ends => field ??= Report
            .SelectMany(static t => t.Indexes.Select(index => new PartitionId(Wire.Id(t.Topic), index)).Zip(t.Offsets))
            .ToLookup(static p => p.First, static p => p.Second);
    }
}
