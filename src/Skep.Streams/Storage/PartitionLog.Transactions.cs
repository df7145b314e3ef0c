using Skep.Kafka;

namespace Skep.Streams.Storage;

internal sealed partial class PartitionLog
{
    // The index that will replace a stale one, how far it has got, and the revision of the log that it is for.
    private (TransactionIndex Index, long Next, int Revision)? _rebuilding;

    public TransactionIndex Transactions { get; private set; } = new();

    /// <summary>The offset up to which read_committed consumers may read.</summary>
    public long StableOffset => Math.Max(Start, Transactions.StableOffset(Committed));

    /// <summary>Reads the next batches into a new transaction index, if the present one is stale and the log has been repaired.</summary>
    /// <returns>Whether there is more to read now.</returns>
    public bool RebuildTransactions(ref byte[] buffer)
    {
        if (Transactions.StaleFrom is not { } from || IsBusy)
        {
            _rebuilding = null;
            return false;
        }

        if (!Transactions.IsUsed && !AwaitsRepair)
        {
            Transactions = new TransactionIndex();
            return false;
        }

        (TransactionIndex index, long next, _) = _rebuilding is { } known && known.Revision == Revision
            ? known
            : (Transactions.Before(from), from, 0);
        (index, next) = next < Start ? (new TransactionIndex { IsUsed = Transactions.IsUsed }, Start) : (index, next);
        long offset = next;
        ReadOnlySpan<byte> batches = ReadBatches(offset, End.Offset, ref buffer, out next).Span;
        for (; RecordBatch.TryRead(batches, out RecordBatch batch); batches = batches[batch.Bytes.Length..])
        {
            index.Add(batch, TimeOf(batch));
        }

        index.Commit(Math.Min(Committed, Synced.Offset));
        _rebuilding = (index, next, Revision);
        if (next == End.Offset)
        {
            (Transactions, _rebuilding) = (index, null);
        }

        return next > offset;
    }

    /// <summary>
    /// Builds the abort markers that are missing within some offsets from the index, if their transactions begin before the gap. Without
    /// them, an index that is built from this log would let the producer's next marker commit the aborted records.
    /// </summary>
    /// <returns>Batches, in the order of their offsets.</returns>
    public byte[][] RecreateAbortMarkers(long from, long to) =>
    [
        .. _missing.Where(gap => gap.From < to && from < gap.To)
            .SelectMany(gap => Transactions.Aborted.Within(gap.From, gap.From).Where(aborted => aborted.MarkerOffset < gap.To))
            .Where(aborted => from <= aborted.MarkerOffset && aborted.MarkerOffset < to)
            .OrderBy(static aborted => aborted.MarkerOffset)
            .Select(RecreateMarker),
    ];

    // The epochs and the number matter only in a producer's latest marker.
    private byte[] RecreateMarker(AbortedRange aborted)
    {
        LoggedMarker logged = Producers.MarkerAt(aborted.ProducerId, aborted.MarkerOffset) ?? default;
        var marker = new TransactionMarker(aborted.ProducerId, logged.Epoch, IsCommit: false, logged.CoordinatorEpoch, logged.Number);
        byte[] batch = marker.ToBatch(logged.Timestamp);
        RecordBatch.SetPlace(batch, aborted.MarkerOffset, Epochs.Before(aborted.MarkerOffset + 1));
        return batch;
    }

    // Committed markers are truncated only after an unclean election.
    private void DoubtTransactions(long truncatedAt)
    {
        if (truncatedAt < Transactions.ForgottenBefore)
        {
            Transactions.MarkStale(0);
        }
    }
}
