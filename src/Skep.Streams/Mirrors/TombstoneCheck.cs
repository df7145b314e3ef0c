using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>
/// Decides whether the copy of a compacted topic may have missed tombstones. Pure. A source keeps one for delete.retention.ms after it has
/// removed the key's values, so a copy is safe while it reaches each end offset of the source within that time.
/// </summary>
internal static class TombstoneCheck
{
    // The source is read only every few seconds.
    private const long MinRetentionMs = 60_000;

    // Each step is an entry in the managers' log. Only one target is pending, so a steady lag counts up to twice.
    private const int StepsPerRetention = 20;

    /// <summary>The progress to store; <paramref name="known"/> if that is recent enough.</summary>
    /// <param name="retentionMs">The topic's delete.retention.ms; null if it is not compacted.</param>
    /// <param name="sourceEnds">The last stable offsets, which compaction does not pass; -1 if unknown.</param>
    /// <param name="copiedEnd">Returns the end of a partition's copy; null if unknown.</param>
    public static MirrorProgress? Next(MirrorProgress? known, long? retentionMs, long[] sourceEnds, Func<int, long?> copiedEnd, long nowMs)
    {
        if (known is { IsOverdue: true })
        {
            return known;
        }

        if (retentionMs is null)
        {
            return null;
        }

        if (known is null || sourceEnds.Contains(-1))
        {
            return known ?? new MirrorProgress { CompleteMs = nowMs, TargetMs = nowMs };
        }

        long limitMs = Math.Max(retentionMs.Value, MinRetentionMs);
        bool isIdle = known.CompleteMs == known.TargetMs && known.TargetEnds.SequenceEqual(sourceEnds);
        if (!isIdle && nowMs - known.CompleteMs > limitMs)
        {
            return new MirrorProgress { IsOverdue = true };
        }

        bool HasReached(IEnumerable<long> ends) => ends.Index().All(end => copiedEnd(end.Index) >= end.Item);
        return nowMs - known.TargetMs < limitMs / StepsPerRetention || !(isIdle || HasReached(known.TargetEnds))
            ? known
            : new MirrorProgress
            {
                CompleteMs = isIdle || HasReached(sourceEnds) ? nowMs : known.TargetMs,
                TargetMs = nowMs,
                TargetEnds = { sourceEnds },
            };
    }
}
