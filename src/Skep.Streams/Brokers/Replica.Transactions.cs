using System.Buffers;
using Skep.Kafka;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>Where the log stood before the coordinator was asked whether a producer's transaction includes the partition.</summary>
internal sealed record VerificationGuard(long ProducerId, short ProducerEpoch, int LeaderEpoch, long Offset)
{
    /// <summary>The transaction's number, if the coordinator has told it.</summary>
    public long? Number { get; init; }

    /// <summary>
    /// Whether a marker may have ended the transaction since. In version 2, the previous transaction's marker usually arrives meanwhile.
    /// </summary>
    public bool IsVoidedBy(LoggedMarker? last) => Number is { } number ? last?.Number >= number : last?.Offset >= Offset;
}

/// <summary>The partition's side of transactions.</summary>
internal sealed partial class Replica
{
    private const int RebuildReadBytes = 1024 * 1024;
    private const int MaxRebuildReads = 64;

    // By producer: the transactions that the coordinator has confirmed, until their first batch or their marker arrives.
    private Dictionary<long, (string Id, VerificationGuard Guard)>? _announced;

    /// <summary>The offset up to which read_committed consumers may read.</summary>
    public long LastStableOffset
    {
        get
        {
            lock (_log.Gate)
            {
                return _log.StableOffset;
            }
        }
    }

    /// <summary>
    /// Begins the verification that a transaction's first batch needs (KIP-890). Without it, a late batch would open a transaction that no
    /// marker ever ends. A marker of the producer voids the guard, and so does another leader epoch.
    /// </summary>
    /// <returns>null if <see cref="Append"/> can decide without the coordinator.</returns>
    public VerificationGuard? BeginVerification(long producerId, short producerEpoch)
    {
        lock (_log.Gate)
        {
            // An open transaction of an earlier epoch is waiting for its marker.
            short known = _log.Producers.EpochOf(producerId);
            return _leader is null || producerEpoch < known || (producerEpoch == known && _log.Transactions.Open.ContainsKey(producerId))
                ? null
                : new VerificationGuard(producerId, producerEpoch, State!.LeaderEpoch, End);
        }
    }

    /// <summary>Verifies a transaction before its first batch arrives. The announcement may be late, and follow the marker.</summary>
    public void Announce(string id, long number, long producerId, short producerEpoch)
    {
        lock (_log.Gate)
        {
            bool hasEnded = _log.Producers.LastMarker(producerId) is { } last && last.Epoch == producerEpoch && last.Number >= number;
            if (!hasEnded && _log.Transactions.StaleFrom is null && BeginVerification(producerId, producerEpoch) is { } guard)
            {
                (_announced ??= [])[producerId] = (id, guard);
            }
        }
    }

    /// <summary>The guard of an announced transaction; null if the coordinator must be asked.</summary>
    public VerificationGuard? TakeAnnounced(string id, long producerId, short producerEpoch)
    {
        lock (_log.Gate)
        {
            return _announced?.Remove(producerId, out (string Id, VerificationGuard Guard) announced) == true && announced.Id == id
                && announced.Guard.ProducerEpoch == producerEpoch && announced.Guard.LeaderEpoch == State?.LeaderEpoch
                ? announced.Guard
                : null;
        }
    }

    /// <summary>Ends a transaction on all in-sync replicas. A late or repeated marker succeeds without being written.</summary>
    public void AppendMarker(TransactionMarker marker, TimeSpan expires, Acknowledgement result)
    {
        lock (_log.Gate)
        {
            byte[] batch = marker.ToBatch(_log.NowMs);
            if (!MayAppendMarker(batch, result))
            {
                return;
            }

            bool isObsolete = IsObsolete(marker);
            LoggedMarker? last = _log.Producers.LastMarker(marker.ProducerId);
            if (!isObsolete)
            {
                _announced?.Remove(marker.ProducerId);
                AppendAtEnd(batch, acks: -1, expires, result);
            }
            else if (last?.Epoch >= marker.ProducerEpoch && last.Value.Offset < HighWatermark)
            {
                // Under load, later batches may take longer to commit than the coordinator waits.
                result.Complete();
            }
            else
            {
                Wait(End, acks: -1, expires, result);
            }
        }
    }

    /// <summary>Aborts the open transaction that begins at an offset. It is for transactions that the coordinator does not know.</summary>
    public void AbortTransaction(long producerId, long firstOffset, TimeSpan expires, Acknowledgement result)
    {
        lock (_log.Gate)
        {
            short epoch = Math.Max((short)0, _log.Producers.EpochOf(producerId));
            LoggedMarker last = _log.Producers.LastMarker(producerId) is { } known && known.Epoch == epoch ? known : default;
            var marker = new TransactionMarker(producerId, epoch, IsCommit: false, last.CoordinatorEpoch, last.Number);
            byte[] batch = marker.ToBatch(_log.NowMs);
            if (!MayAppendMarker(batch, result))
            {
                return;
            }

            if (_log.Transactions.Open.TryGetValue(producerId, out LoggedTransaction open) && open.FirstOffset == firstOffset)
            {
                AppendAtEnd(batch, acks: -1, expires, result);
            }
            else
            {
                result.Complete(KafkaError.InvalidTxnState, $"producer {producerId} has no open transaction from offset {firstOffset}");
            }
        }
    }

