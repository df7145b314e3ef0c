namespace Skep.Streams.Storage;

/// <summary>Neighboring segments that compaction replaces with one.</summary>
internal sealed record SegmentGroup(LogSegment[] Segments, long From, long To);

/// <summary>
/// Compaction replaces segments with files under new names. The partition list makes that durable: until a checkpoint has written it, the
/// old files stay, and a start deletes the new ones.
/// </summary>
internal sealed partial class PartitionLog
{
    // The journal has no entry for the segments below this offset. Its entries are byte positions, which would be wrong in a new file.
    private (long Offset, int Truncations) _checkpointed;
    private bool _awaitsCheckpoint;
    private long _generation;

    public CompactionProgress Compaction { get; } = new();

    // The offset after the last segment that compaction has written.
    private long CompactedEnd => _segments.FindLastIndex(static s => s.IsCompacted) is >= 0 and var last ? EndOf(last) : 0;

    /// <summary>Records that the topic is compacted.</summary>
    public void UseCompaction()
    {
        if (!Compaction.IsUsed)
        {
            Compaction.IsUsed = true;
            _journal!.WantCheckpoint();
        }
    }

    /// <summary>Decides whether a round is due, and prepares it. That takes a checkpoint, so call it again later.</summary>
    /// <param name="purgeableBefore">Tombstones below this offset may be removed.</param>
    /// <returns>The offset up to which to compact; null if there is nothing to do now.</returns>
    public long? PrepareCompaction(CompactionSettings settings, long purgeableBefore)
    {
        if (IsBusy || AwaitsRepair || _awaitsCheckpoint || _segments is not [.., var active])
        {
            return null;
        }

        // Without a next batch to roll it, an idle log's last segment would never be compacted.
        if (active is { IsClosed: false, FirstTimestamp: >= 0, Length: > 0 }
            && NowMs - active.FirstTimestamp >= Math.Min(settings.MaxLagMs, (long)Settings.SegmentTime.TotalMilliseconds)
            && IsDirtyEnough(_segments.Count, settings))
        {
            Roll(active);
            active.IsClosed = true;
        }

        int count = CountCleanable(settings);
        if (count == 0 || !(IsDirtyEnough(count, settings) || Compaction.FirstTombstone < Math.Min(purgeableBefore, EndOf(count - 1))))
        {
            return null;
        }

        return PrepareRewrite(EndOf(count - 1));
    }

    /// <summary>
    /// Prepares a round over the offsets from which other replicas have removed tombstones. They have compacted these, so the round waits
    /// neither for the topic's settings nor for later records in the same segment.
    /// </summary>
    /// <returns>As <see cref="PrepareCompaction"/>.</returns>
    public long? PrepareOverdueCompaction()
    {
        long limit = Compaction.PurgedBefore;
        if (IsBusy || AwaitsRepair || _awaitsCheckpoint || limit <= Math.Max(Start, Compaction.CleanBefore) || limit > StableOffset)
        {
            return null;
        }

        int last = SegmentAt(limit - 1);
        if (last == _segments.Count - 1 && _segments[last] is { IsClosed: false } active)
        {
            Roll(active);
            active.IsClosed = true;
        }

        if (EndOf(last) > Committed || EndOf(last) > Synced.Offset)
        {
            return null;
        }

        long? rewritable = PrepareRewrite(EndOf(last));
        return rewritable > limit ? limit : rewritable;
    }

    /// <summary>The next segments to rewrite, of those that have offsets in a range; null if there are none.</summary>
    public SegmentGroup? NextGroup(long from, long to)
    {
        from = Math.Max(from, Start);
        if (from >= to)
        {
            return null;
        }

        int first = Math.Max(0, SegmentAt(from)), next = first + 1;
        for (long bytes = _segments[first].Length; next < _segments.Count && _segments[next].BaseOffset < to; next++)
        {
            // Retention deletes whole segments, so old records must not keep joining new ones.
            bool isMuchNewer = Settings.Compaction is { Expires: true }
                && (double)_segments[next].RetentionTimestamp - _segments[first].FirstTimestamp >= Settings.SegmentTime.TotalMilliseconds;
            bytes += _segments[next].Length;
            if (bytes > Settings.SegmentBytes || EndOf(next) - from > int.MaxValue || isMuchNewer)
            {
                break;
            }
        }

        return new SegmentGroup([.. _segments[first..next]], from, EndOf(next - 1));
    }

