using System.Collections.Immutable;
using Google.Protobuf.WellKnownTypes;
using Skep.Streams.Metadata;
using Skep.Streams.Mirrors.Source;
using Skep.Streams.Storage;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Mirrors;

/// <summary>What the leading manager knows of a mirror beyond the replicated state. Immutable and pure.</summary>
internal sealed record MirrorView
{
    public static readonly MirrorView Empty = new();

    /// <summary>The last snapshot; null if this leader has not read one.</summary>
    public SourceSnapshot? Source { get; private init; }

    /// <summary>The timestamp at which the last read of the source began.</summary>
    public long ReadAt { get; init; }

    public IReadOnlyList<MirrorProblem> Problems { get; init; } = [];

    private ImmutableDictionary<Guid, long[]> Ends { get; init; } = ImmutableDictionary<Guid, long[]>.Empty;

    // When the source last reported all ends.
    private long CheckedMs { get; init; }

    /// <summary>Takes the ends from a snapshot. A partition whose leader did not respond keeps its last known end.</summary>
    public MirrorView With(StreamsMetadata now, string mirror, SourceSnapshot source, long nowMs) => this with
    {
        Source = source,
        CheckedMs = source.Topics.Values.Any(static t => t.Ends.Contains(-1)) ? CheckedMs : nowMs,
        Ends = now.TopicsOf(mirror).ToImmutableDictionary(static t => t.Topic.Id, t =>
        {
            long[] known = EndsOf(t.Mirrored);
            return source.Topics.GetValueOrDefault(t.Topic.Name) is { } topic && TopicPlan.CopyOf(now, mirror, topic) is not null
                ? [.. topic.Ends.Select((end, i) => end < 0 && i < known.Length ? known[i] : end)]
                : known;
        }),
    };

    /// <summary>The ends to store; null if the stored ones are recent enough.</summary>
    public MirrorCheckpoint? Checkpoint(StreamsMetadata now, MirrorInfo mirror, TimeSpan period) =>
        CheckedMs - mirror.CheckedMs < period.TotalMilliseconds ? null : new MirrorCheckpoint
        {
            CheckedMs = CheckedMs,
            Topics =
            {
                now.TopicsOf(mirror.Spec.Name).Select(static t => t.Mirrored).Where(t => !t.SourceEnds.SequenceEqual(EndsOf(t)))
                    .Select(t => new MirroredTopic { Topic = t.Topic, SourceEnds = { EndsOf(t) } }),
            },
        };

    public MirrorStatus Status(MirrorInfo mirror, LocalCopies copies)
    {
        long checkedMs = Math.Max(CheckedMs, mirror.CheckedMs);
        var status = new MirrorStatus
        {
            Name = mirror.Spec.Name,
            Servers = { mirror.Spec.Source.Servers },
            CheckedAt = checkedMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(checkedMs).ToTimestamp() : null,
            Problems = { Problems.Select(static p => p.Text) },
        };
        bool isUnreachable = Problems.Any(static p => p.Kind == MirrorProblem.Unreachable);
        HashSet<string?> stopped = [.. Problems
            .Where(static p => p.Kind is not (MirrorProblem.NotCopied or MirrorProblem.Tombstones)).Select(static p => p.Topic)];
        foreach ((Topic topic, MirroredTopic mirrored) in copies.Metadata.TopicsOf(mirror.Spec.Name))
        {
            var row = new MirrorTopicStatus { Name = topic.Name, Partitions = (uint)topic.Partitions.Length };
            status.Topics.Add(row);
            if (mirrored.Truncation.Length > 0 || stopped.Contains(topic.Name))
            {
                row.State = "stopped";
                continue;
            }

            BrokerFault? stall = copies.FaultOf(topic, Kind.MirrorStalled);
            row.State = isUnreachable || stall is not null ? "stalled" : "following";
            if (stall is not null && !isUnreachable)
            {
                status.Problems.Add($"{topic.Name}-{stall.Partition.Index} is not being copied: {stall.Detail}");
            }

            if (LagOf(topic, EndsOf(mirrored), copies) is { } lag)
            {
                row.Lag = lag;
            }
        }

        return status;
    }

    private static long? LagOf(Topic topic, long[] ends, LocalCopies copies)
    {
        long?[] lags = [.. ends.Select((end, i) => end < 0 ? null : end - copies.RangeOf(new PartitionId(topic.Id, i))?.End)];
        return lags.Length < topic.Partitions.Length || lags.Any(static l => l is null) ? null : lags.Where(static l => l > 0).Sum();
    }

    private long[] EndsOf(MirroredTopic topic) => Ends.GetValueOrDefault(Wire.Id(topic.Topic)) ?? [.. topic.SourceEnds];
}
