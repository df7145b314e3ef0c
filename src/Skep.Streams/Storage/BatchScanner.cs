using System.Buffers;
using System.Buffers.Binary;
using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>A batch in a segment's file.</summary>
/// <param name="Position">Its first byte.</param>
/// <param name="Length">Its bytes.</param>
/// <param name="BaseOffset">The offset of its first record.</param>
/// <param name="EndOffset">The offset after its last record.</param>
/// <param name="Epoch">Its leader epoch.</param>
/// <param name="MaxTimestamp">The latest time of a record.</param>
internal readonly record struct StoredBatch(long Position, int Length, long BaseOffset, long EndOffset, int Epoch, long MaxTimestamp);

/// <summary>
/// Walks the valid batches of a segment's file, past corrupt bytes and missing offsets. The checksum of a batch covers neither its offset
/// nor its leader epoch, so these are checked against its neighbors and the log's epochs.
/// </summary>
/// <param name="length">The bytes that count.</param>
/// <param name="position">Where to begin.</param>
/// <param name="offset">The offset that is expected there.</param>
internal sealed class BatchScanner(IDiskFile file, long length, long position, long offset) : IDisposable
{
    /// <summary>No request holds a longer batch.</summary>
    public const int MaxBatchBytes = 128 * 1024 * 1024;

    private const int WindowBytes = 64 * 1024;
    private const int FormatAt = 16;

    private byte[] _window = [];
    private long _windowStart;
    private int _windowLength;

    /// <summary>The offset after the segment's last record; null at a start, if it is not known yet.</summary>
    public long? EndOffset { get; init; }

    /// <summary>Whether a batch's epoch is valid. It gets the batch, and the epoch of the next one if that is readable.</summary>
    public required Func<StoredBatch, int?, bool> HasValidEpoch { get; init; }

    /// <summary>Whether to verify all checksums. Otherwise a header counts if the next one continues it.</summary>
    public bool Verifies { get; init; }

    /// <summary>Whether to look for valid batches after corrupt bytes.</summary>
    public bool SkipsCorruption { get; init; } = true;

    /// <summary>Whether the file may be the first of its log, which can start within a batch.</summary>
    public bool MayStartLog { get; init; } = true;

    /// <summary>Whether placeholders count as batches.</summary>
    public bool YieldsPlaceholders { get; init; }

    /// <summary>The byte after the last batch that was found.</summary>
    public long Position { get; private set; } = position;

    /// <summary>The offset after the last batch that was found.</summary>
    public long NextOffset { get; private set; } = offset;

    /// <summary>Finds the next valid batch.</summary>
    public bool Next(out StoredBatch batch)
    {
        for (long at = Position; at + RecordBatch.HeaderBytes <= length;)
        {
            if (TryHeader(at, out batch) && IsSound(batch, hasSkipped: at > Position))
            {
                if (YieldsPlaceholders || batch.Length != Placeholder.Bytes || !Placeholder.Is(Read(batch)))
                {
                    (Position, NextOffset) = (at + batch.Length, batch.EndOffset);
                    return true;
                }

                at += batch.Length;
            }
            else if (!SkipsCorruption)
            {
                break;
            }
            else if (batch.Length > 0 && TryHeader(at + batch.Length, out StoredBatch next) && next.BaseOffset == batch.EndOffset
                && batch.BaseOffset >= NextOffset)
            {
                // Its length is right, so its records, which may hold batches themselves, are not searched.
                at += batch.Length;
            }
            else
            {
                at = NextCandidate(at + 1);
            }
        }

        batch = default;
        return false;
    }

    /// <summary>Whether the bytes at the scanner's position begin with the expected offset.</summary>
    public bool IsAtBatch() => TryHeader(Position, out StoredBatch batch) && batch.BaseOffset == NextOffset;

    /// <summary>The bytes of a batch that was found. They are valid until the next call.</summary>
    public RecordBatch Read(in StoredBatch batch)
    {
        RecordBatch.TryRead(Window(batch.Position, batch.Length), out RecordBatch read);
        return read;
    }

    public void Dispose()
    {
        if (_window.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_window);
            (_window, _windowLength) = ([], 0);
        }
    }

    private bool IsSound(in StoredBatch batch, bool hasSkipped)
    {
        if (batch.EndOffset <= NextOffset || batch.EndOffset > EndOffset)
        {
            return false;
        }

        long after = batch.Position + batch.Length;
        bool hasNext = TryHeader(after, out StoredBatch next);
        long? following = hasNext ? next.BaseOffset : after == length ? EndOffset : null;

        // After corrupt bytes, only the next batch confirms an offset. A gap is real unless the batch overlaps the next one, as it would
        // with a corrupt offset. And a log may start within its first batch.
        bool hasValidOffset = hasSkipped ? following == batch.EndOffset
            : batch.BaseOffset == NextOffset || (batch.BaseOffset > NextOffset
                ? batch.EndOffset <= following
                : batch.Position == 0 && (following == batch.EndOffset || (following is null && MayStartLog)));
        if (!hasValidOffset || !HasValidEpoch(batch, hasNext && next.BaseOffset == batch.EndOffset ? next.Epoch : null))
        {
            return false;
        }

        return (!Verifies && batch.BaseOffset == NextOffset && following == batch.EndOffset)
            || (Window(batch.Position, batch.Length).Length >= batch.Length && Read(batch).IsIntact);
    }

    private bool TryHeader(long at, out StoredBatch batch)
    {
        batch = default;
        ReadOnlySpan<byte> bytes = at + RecordBatch.HeaderBytes <= length ? Window(at, RecordBatch.HeaderBytes) : default;
        if (!RecordBatch.TryReadHeader(bytes, out BatchHeader header) || header.Length > Math.Min(length - at, MaxBatchBytes)
            || header.BaseOffset is < 0 or > long.MaxValue / 2
            || BinaryPrimitives.ReadInt32BigEndian(bytes[23..]) is not (>= 0 and var delta))
        {
            return false;
        }

        batch = new StoredBatch(
            at, header.Length, header.BaseOffset, header.BaseOffset + delta + 1, BinaryPrimitives.ReadInt32BigEndian(bytes[12..]),
            header.MaxTimestamp);
        return true;
    }

    // The next position that has the magic byte at a batch's offset for it.
    private long NextCandidate(long at)
    {
        while (at + RecordBatch.HeaderBytes <= length && Window(at, RecordBatch.HeaderBytes) is { Length: > FormatAt } bytes)
        {
            int found = bytes[FormatAt..].IndexOf((byte)RecordBatch.Format);
            if (found >= 0)
            {
                return at + found;
            }

            at += bytes.Length - FormatAt;
        }

        return length;
    }

    // At least so many bytes from a position on, unless the file ends before.
    private ReadOnlySpan<byte> Window(long at, int count)
    {
        if (at < _windowStart || at + count > _windowStart + _windowLength)
        {
            int size = (int)Math.Min(Math.Max(count + RecordBatch.HeaderBytes, WindowBytes), length - at);
            if (_window.Length < size)
            {
                Dispose();
                _window = ArrayPool<byte>.Shared.Rent(size);
            }

            (_windowStart, _windowLength) = (at, file.Read(at, _window.AsSpan(0, size)));
        }

        return _window.AsSpan((int)(at - _windowStart).._windowLength);
    }
}