    /// <summary>Creates the file that will replace a group. To be called without <see cref="Gate"/>.</summary>
    public SegmentWriter Rewrite(SegmentGroup group) => new(_context, Id, new LogSegment(group.From)
    {
        Generation = ++_generation,
        IsTrimmed = true,
        FirstTimestamp = group.Segments[0].FirstTimestamp,
        RetentionTimestamp = group.Segments.Max(static s => s.RetentionTimestamp),
    });

    /// <summary>Puts a finished file in the place of a group.</summary>
    /// <returns>False if retention has deleted a part of the group meanwhile.</returns>
    public bool TrySwap(SegmentGroup group, SegmentWriter writer)
    {
        int at = _segments.IndexOf(group.Segments[0]);
        if (at < 0)
        {
            return false;
        }

        LogSegment[] replaced = [.. group.Segments, .. _patches.Where(p => p.PatchEnd <= group.To)];
        Array.ForEach(replaced, Forget);
        _segments.Insert(at, writer.Keep());
        _places.AsSpan().Clear();
        var after = new LogPlace(group.To, group.To, 0);
        (End, Synced) = (End.Offset == group.To ? after : End, Synced.Offset == group.To ? after : Synced);
        _journal!.DeleteReplaced([.. replaced.Select(s => s.FileName(Id))]);
        return true;
    }

    /// <summary>A round has rewritten the log up to an offset.</summary>
    public void EndCompaction(long cleanBefore, long firstTombstone)
    {
        (Compaction.CleanBefore, Compaction.FirstTombstone) = (cleanBefore, firstTombstone);
        AfterCheckpoint(() => Compaction.NoteStored(cleanBefore, NowMs));
    }

    // Returns how far the segments before an offset may be rewritten now; null if that takes a checkpoint first.
    private long? PrepareRewrite(long limit)
    {
        long ready = _checkpointed.Truncations == Truncations ? _checkpointed.Offset : 0;
        if (ready >= limit || ready > Math.Max(Start, Compaction.CleanBefore))
        {
            return Math.Min(ready, limit);
        }

        int truncations = Truncations;
        _awaitsCheckpoint = true;
        AfterCheckpoint(() => (_checkpointed, _awaitsCheckpoint) = ((limit, truncations), false));
        return null;
    }

    private void AfterCheckpoint(Action action) => _journal!.AfterCheckpoint(() =>
    {
        lock (Gate)
        {
            action();
        }
    });

    // The leading segments that are closed, on disk, old enough, and without undecided records.
    private int CountCleanable(CompactionSettings settings)
    {
        long stable = Math.Min(StableOffset, Synced.Offset);
        int count = 0;
        while (count < _segments.Count && _segments[count] is var segment && EndOf(count) <= stable
            && (count + 1 < _segments.Count || segment is { IsClosed: true, Length: > 0 })
            && (settings.MinLagMs == 0 || segment.RetentionTimestamp <= NowMs - settings.MinLagMs))
        {
            count++;
        }

        return count;
    }

    private bool IsDirtyEnough(int segments, CompactionSettings settings)
    {
        (long dirty, long all, bool isOverdue) = (0, 0, false);
        for (int i = 0; i < segments; i++)
        {
            all += _segments[i].Length;
            if (EndOf(i) > Math.Max(Start, Compaction.CleanBefore))
            {
                dirty += _segments[i].Length;
                isOverdue |= NowMs - Math.Max(0, _segments[i].FirstTimestamp) >= settings.MaxLagMs;
            }
        }

        return dirty > 0 && (isOverdue || dirty >= settings.MinDirtyRatio * all);
    }

    // Another replica's batches may have records that this one has removed, and may lack markers that this one knows.
    private void NotePatch(LogSegment patch)
    {
        _patches.Add(patch);
        if (Compaction.IsUsed)
        {
            Compaction.MarkDirty(patch.BaseOffset);
            Transactions.MarkStale(0);
        }
    }
}
