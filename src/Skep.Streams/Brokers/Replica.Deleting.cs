using Skep.Kafka;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>Retention and DeleteRecords.</summary>
internal sealed partial class Replica
{
    /// <summary>Deletes segments beyond the retention time or size, and closes unused files.</summary>
    public void ApplyRetention(long nowMs)
    {
        lock (_log.Gate)
        {
            DeleteExpired(nowMs);
            _log.Producers.Expire(nowMs - ProducerTable.ExpiryMs, _log.Transactions);
            if (!_isUsed && _log.IsAwake && _log.IsSynced)
            {
                _log.CloseFiles();
            }

            _isUsed = false;
        }
    }

    /// <summary>A follower deletes nothing after its leader's start, so one with a full disk depends on it to free space.</summary>
    public void ApplyRetentionIfAFollowerIsFull(long nowMs)
    {
        lock (_log.Gate)
        {
            if (_fullFollowers.Count > 0)
            {
                DeleteExpired(nowMs);
            }
        }
    }

    /// <summary>Deletes the records before an offset, for DeleteRecords.</summary>
    /// <param name="before">The offset; -1 for all that is committed.</param>
    /// <returns>The offset of the first record that is left, or the error.</returns>
    public (long Start, short Error) Delete(long before)
    {
        lock (_log.Gate)
        {
            if (_leader is null)
            {
                return (-1, KafkaError.NotLeader);
            }

            if (!Settings.Deletes)
            {
                return (-1, KafkaError.PolicyViolation);
            }

            long offset = before == -1 ? HighWatermark : before;
            if (offset < 0 || offset > HighWatermark)
            {
                return (-1, KafkaError.OffsetOutOfRange);
            }

            DeleteBefore(offset);
            if (offset == Start && _log.IsStartUnchecked)
            {
                ConfirmStart();
            }

            return (Start, 0);
        }
    }

    /// <summary>
    /// Waits until all replicas that are in sync, or about to be, have stored the new log start offset, so that none of them brings
    /// deleted records back as a leader.
    /// </summary>
    public void WaitForDeletion(long start, TimeSpan expires, Acknowledgement result)
    {
        lock (_log.Gate)
        {
            if (_leader is null)
            {
                result.Complete(KafkaError.NotLeader);
                return;
            }

            _waitingForDeletion.Enqueue(new Waiting(start, expires, result));
            Commit();
        }
    }

    private void DeleteExpired(long nowMs)
    {
        if (_leader is not null)
        {
            DeleteBefore(FindExpired(nowMs, HighWatermark));
        }
        else
        {
            DeleteExpiredBeforeLeaderStart();
        }
    }

    private long FindExpired(long nowMs, long limit)
    {
        long? oldest = Settings.Retention is { } age && age < TimeSpan.MaxValue ? nowMs - (long)age.TotalMilliseconds : null;
        return Settings.Deletes ? _log.FindExpired(oldest, Settings.RetentionBytes, limit) : Start;
    }

    private void DeleteBefore(long offset)
    {
        if (offset > Start)
        {
            _log.Delete(offset);
            _needsTick = true;
            SendToFollowers();
        }
    }
}
