using System.Buffers;
using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>The result of reading a partition.</summary>
/// <param name="HighWatermark">Up to where records are committed.</param>
/// <param name="Start">The offset of the first record.</param>
/// <param name="Buffer">Holds the records; it must be returned to the shared pool.</param>
/// <param name="Length">Their bytes.</param>
internal readonly record struct Records(short Error, long HighWatermark = -1, long Start = -1, byte[]? Buffer = null, int Length = 0)
{
    /// <summary>The last stable offset.</summary>
    public long LastStable { get; init; } = -1;

    /// <summary>The aborted transactions among the records, for a read_committed consumer.</summary>
    public AbortedRange[]? Aborted { get; init; }

    /// <summary>Whether the reader may have more records already, beyond its size limit or in the next segment.</summary>
    public bool HasMore { get; init; }
}

internal sealed partial class Replica
{
    private const int MaxReadBytes = 16 * 1024 * 1024;
    private const int MaxEmptyReads = 1000;

    /// <summary>Reads committed records.</summary>
    /// <param name="offset">The offset of the first one.</param>
    /// <param name="maxBytes">The size limit; a larger batch is still returned if <paramref name="isFirst"/>.</param>
    /// <param name="epoch">The leader epoch that the reader knows; -1 for none.</param>
    /// <param name="isFirst">Whether the response has no other records yet.</param>
    /// <param name="mayBeDeposed">Whether the broker has lost contact with the managers, so that another one may be the leader.</param>
    /// <param name="isStableOnly">Whether to stop at the last stable offset, and to list aborted transactions (read_committed).</param>
    public Records ReadCommitted(long offset, int maxBytes, int epoch, bool isFirst, bool mayBeDeposed = false, bool isStableOnly = false)
    {
        // Empty batches alone would cost a consumer a request.
        for (int reads = 1; ; reads++)
        {
            Records read = ReadOnce(offset, maxBytes, epoch, isFirst, mayBeDeposed, isStableOnly);
            if (read.Buffer is not { } buffer || reads == MaxEmptyReads || EndIfEmpty(buffer.AsSpan(0, read.Length)) is not { } next
                || next >= (isStableOnly ? read.LastStable : read.HighWatermark))
            {
                return read;
            }

            ArrayPool<byte>.Shared.Return(buffer);
            offset = next;
        }
    }

    // The offset after some batches; null if they have a record.
    private static long? EndIfEmpty(ReadOnlySpan<byte> batches)
    {
        long end = 0;
        for (; RecordBatch.TryRead(batches, out RecordBatch batch) && batch.Count == 0; batches = batches[batch.Bytes.Length..])
        {
            end = batch.LastOffset + 1;
        }

        return batches.IsEmpty ? end : null;
    }

    private Records ReadOnce(long offset, int maxBytes, int epoch, bool isFirst, bool mayBeDeposed, bool isStableOnly)
    {
        Reading reading;
        Records none;
        lock (_log.Gate)
        {
            if (CheckEpoch(epoch) is var error and not 0)
            {
                return new Records(error);
            }

            if (offset > End && mayBeDeposed)
            {
                // The consumer may come from a new leader. OffsetOutOfRange would make it reset its offset, and skip or repeat records.
                return new Records(KafkaError.NotLeader);
            }

            // A consumer that has read lost records waits for the next new one.
            if (offset < Start || offset > Math.Max(End, State!.MinNextOffset))
            {
                return new Records(KafkaError.OffsetOutOfRange);
            }

            (_isUsed, none) = (true, new Records(0, HighWatermark, Start) { LastStable = _log.StableOffset });
            long limit = isStableOnly ? none.LastStable : HighWatermark;
            if (offset >= limit || maxBytes <= 0)
            {
                return none;
            }

            while (_log.MissingAt(offset) is { State: MissingState.Lost } lost)
            {
                if (lost.To >= limit)
                {
                    // No record follows, so only an empty batch can take the consumer to the end.
                    byte[] placeholder = ArrayPool<byte>.Shared.Rent(Placeholder.Bytes);
                    _log.WritePlaceholder(placeholder, offset, limit);
                    return none with { Buffer = placeholder, Length = Placeholder.Bytes };
                }

                offset = lost.To;
            }

            if (_log.MissingAt(offset) is { State: MissingState.Unavailable })
            {
                return new Records(KafkaError.StorageError);
            }

            reading = Begin(offset, limit);
        }

        (byte[]? buffer, int length, long next) = Read(reading, Math.Min(maxBytes, MaxReadBytes), isFirst);
        if (isStableOnly && buffer is not null)
        {
            lock (_log.Gate)
            {
                if (offset < Start || next > _log.StableOffset || _log.Truncations != reading.Truncations)
                {
                    // The index no longer covers these records.
                    ArrayPool<byte>.Shared.Return(buffer);
                    return none;
                }

                none = none with { Aborted = _log.Transactions.Aborted.Within(offset, next) };
            }
        }

        return none with { Buffer = buffer, Length = length, HasMore = length > 0 && next < reading.Limit };
    }

