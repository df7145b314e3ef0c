using System.Buffers;
using Skep.Kafka;
using Skep.Streams.Storage;

namespace Skep.Streams.Compaction;

/// <summary>Decides which records of a batch a round keeps. It does no I/O.</summary>
/// <param name="purgeableBefore">Tombstones and markers below this offset are removed.</param>
internal sealed class BatchFilter(KeyMap keys, long purgeableBefore)
{
    private const int CodecBits = 7, TransactionalBit = 16;

    private readonly ArrayBufferWriter<byte> _kept = new();
    private readonly ArrayBufferWriter<byte> _rebuilt = new();

    /// <summary>The first tombstone or marker that a later round can remove.</summary>
    public long FirstTombstone { get; private set; } = long.MaxValue;

    /// <summary>Adds the keys of a committed batch to the map, from an offset on.</summary>
    /// <returns>The offset of the first record that does not fit; null if all do.</returns>
    public long? Map(in RecordBatch batch, long from)
    {
        using RecordBuffer? buffer = Decompress(batch);
        var records = new RecordReader(buffer is null ? batch.Payload : buffer.Written);
        while (!batch.IsControl && records.MoveNext())
        {
            long offset = batch.BaseOffset + records.Current.OffsetDelta;
            if (offset >= from && records.Current.HasKey && !keys.TrySet(records.Current.Key, offset))
            {
                return offset;
            }
        }

        return null;
    }

    public bool KeepsMarker(long offset) => KeepsTombstone(offset);

    /// <summary>
    /// A batch with the records that stay, at their offsets and with their times; valid until the next call. It is no longer transactional,
    /// so that it does not depend on its marker.
    /// </summary>
    public RecordBatch Filter(RecordBatch batch, bool isAborted)
    {
        _kept.ResetWrittenCount();
        (int count, long latest) = isAborted ? (0, -1) : KeepRecords(batch);
        int attributes = batch.Attributes & ~TransactionalBit;
        if (count == 0)
        {
            // Without a timestamp it could pass for a placeholder.
            return Rebuild(batch, attributes & ~CodecBits, 0, Math.Max(0, batch.MaxTimestamp), []);
        }

        if (count == batch.Count)
        {
            return batch.IsTransactional ? Rebuild(batch, attributes, count, batch.MaxTimestamp, batch.Payload) : batch;
        }

        ReadOnlySpan<byte> payload = batch.Compression == KafkaCompression.None
            ? _kept.WrittenSpan
            : BatchCodec.Compress(batch.Compression, _kept.WrittenSpan.ToArray());
        return Rebuild(batch, attributes, count, batch.HasBrokerTimes ? batch.MaxTimestamp : latest, payload);
    }

    // Returns null if the payload is not compressed.
    private static RecordBuffer? Decompress(in RecordBatch batch)
    {
        if (batch.Compression == KafkaCompression.None || batch.Payload.IsEmpty)
        {
            return null;
        }

        var buffer = new RecordBuffer(BatchScanner.MaxBatchBytes);
        BatchCodec.Decompress(batch, buffer);
        return buffer;
    }

    private (int Count, long MaxTimestamp) KeepRecords(in RecordBatch batch)
    {
        using RecordBuffer? buffer = Decompress(batch);
        ReadOnlySpan<byte> left = buffer is null ? batch.Payload : buffer.Written;
        (int count, long latest) = (0, -1);
        for (var records = new RecordReader(left); records.MoveNext(); left = left[^records.Left..])
        {
            // A record without a key is from before the topic was compacted. Nothing replaces it.
            KafkaRecord record = records.Current;
            long offset = batch.BaseOffset + record.OffsetDelta;
            if (!record.HasKey || (keys.LastOffsetOf(record.Key) <= offset && (record.HasValue || KeepsTombstone(offset))))
            {
                _kept.Write(left[..^records.Left]);
                (count, latest) = (count + 1, Math.Max(latest, batch.BaseTimestamp + record.TimestampDelta));
            }
        }

        return (count, latest);
    }

    private bool KeepsTombstone(long offset)
    {
        if (offset < purgeableBefore)
        {
            return false;
        }

        FirstTombstone = Math.Min(FirstTombstone, offset);
        return true;
    }

    private RecordBatch Rebuild(RecordBatch batch, int attributes, int count, long maxTimestamp, scoped ReadOnlySpan<byte> payload)
    {
        int length = RecordBatch.HeaderBytes + payload.Length;
        Span<byte> bytes = _rebuilt.GetSpan(length)[..length];
        batch.Bytes[..RecordBatch.HeaderBytes].CopyTo(bytes);
        payload.CopyTo(bytes[RecordBatch.HeaderBytes..]);
        RecordBatch.SetContent(bytes, (short)attributes, count, maxTimestamp);
        RecordBatch.TryRead(bytes, out RecordBatch rebuilt);
        return rebuilt;
    }
}
