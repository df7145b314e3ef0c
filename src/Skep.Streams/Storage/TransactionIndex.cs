using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>The open and the aborted transactions of a log. It is derived from the log's batches, and does no I/O.</summary>
internal sealed class TransactionIndex
{
    private readonly Dictionary<long, LoggedTransaction> _open = [];

    // Transactions whose marker may still be truncated.
    private readonly List<LoggedTransaction> _ended = [];

    /// <summary>Whether the log has ever had a transaction.</summary>
    public bool IsUsed { get; set; }

    /// <summary>The offset from which the log must be read again, because batches were missing there; null if none were.</summary>
    public long? StaleFrom { get; private set; }

    /// <summary>A truncation below this offset may reopen a transaction that is no longer known.</summary>
    public long ForgottenBefore { get; private set; }

    public IReadOnlyDictionary<long, LoggedTransaction> Open => _open;

    public AbortedTransactions Aborted { get; } = new();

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
                Aborted.Add(_ended[^1]);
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
        LoggedTransaction[] undecided = [.. _open.Values, .. _ended.Where(t => t.MarkerOffset >= offset), .. Aborted.Truncate(offset)];
        _open.Clear();
        foreach (LoggedTransaction transaction in undecided.Where(t => t.FirstOffset < offset))
        {
            _open[transaction.ProducerId] = transaction with { MarkerOffset = -1 };
        }

        _ended.RemoveAll(t => t.MarkerOffset >= offset);
        (StaleFrom, ForgottenBefore) = (StaleFrom < offset ? StaleFrom : null, Math.Min(ForgottenBefore, offset));
    }

    public void MarkStale(long from) => StaleFrom = Math.Min(from, StaleFrom ?? from);

    /// <summary>A copy that knows only the batches below an offset.</summary>
    public TransactionIndex Before(long offset)
    {
        var copy = new TransactionIndex { IsUsed = IsUsed, StaleFrom = StaleFrom, ForgottenBefore = ForgottenBefore };
        copy.Take(_open.Values, _ended);
        Aborted.CopyTo(copy.Aborted);
        copy.Truncate(offset);
        return copy;
    }

    public void Write(KafkaWriter writer)
    {
        writer.Boolean(IsUsed);
        writer.Int64(StaleFrom ?? -1);
        writer.Int64(ForgottenBefore);
        LoggedTransaction.WriteAll(writer, _open.Values);
        LoggedTransaction.WriteAll(writer, _ended);
        Aborted.Write(writer);
    }

    /// <param name="load">Reads a file of aborted transactions. If one is missing or corrupt, the index is stale.</param>
    public static TransactionIndex Read(ref KafkaReader reader, Func<AbortedFile, LoggedTransaction[]?> load)
    {
        var index = new TransactionIndex
        {
            IsUsed = reader.Boolean(),
            StaleFrom = reader.Int64() is >= 0 and var from ? from : null,
            ForgottenBefore = reader.Int64(),
        };
        index.Take(LoggedTransaction.ReadAll(ref reader), LoggedTransaction.ReadAll(ref reader));
        if (!index.Aborted.Read(ref reader, load))
        {
            index.MarkStale(0);
        }

        return index;
    }

    private void Take(IEnumerable<LoggedTransaction> open, IEnumerable<LoggedTransaction> ended)
    {
        foreach (LoggedTransaction transaction in open)
        {
            _open.Add(transaction.ProducerId, transaction);
        }

        _ended.AddRange(ended);
    }
}
