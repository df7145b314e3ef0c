using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>The records of a producer between two offsets belong to an aborted transaction.</summary>
internal readonly record struct AbortedRange(long ProducerId, long FirstOffset, long MarkerOffset);

/// <summary>A transaction in one partition.</summary>
/// <param name="Timestamp">The time of its first batch.</param>
/// <param name="MarkerOffset">Where it ends; -1 while it is open.</param>
internal readonly record struct LoggedTransaction(long ProducerId, long FirstOffset, long Timestamp, long MarkerOffset = -1);

/// <summary>The open and the aborted transactions of a log. It is derived from the log's batches, and does no I/O.</summary>
internal sealed class TransactionIndex
{
    private readonly Dictionary<long, LoggedTransaction> _open = [];

    // Transactions whose marker may still be truncated.
    private readonly List<LoggedTransaction> _ended = [];

    // In the order of their markers.
    private readonly List<LoggedTransaction> _aborted = [];
    private long _maxAbortedSpan;

    /// <summary>Whether the log has ever had a transaction.</summary>
    public bool IsUsed { get; set; }

    /// <summary>The offset from which the log must be read again, because batches were missing there; null if none were.</summary>
    public long? StaleFrom { get; private set; }

    /// <summary>A truncation below this offset may reopen a transaction that is no longer known.</summary>
    public long ForgottenBefore { get; private set; }

    public IReadOnlyDictionary<long, LoggedTransaction> Open => _open;

    public void Add(in RecordBatch batch, long timestamp)
    {
        if (!batch.IsTransactional)
        {
            return;
        }

        IsUsed = true;
        if (TransactionMarker.Of(batch) is not { } marker)
        {
            _open.TryAdd(batch.ProducerId, new LoggedTransaction(batch.ProducerId, batch.BaseOffset, timestamp));
        }
        else if (_open.Remove(batch.ProducerId, out LoggedTransaction open))
        {
            _ended.Add(open with { MarkerOffset = batch.BaseOffset });
            if (!marker.IsCommit)
            {
                AddAborted(_ended[^1]);
            }
        }
    }

    /// <summary>The last stable offset: every transaction that begins below it has its marker below the high watermark.</summary>
    public long StableOffset(long highWatermark)
    {
        if (!IsUsed)
        {
            return highWatermark;
        }

        long known = Math.Min(highWatermark, StaleFrom ?? long.MaxValue), stable = known;
        foreach (LoggedTransaction open in _open.Values)
        {
            stable = Math.Min(stable, open.FirstOffset);
        }

        foreach (LoggedTransaction ended in _ended)
        {
            stable = ended.MarkerOffset >= known ? Math.Min(stable, ended.FirstOffset) : stable;
        }

        return stable;
    }

    /// <summary>The aborted transactions that overlap a range of offsets, by their first offset.</summary>
    public AbortedRange[] AbortedWithin(long from, long to)
    {
        List<AbortedRange>? found = null;
        for (int i = CountAbortedBefore(from); i < _aborted.Count && _aborted[i].MarkerOffset - _maxAbortedSpan < to; i++)
        {
            if (_aborted[i].FirstOffset < to)
            {
                (found ??= []).Add(new AbortedRange(_aborted[i].ProducerId, _aborted[i].FirstOffset, _aborted[i].MarkerOffset));
            }
        }

        return found is null ? [] : [.. found.OrderBy(static a => a.FirstOffset)];
    }

    /// <summary>The markers below an offset are committed and on disk.</summary>
    public void Commit(long offset)
    {
        for (int i = _ended.Count - 1; i >= 0; i--)
        {
            LoggedTransaction ended = _ended[i];
            if (ended.MarkerOffset < offset && !(ended.FirstOffset < StaleFrom && ended.MarkerOffset >= StaleFrom))
            {
                ForgottenBefore = Math.Max(ForgottenBefore, ended.MarkerOffset + 1);
                _ended.RemoveAt(i);
            }
        }
    }

    /// <summary>Forgets the batches from an offset on, and reopens the transactions whose markers were among them.</summary>
    public void Truncate(long offset)
    {
        int kept = CountAbortedBefore(offset);
        LoggedTransaction[] undecided = [.. _open.Values, .. _ended.Where(t => t.MarkerOffset >= offset), .. _aborted.Skip(kept)];
        _open.Clear();
        foreach (LoggedTransaction transaction in undecided.Where(t => t.FirstOffset < offset))
        {
            _open[transaction.ProducerId] = transaction with { MarkerOffset = -1 };
        }

        _ended.RemoveAll(t => t.MarkerOffset >= offset);
        _aborted.RemoveRange(kept, _aborted.Count - kept);
        (StaleFrom, ForgottenBefore) = (StaleFrom < offset ? StaleFrom : null, Math.Min(ForgottenBefore, offset));
    }

    /// <summary>Forgets the aborted transactions that end below an offset, because their records are gone.</summary>
    public void DeleteBefore(long offset) => _aborted.RemoveRange(0, CountAbortedBefore(offset));

    public void MarkStale(long from) => StaleFrom = Math.Min(from, StaleFrom ?? from);

    /// <summary>A copy that knows only the batches below an offset.</summary>
    public TransactionIndex Before(long offset)
    {
        var writer = new KafkaWriter();
        Write(writer);
        var reader = new KafkaReader(writer.Written);
        TransactionIndex copy = Read(ref reader);
        copy.Truncate(offset);
        return copy;
    }

    public void Write(KafkaWriter writer)
    {
        writer.Boolean(IsUsed);
        writer.Int64(StaleFrom ?? -1);
        writer.Int64(ForgottenBefore);
        Write(writer, _open.Values);
        Write(writer, _ended);
        Write(writer, _aborted);
    }

    public static TransactionIndex Read(ref KafkaReader reader)
    {
        var index = new TransactionIndex
        {
            IsUsed = reader.Boolean(),
            StaleFrom = reader.Int64() is >= 0 and var from ? from : null,
            ForgottenBefore = reader.Int64(),
        };
        Read(ref reader, open => index._open.Add(open.ProducerId, open));
        Read(ref reader, index._ended.Add);
        Read(ref reader, index.AddAborted);
        return index;
    }

    private static void Write(KafkaWriter writer, IReadOnlyCollection<LoggedTransaction> transactions)
    {
        writer.Int32(transactions.Count);
        foreach (LoggedTransaction transaction in transactions)
        {
            writer.Int64(transaction.ProducerId);
            writer.Int64(transaction.FirstOffset);
            writer.Int64(transaction.Timestamp);
            writer.Int64(transaction.MarkerOffset);
        }
    }

    private static void Read(ref KafkaReader reader, Action<LoggedTransaction> add)
    {
        for (int left = reader.Int32(); left > 0; left--)
        {
            add(new LoggedTransaction(reader.Int64(), reader.Int64(), reader.Int64(), reader.Int64()));
        }
    }

    private void AddAborted(LoggedTransaction transaction)
    {
        _maxAbortedSpan = Math.Max(_aborted.Count == 0 ? 0 : _maxAbortedSpan, transaction.MarkerOffset - transaction.FirstOffset);
        _aborted.Add(transaction);
    }

    private int CountAbortedBefore(long offset)
    {
        (int from, int to) = (0, _aborted.Count);
        while (from < to)
        {
            int middle = (from + to) / 2;
            (from, to) = _aborted[middle].MarkerOffset < offset ? (middle + 1, to) : (from, middle);
        }

        return from;
    }
}
