using Skep.Kafka;
using Skep.Streams.Storage;

namespace Skep.Streams.Compaction;

/// <summary>
/// One pass over a log. It maps the keys of the dirty records until the map is full, and then rewrites the log from its start up to there.
/// It is created under the log's lock and runs without it. If the log is truncated or repaired meanwhile, it ends early.
/// </summary>
/// <param name="limit">Where compaction ends. Its segment may be rewritten whole, and keeps the later records.</param>
/// <param name="purgeableBefore">Tombstones and markers below this offset are removed. The log is clean up to there.</param>
internal sealed class CompactionRound(PartitionLog log, long limit, long purgeableBefore)
{
    private const int MaxReadBytes = 256 * 1024;

    // What the syncs of a new file count as, and the least that a record does: compressed ones cost CPU rather than I/O.
    private const int FileCostBytes = 256 * 1024;
    private const int RecordCostBytes = 32;

    private readonly int _revision = log.Revision;
    private readonly long _dirtyFrom = Math.Max(log.Start, log.Compaction.CleanBefore);
    private byte[] _buffer = new byte[Math.Clamp(log.SizeBytes, RecordBatch.HeaderBytes, MaxReadBytes)];
    private long _end = limit;
    private AbortedRange[] _aborted = [];

    /// <summary>The upper bound for the number of keys to map.</summary>
    public long DirtyOffsets => Math.Max(0, _end - _dirtyFrom);

    /// <summary>The offset that is being read.</summary>
    public long Offset { get; private set; }

    public bool IsComplete { get; private set; }

    private bool IsValid => log.Revision == _revision && log.Settings.Compaction is not null && !log.AwaitsRepair;

    /// <summary>Does the work in small steps, and yields the cost of each in bytes.</summary>
    /// <param name="keys">An empty map.</param>
    public IEnumerable<long> Run(KeyMap keys)
    {
        var filter = new BatchFilter(keys, purgeableBefore);
        for (Offset = _dirtyFrom; Offset < _end;)
        {
            // The end may be another replica's, and within a batch. A read up to there would never return that batch.
            if (Read(long.MaxValue) is not { IsEmpty: false } batches)
            {
                yield break;
            }

            yield return Map(batches.Span, filter);
        }

        for (Offset = 0; NextGroup() is { } group;)
        {
            using SegmentWriter writer = log.Rewrite(group);
            for (Offset = group.From; Offset < group.To;)
            {
                if (Read(group.To) is not { IsEmpty: false } batches)
                {
                    yield break;
                }

                yield return Copy(batches.Span, filter, writer) + writer.Flush();
            }

            writer.Finish();
            if (!TrySwap(group, writer))
            {
                yield break;
            }

            yield return FileCostBytes;
        }

        End(filter);
    }

    private static long CostOf(in RecordBatch batch) => Math.Max(batch.Bytes.Length, (long)batch.Count * RecordCostBytes);

    // Returns nothing if the round must end.
    private ReadOnlyMemory<byte> Read(long to)
    {
        ReadOnlyMemory<byte> batches = log.ReadBatches(Offset, to, ref _buffer, out long next);
        lock (log.Gate)
        {
            _aborted = log.Transactions.Aborted.Within(Offset, next);
            return IsValid && Offset >= log.Start ? batches : default;
        }
    }

    private long Map(ReadOnlySpan<byte> batches, BatchFilter filter)
    {
        long cost = 0;
        for (; Offset < _end && RecordBatch.TryRead(batches, out RecordBatch batch); batches = batches[batch.Bytes.Length..])
        {
            _end = IsAborted(batch) ? _end : filter.Map(batch, Offset) ?? _end;
            (Offset, cost) = (batch.LastOffset + 1, cost + CostOf(batch));
        }

        return cost;
    }

    private long Copy(ReadOnlySpan<byte> batches, BatchFilter filter, SegmentWriter writer)
    {
        long cost = 0;
        for (; RecordBatch.TryRead(batches, out RecordBatch batch); batches = batches[batch.Bytes.Length..])
        {
            bool isUntouched = batch.BaseOffset >= _end || Placeholder.Is(batch);
            RecordBatch kept = isUntouched || batch.IsControl ? batch : filter.Filter(batch, IsAborted(batch));
            if (isUntouched || (batch.IsControl ? filter.KeepsMarker(batch.BaseOffset) : kept.Count > 0) || IsNeeded(batch))
            {
                writer.Add(kept);
            }
            else
            {
                writer.Skip(batch);
            }

            (Offset, cost) = (batch.LastOffset + 1, cost + CostOf(batch));
        }

        return cost;
    }

    private bool IsAborted(in RecordBatch batch)
    {
        foreach ((long producer, long first, long marker) in batch.IsTransactional ? _aborted : [])
        {
            if (producer == batch.ProducerId && first <= batch.BaseOffset && batch.BaseOffset < marker)
            {
                return true;
            }
        }

        return false;
    }

    // New replicas learn producers from their last batches, and a mirror resumes from the log's last one.
    private bool IsNeeded(in RecordBatch batch)
    {
        lock (log.Gate)
        {
            return batch.LastOffset + 1 == _end || log.Producers.Needs(batch.ProducerId, batch.BaseOffset);
        }
    }

    private SegmentGroup? NextGroup()
    {
        lock (log.Gate)
        {
            return IsValid ? log.NextGroup(Offset, _end) : null;
        }
    }

    private bool TrySwap(SegmentGroup group, SegmentWriter writer)
    {
        lock (log.Gate)
        {
            if (!IsValid || !log.TrySwap(group, writer))
            {
                return false;
            }

            // A consumer that is told of an abort, and never sees its marker, would drop the producer's later records.
            log.Transactions.Aborted.DeleteBefore(Math.Min(purgeableBefore, group.To));
            return true;
        }
    }

    private void End(BatchFilter filter)
    {
        lock (log.Gate)
        {
            IsComplete = IsValid && Math.Max(Offset, log.Start) >= _end;
            if (IsComplete)
            {
                // After min.compaction.lag.ms was raised, a round may end within the clean records.
                log.EndCompaction(Math.Max(_end, _dirtyFrom), Math.Min(filter.FirstTombstone, _end < _dirtyFrom ? _end : long.MaxValue));
            }
        }
    }
}
