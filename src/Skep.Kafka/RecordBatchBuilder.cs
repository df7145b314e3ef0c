using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Skep.Linux;

namespace Skep.Kafka;

/// <summary>Makes a batch of records, as a producer does.</summary>
public sealed class RecordBatchBuilder
{
    private readonly ArrayBufferWriter<byte> _records = new();
    private readonly ArrayBufferWriter<byte> _record = new();
    private long _baseTimestamp;
    private long _maxTimestamp;
    private int _count;

    /// <summary>Adds a record.</summary>
    /// <param name="timestamp">Its time, in milliseconds since 1970.</param>
    /// <param name="key">Its key; null for none.</param>
    /// <param name="value">Its value; null for a deletion.</param>
    public void Add(long timestamp, ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value) => Add(timestamp, key, value, []);

    /// <summary>Adds a record with headers.</summary>
    public void Add(long timestamp, ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, IReadOnlyList<RecordHeader> headers)
    {
        _baseTimestamp = _count == 0 ? timestamp : _baseTimestamp;
        _maxTimestamp = _count == 0 ? timestamp : Math.Max(_maxTimestamp, timestamp);
        _record.ResetWrittenCount();
        _record.Write<byte>([0]);
        Varint(_record, timestamp - _baseTimestamp);
        Varint(_record, _count++);
        Part(key);
        Part(value);
        Varint(_record, headers.Count);
        for (int i = 0; i < headers.Count; i++)
        {
            Part(Encoding.UTF8.GetBytes(headers[i].Name));
            Part(headers[i].Value is { } bytes ? bytes : default(ReadOnlyMemory<byte>?));
        }

        Varint(_records, _record.WrittenCount);
        _records.Write(_record.WrittenSpan);
    }

    /// <summary>The batch with all records that were added.</summary>
    /// <param name="attributes">The codec and the flags.</param>
    /// <param name="compress">Compresses the records; null to leave them as they are.</param>
    public byte[] Build(short attributes = 0, Func<byte[], byte[]>? compress = null)
    {
        byte[] records = _records.WrittenSpan.ToArray();
        records = compress is null ? records : compress(records);
        byte[] batch = new byte[RecordBatch.HeaderBytes + records.Length];
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), batch.Length - 12);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(12), -1);
        batch[16] = (byte)RecordBatch.Format;
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(21), attributes);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(23), _count - 1);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(27), _baseTimestamp);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(35), _maxTimestamp);
        batch.AsSpan(43, 14).Fill(0xff); // no producer id, epoch or sequence
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(57), _count);
        records.CopyTo(batch, RecordBatch.HeaderBytes);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(21)));
        return batch;
    }

    private static void Varint(ArrayBufferWriter<byte> to, long value)
    {
        ulong left = (ulong)((value << 1) ^ (value >> 63));
        while (left >= 0x80)
        {
            to.Write<byte>([(byte)(left | 0x80)]);
            left >>= 7;
        }

        to.Write<byte>([(byte)left]);
    }

    private void Part(ReadOnlyMemory<byte>? part)
    {
        Varint(_record, part?.Length ?? -1);
        _record.Write((part ?? default).Span);
    }
}