    /// <summary>Finds an offset by a time, or by one of the protocol's special times.</summary>
    /// <param name="timestamp">-1: the end; -2 and -4: the first record; -3: the one with the latest time; otherwise a time in ms.</param>
    /// <param name="epoch">The leader epoch that the client knows; -1 for none.</param>
    /// <returns>The error, and the record's offset, time and leader epoch; -1 for none.</returns>
    public (short Error, long Offset, long Timestamp, int LeaderEpoch) FindOffset(long timestamp, int epoch, bool isStableOnly = false)
    {
        const long End = -1, FirstOfAll = -2, Latest = -3, FirstHere = -4;
        lock (_log.Gate)
        {
            if (CheckEpoch(epoch) is var error and not 0)
            {
                return (error, -1, -1, -1);
            }

            if (timestamp is not (FirstOfAll or FirstHere) && HighWatermark < _epochStart)
            {
                // The former leader's last high watermark is not known yet.
                return (KafkaError.OffsetNotAvailable, -1, -1, -1);
            }

            if (timestamp is not (FirstOfAll or FirstHere) && isStableOnly && _log.Transactions is { IsUsed: true, StaleFrom: not null })
            {
                // The stable offset has fallen back. An application that restores its state up to there would miss records.
                return (KafkaError.OffsetNotAvailable, -1, -1, -1);
            }

            long limit = isStableOnly ? _log.StableOffset : HighWatermark;
            switch (timestamp)
            {
                case End:
                    return (0, limit, -1, _log.Epochs.Before(limit));
                case FirstOfAll or FirstHere:
                    return (0, Start, -1, _log.Epochs.Before(Start + 1));
                case < 0 and not Latest:
                    return (0, -1, -1, -1);
                default:
                    break;
            }

            _isUsed = true;
            (long Offset, long Timestamp)? found =
                timestamp == Latest ? _log.FindLatest(limit) : _log.FindTime(timestamp, limit);
            long searched = timestamp == Latest ? limit : found?.Offset ?? limit;
            return _log.Missing.Any(m => m.State != MissingState.Lost && m.From < searched) ? (KafkaError.OffsetNotAvailable, -1, -1, -1)
                : found is var (offset, time) ? ((short)0, offset, time, _log.Epochs.Before(offset + 1))
                : ((short)0, -1, -1, -1);
        }
    }

    /// <summary>The end offset of a leader epoch, for consumers that detect truncation.</summary>
    public (short Error, int Epoch, long End) EndOf(int epoch, int currentEpoch)
    {
        lock (_log.Gate)
        {
            if (CheckEpoch(currentEpoch) is var error and not 0)
            {
                return (error, -1, -1);
            }

            // An epoch older than all known ones ends where the first begins. Without an epoch, clients would reset their offset.
            (int found, long end) = _log.Epochs.EndOf(epoch, End);
            return epoch < 0 || epoch > State!.LeaderEpoch ? ((short)0, -1, -1)
                : found == EpochHistory.None ? ((short)0, epoch, Math.Max(end, Start))
                : ((short)0, found, end);
        }
    }

    private short CheckEpoch(int epoch) =>
        _leader is null || IsIsolated ? KafkaError.NotLeader
        : epoch == -1 || epoch == State!.LeaderEpoch ? (short)0
        : epoch < State.LeaderEpoch ? KafkaError.FencedLeaderEpoch : KafkaError.UnknownLeaderEpoch;

    private Reading Begin(long offset, long limit) => new(_log.Find(offset), offset, limit, _log.Truncations);

    // Reads verified batches into a buffer of the shared pool, without the lock.
    private (byte[]? Buffer, int Length, long Next) Read(in Reading reading, int maxBytes, bool takesLongBatch)
    {
        int size = (int)Math.Max(Math.Min(maxBytes, reading.View?.Length ?? 0), RecordBatch.HeaderBytes);
        while (true)
        {
            byte[] buffer = ArrayPool<byte>.Shared.Rent(size);
            int length = Read(reading, buffer.AsSpan(0, size), verifies: true, out long next);
            if (length > 0)
            {
                return (buffer, length, next);
            }

            ArrayPool<byte>.Shared.Return(buffer);
            if (length == 0 || !takesLongBatch)
            {
                return (null, 0, next);
            }

            size = -length;
        }
    }

    // Reads whole batches, without the lock. If the first one does not fit, it returns minus its length.
    private int Read(in Reading reading, Span<byte> buffer, bool verifies, out long next)
    {
        LogView? view = reading.View;
        for (bool isVerified = false; view is { } found; isVerified = true)
        {
            int length = 0;
            next = reading.Offset;
            try
            {
                length = found.Read(buffer, reading.Limit, verifies, out next);
            }
            catch (ObjectDisposedException)
            {
                // The file was closed meanwhile, and is opened again below.
            }

            lock (_log.Gate)
            {
                if (_log.Truncations != reading.Truncations || reading.Offset < Start || (length == 0 && isVerified))
                {
                    break;
                }

                if (length != 0)
                {
                    _log.Remember(found, length, next);
                    return length;
                }

                // Either the batch is corrupt, or it is not where it was expected.
                view = _log.Find(reading.Offset, verifies: true);
            }
        }

        next = reading.Offset;
        return 0;
    }

    // A read that has been prepared with the lock held.
    private readonly record struct Reading(LogView? View, long Offset, long Limit, int Truncations);
}