    public ProducerState[] ListProducers()
    {
        lock (_log.Gate)
        {
            return [.. _log.Producers.Ids.Union(_log.Transactions.Open.Keys).Order().Select(Describe)];
        }
    }

    /// <summary>The producers with an open transaction, the oldest first.</summary>
    public ProducerState[] ListOpenTransactions()
    {
        lock (_log.Gate)
        {
            return _log.Transactions.Open is { Count: > 0 } open
                ? [.. open.Keys.Select(Describe).OrderBy(static p => p.TransactionStart)]
                : [];
        }
    }

    /// <summary>Continues to rebuild the transaction index, if it is stale.</summary>
    public void RebuildTransactions()
    {
        if (_log.Transactions.StaleFrom is null)
        {
            return;
        }

        byte[] rented = ArrayPool<byte>.Shared.Rent(RebuildReadBytes), buffer = rented;
        bool hasMore = true;
        for (int reads = 0; hasMore && reads < MaxRebuildReads; reads++)
        {
            lock (_log.Gate)
            {
                hasMore = State is not null && _log.RebuildTransactions(ref buffer);
                if (_log.Transactions.StaleFrom is null)
                {
                    MoreToRead?.Invoke();
                }
            }
        }

        ArrayPool<byte>.Shared.Return(rented);
    }

    private ProducerState Describe(long producerId) => _log.Transactions.Open.TryGetValue(producerId, out LoggedTransaction open)
        ? _log.Producers.Describe(producerId) with { TransactionStart = open.FirstOffset, TransactionTimestamp = open.Timestamp }
        : _log.Producers.Describe(producerId);

    private bool MayAppendMarker(byte[] batch, Acknowledgement result) =>
        MayAppend(batch.Length, acks: -1, result, isMarker: true) && KnowsTransactions(result);

    private bool KnowsTransactions(Acknowledgement result)
    {
        if (_log.Transactions.StaleFrom is not null)
        {
            result.Complete(KafkaError.StorageError, "the leader is repairing its log, and does not know yet which transactions are open");
            return false;
        }

        return true;
    }

    private bool IsObsolete(TransactionMarker marker)
    {
        if (marker.ProducerEpoch < _log.Producers.EpochOf(marker.ProducerId))
        {
            return true;
        }

        if (_log.Producers.LastMarker(marker.ProducerId) is not { } last || last.Epoch < marker.ProducerEpoch)
        {
            return false;
        }

        if (marker.Number != last.Number)
        {
            return marker.Number < last.Number;
        }

        // A marker that cannot be read here is written again, unless it would then end the producer's next transaction. An index
        // that was rebuilt without the marker has the earlier transaction open, and counts the next one's batches as its own.
        bool hasBegunNext = _log.Transactions.Open.TryGetValue(marker.ProducerId, out LoggedTransaction open)
            && (open.FirstOffset > last.Offset || _log.Producers.LastBatchOffset(marker.ProducerId) > last.Offset);
        return hasBegunNext || WhyUnreadable(last.Offset) is null;
    }

    // Completes the result if the batch does not fit its producer's transaction.
    private bool FitsTransaction(in RecordBatch batch, VerificationGuard? guard, bool mayBeDeposed, Acknowledgement result)
    {
        if (batch.IsTransactional && !KnowsTransactions(result))
        {
            return false;
        }

        long id = batch.ProducerId;
        (short Error, string Message)? refusal = _log.Transactions.Open.ContainsKey(id)
            ? batch.IsTransactional && batch.ProducerEpoch == _log.Producers.EpochOf(id) ? null
                : (KafkaError.InvalidTxnState, $"producer {id} has another transaction open in this partition, which must end first")
            : !batch.IsTransactional ? null
            : guard is not null && guard.LeaderEpoch != State!.LeaderEpoch
                ? (KafkaError.NotLeader, "the leader changed while the transaction was verified")
            : guard?.ProducerId != id || guard.ProducerEpoch != batch.ProducerEpoch || guard.IsVoidedBy(_log.Producers.LastMarker(id))
                ? (KafkaError.InvalidTxnState, $"the transaction of producer {id} has ended, or does not include this partition")
            : null;
        if (refusal is var (error, message))
        {
            // A deposed leader may lack a marker, and clients treat InvalidTxnState as fatal.
            result.Complete(mayBeDeposed ? KafkaError.LeaderNotAvailable : error, message);
        }

        return refusal is null;
    }
}
