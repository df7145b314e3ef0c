using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>The leader's side of a write.</summary>
internal sealed partial class Replica
{
    // A repair has no time limit, and a broker that cannot be reached must not stop the producers permanently.
    private static readonly TimeSpan MaxWaitForProducers = TimeSpan.FromSeconds(30);

    private TimeSpan? _lacksProducersSince;

    /// <summary>Appends a produced batch.</summary>
    /// <param name="batch">The batch, which has been checked. Its offset and epoch are written into it.</param>
    /// <param name="acks">-1: all in-sync replicas must have it; 1: this broker; 0: nobody.</param>
    /// <param name="expires">The deadline for the acknowledgement.</param>
    /// <param name="result">Completed with the outcome, possibly before this returns.</param>
    /// <param name="mayBeDeposed">Whether the broker has lost contact with the managers, so that another one may be the leader.</param>
    /// <param name="guard">From <see cref="BeginVerification"/>, if the coordinator has confirmed the transaction since.</param>
    public void Append(
        Memory<byte> batch, short acks, TimeSpan expires, Acknowledgement result, bool mayBeDeposed = false,
        VerificationGuard? guard = null)
    {
        lock (_log.Gate)
        {
            if (!MayAppend(batch.Length, acks, result))
            {
                return;
            }

            RecordBatch.TryRead(batch.Span, out RecordBatch read);
            result.LogStart = Start;
            if (read.ProducerId >= 0 && !MayCheckSequence(result))
            {
                return;
            }

            switch (_log.Producers.Check(read, out long known))
            {
                case SequenceResult.Repeated:
                    AcknowledgeRetry(known, read.Count, acks, expires, result);
                    return;
                case SequenceResult.OutOfOrder when mayBeDeposed:
                    // The batches in between may have gone to a new leader, and clients treat a sequence gap as fatal.
                    result.Complete(
                        KafkaError.LeaderNotAvailable, "this broker is disconnected from the managers, and may not be the leader");
                    return;
                case SequenceResult.OutOfOrder:
                    result.Complete(KafkaError.OutOfOrderSequence,
                        $"a batch of producer {read.ProducerId} before sequence {read.BaseSequence} is missing");
                    return;
                case SequenceResult.OldEpoch:
                    result.Complete(KafkaError.InvalidProducerEpoch,
                        $"producer {read.ProducerId} has a newer epoch than {read.ProducerEpoch}");
                    return;
                default:
                    break;
            }

            if (FitsTransaction(read, guard, mayBeDeposed, result))
            {
                AppendAtEnd(batch.Span, acks, expires, result);
            }
        }
    }

    /// <summary>Whether the log has a batch of a producer's latest epoch, so that it notices a gap in its sequence numbers.</summary>
    public bool KnowsSequenceOf(long producerId)
    {
        lock (_log.Gate)
        {
            return _log.Producers.Describe(producerId).LastSequence >= 0;
        }
    }

    // Completes the result if the log takes no write now.
    private bool MayAppend(int bytes, short acks, Acknowledgement result, bool isMarker = false)
    {
        if (_leader is not { } leader || IsIsolated || _log.IsBusy)
        {
            result.Complete(_leader is null || IsIsolated ? KafkaError.NotLeader : KafkaError.LeaderNotAvailable);
            return false;
        }

        if (!TryTakeSpace(bytes, mayUseMargin: isMarker))
        {
            result.Complete(KafkaError.StorageError, "the broker's disk is full: lower the retention, delete a topic or add space");
            return false;
        }

        if (acks == -1 && !leader.HasEnoughInSync)
        {
            result.Complete(KafkaError.NotEnoughReplicas, WhyTooFew(leader));
            return false;
        }

        return true;
    }

    // Completes the result while a repair may still bring a producer's latest batch.
    private bool MayCheckSequence(Acknowledgement result)
    {
        _lacksProducersSince = _log.MayLackProducers ? _lacksProducersSince ?? _clock() : null;
        if (_lacksProducersSince is { } since && _clock() - since < MaxWaitForProducers)
        {
            result.Complete(KafkaError.StorageError, "the leader is repairing its log, and cannot tell yet whether this is a retry");
            return false;
        }

        return true;
    }

    private void AcknowledgeRetry(long offset, int count, short acks, TimeSpan expires, Acknowledgement result)
    {
        if (WhyUnreadable(offset) is { } failure)
        {
            result.Complete(KafkaError.StorageError, failure);
            return;
        }

        result.BaseOffset = offset;
        Wait(offset + count, acks, expires, result);
    }

    // A batch may have been corrupted before any follower copied it, and a power failure makes the log forget such a finding.
    // Returns null if it is intact or deleted.
    private string? WhyUnreadable(long offset)
    {
        _isUsed = true;
        try
        {
            return offset < Start || _log.Find(offset, verifies: true) is not null ? null : CorruptBatch;
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }

    private void AppendAtEnd(Span<byte> batch, short acks, TimeSpan expires, Acknowledgement result)
    {
        HearFollowers();
        try
        {
            // The gap comes only with a record after it, so that consumers find the end of the log where its last record is.
            AppendGap(_leader!.State.MinNextOffset, _leader.State.LeaderEpoch);
            result.BaseOffset = End;
            RecordBatch.SetPlace(batch, End, _leader.State.LeaderEpoch);
            _log.Append(batch);
        }
        catch (IOException e)
        {
            result.BaseOffset = -1;
            result.Complete(KafkaError.StorageError, e.Message);
            return;
        }

        Replicate();
        Wait(End, acks, expires, result);
        Commit();
    }

    private void Replicate()
    {
        _leader!.Append(End);
        if (_log.Synced.Offset == End)
        {
            _leader.Sync(End, _clock());
        }

        SendToFollowers();
    }

    private static string WhyTooFew(PartitionLeader leader) =>
        $"{leader.State.InSync.Length} of {leader.State.Replicas.Length} replicas are in sync, and min.insync.replicas requires more";

    private void Wait(long end, short acks, TimeSpan expires, Acknowledgement result)
    {
        if (acks == 0)
        {
            result.Complete();
        }
        else
        {
            (acks == -1 ? _waitingForAll : _waitingForDisk).Enqueue(new Waiting(end, expires, result));
            Commit();
        }
    }
}
