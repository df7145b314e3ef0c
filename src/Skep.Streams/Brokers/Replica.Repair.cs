using System.Buffers;
using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

internal sealed partial class Replica
{
    private const string CorruptBatch = "the batch was corrupted on the leader's disk before it was committed";
    private const int MaxRepairBytes = 4 * 1024 * 1024;

    /// <summary>Whether records are known to be corrupt or missing. It may be read without the lock.</summary>
    public bool HasMissing => _log.Missing.Count > 0;

    /// <summary>The ranges that are known to be corrupt or missing.</summary>
    public MissingRange[] Missing
    {
        get
        {
            lock (_log.Gate)
            {
                return [.. _log.Missing];
            }
        }
    }

    /// <summary>
    /// The partition's state, if this log is known to be its leader's or a prefix of it. Two such logs of one leader epoch have the same
    /// records at the same offsets, so one can repair the other.
    /// </summary>
    public PartitionState? MatchedState
    {
        get
        {
            lock (_log.Gate)
            {
                return _leader is not null || _isMatched ? State : null;
            }
        }
    }

    /// <summary>Where the log ends, if the partition has no leader.</summary>
    public LogEnd? EndWithoutLeader
    {
        get
        {
            lock (_log.Gate)
            {
                return State is { Leader: PartitionState.NoLeader } state ? DescribeEnd(_log, state) : null;
            }
        }
    }

    /// <summary>What the managers need to compare a log with the partition's others.</summary>
    public static LogEnd DescribeEnd(PartitionLog log, PartitionState state)
    {
        lock (log.Gate)
        {
            return new LogEnd
            {
                LeaderEpoch = state.LeaderEpoch,
                LastEpoch = log.LastEpoch,
                StartOffset = log.Start,
                EndOffset = log.End.Offset,
                IsStartUncertain = log.IsStartUncertain,
            };
        }
    }

    // Whether this replica should not be in sync. A log with an uncertain start may be copied again as soon as the leader responds.
    private bool IsUnfit => IsOutOfSpace || MayCopyAgain || (HasMissing && State is { } state && LacksTooMuch(state));

    /// <summary>Reads the first valid records within some offsets, for another replica.</summary>
    /// <returns>No buffer if there are none; an error if this log is not known to match the other one.</returns>
    public Records ReadForRepair(int leaderEpoch, long from, long to)
    {
        while (true)
        {
            Reading reading;
            lock (_log.Gate)
            {
                if (MatchedState?.LeaderEpoch != leaderEpoch)
                {
                    return new Records(KafkaError.UnknownLeaderEpoch);
                }

                if (_log.RecreateAbortMarkers(from, Math.Min(to, SkipMissing(from))) is [var marker, ..])
                {
                    byte[] rented = ArrayPool<byte>.Shared.Rent(marker.Length);
                    marker.CopyTo(rented, 0);
                    return new Records(0, Buffer: rented, Length: marker.Length);
                }

                from = SkipMissing(from);
                if (from >= Math.Min(to, End))
                {
                    return new Records(0);
                }

                if (MayHaveDeletedKeys(from))
                {
                    _delaysRepair = true;
                    return new Records(KafkaError.StorageError);
                }

                _isUsed = true;
                reading = Begin(from, Math.Min(to, End));
            }

            (byte[]? buffer, int length, _) = Read(reading, MaxRepairBytes, takesLongBatch: true);
            if (buffer is not null)
            {
                return new Records(0, Buffer: buffer, Length: length);
            }

            lock (_log.Gate)
            {
                if (SkipMissing(from) == from)
                {
                    return new Records(KafkaError.StorageError);
                }
            }
        }
    }

    /// <summary>Stores records that another replica has read for this one.</summary>
    /// <returns>The offset after them; null if they cannot be used.</returns>
    public long? Repair(int leaderEpoch, ReadOnlySpan<byte> records)
    {
        lock (_log.Gate)
        {
            _isUsed = true;
            return MatchedState?.LeaderEpoch == leaderEpoch ? WhileWatchingFitness(records, static (log, r) => log.Repair(r)) : null;
        }
    }

    /// <summary>Stores the abort markers that this replica knows of, in a range that no other replica has.</summary>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public void RestoreAbortMarkers(int leaderEpoch, MissingRange range)
    {
        lock (_log.Gate)
        {
            Array.ForEach(_log.RecreateAbortMarkers(range.From, range.To), marker => Repair(leaderEpoch, marker));
        }
    }

    /// <summary>Records the result of trying to repair a range from the other replicas.</summary>
    public void SetMissing(MissingRange range)
    {
        lock (_log.Gate)
        {
            WhileWatchingFitness(range, static (log, r) =>
            {
                log.SetMissing(r.From, r.To, r.State, r.RetryAt);
                return null;
            });
        }
    }

    /// <summary>Verifies the next records from an offset on.</summary>
    /// <param name="offset">Where to begin.</param>
    /// <param name="limit">Where the pass over this log ends.</param>
    /// <param name="maxBytes">How much to read, about.</param>
    /// <returns>The bytes that were read, and where to continue; null at the end.</returns>
    public (int Bytes, long? Next) Scrub(long offset, long limit, int maxBytes)
    {
        Reading reading;
        lock (_log.Gate)
        {
            (offset, limit) = (SkipMissing(offset), Math.Min(limit, End));
            if (offset >= limit || State is null)
            {
                if (!_isUsed && _log.IsSynced)
                {
                    _log.CloseFiles();
                }

                return (0, null);
            }

            reading = Begin(offset, End);
        }

        (byte[]? buffer, int length, long next) = Read(reading, maxBytes, takesLongBatch: true);
        if (buffer is not null)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        return (length, next);
    }

    // An in-sync replica that lacks some records stays if writes need it. One that a move adds must not replace the last that may have
    // them.
    private bool LacksTooMuch(PartitionState state)
    {
        bool isInSync = state.InSync.Contains(_self!.Id), isAdded = state.IsMoving && !state.Before.Contains(_self.Id);
        return _log.Missing.Any(m => m.State == MissingState.Repairing || (m.State == MissingState.Unavailable && isAdded && !isInSync))
            && (!isInSync || state.InSync.Length > Math.Min(Settings.MinInSync(state.ReplicationFactor), state.ReplicationFactor));
    }

    private long SkipMissing(long offset)
    {
        offset = Math.Max(offset, Start);
        while (_log.MissingAt(offset) is { } missing)
        {
            offset = missing.To;
        }

        return offset;
    }

    private long? WhileWatchingFitness<T>(T argument, Func<PartitionLog, T, long?> change)
        where T : allows ref struct
    {
        bool wasUnfit = IsUnfit;
        long? result = change(_log, argument);
        _needsTick = true;
        if (!_log.MayLackProducers)
        {
            _lacksProducersSince = null;
        }

        MoreToRead?.Invoke();
        SendToFollowers();
        if (wasUnfit != IsUnfit)
        {
            FetchFromLeader();
        }

        return result;
    }

    // Followers get a placeholder for the range, and would have it committed without its records.
    private void OnMissing(MissingRange range)
    {
        _needsTick = true;
        EndWhere(_waitingForAll, range.From, static (w, from) => w.End > from, KafkaError.StorageError, CorruptBatch);
        EndWhere(_waitingForDisk, range.From, static (w, from) => w.End > from, KafkaError.StorageError, CorruptBatch);
        FetchFromLeader();
    }
}
