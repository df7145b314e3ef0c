using System.Text;

namespace Skep.Kafka;

/// <summary>A header of a record.</summary>
public sealed record RecordHeader(string Name, byte[]? Value);

/// <summary>A record of a batch. Its parts are views of the batch.</summary>
public readonly ref struct KafkaRecord
{
    /// <summary>Its offset, less the batch's.</summary>
    public required int OffsetDelta { get; init; }

    /// <summary>Its time, less the batch's.</summary>
    public required long TimestampDelta { get; init; }

    public required bool HasKey { get; init; }

    public required ReadOnlySpan<byte> Key { get; init; }

    /// <summary>Whether it has a value; without one it is a tombstone.</summary>
    public required bool HasValue { get; init; }

    public required ReadOnlySpan<byte> Value { get; init; }

    /// <summary>The number of its headers.</summary>
    public required int HeaderCount { get; init; }

    internal ReadOnlySpan<byte> EncodedHeaders { get; init; }

    /// <summary>Copies its headers.</summary>
    public RecordHeader[] ReadHeaders() => RecordReader.Decode(EncodedHeaders, HeaderCount);
}

/// <summary>Goes through the records of a batch, uncompressed.</summary>
public ref struct RecordReader(ReadOnlySpan<byte> records)
{
    private ReadOnlySpan<byte> _left = records;

    /// <summary>The record that was read last.</summary>
    public KafkaRecord Current { get; private set; }

    /// <summary>The bytes after that record.</summary>
    public readonly int Left => _left.Length;

    /// <summary>Reads the next record.</summary>
    /// <returns>False at the end.</returns>
    /// <exception cref="KafkaFormatException">The record is malformed.</exception>
    public bool MoveNext()
    {
        if (_left.IsEmpty)
        {
            return false;
        }

        ReadOnlySpan<byte> record = Take(ref _left, Varint(ref _left), "a record");
        Take(ref record, 1, "attributes");
        long timestampDelta = Varint(ref record);
        long offsetDelta = Varint(ref record);
        ReadOnlySpan<byte> key = Part(ref record, out bool hasKey);
        ReadOnlySpan<byte> value = Part(ref record, out bool hasValue);
        long headers = Varint(ref record);
        ReadOnlySpan<byte> encodedHeaders = record;
        for (long i = 0; i < headers; i++)
        {
            Part(ref record, out bool hasName);
            Part(ref record, out _);
            if (!hasName)
            {
                throw new KafkaFormatException("a header has no name");
            }
        }

        if (headers < 0 || !record.IsEmpty || offsetDelta is < 0 or > int.MaxValue)
        {
            throw new KafkaFormatException("a record is longer than its fields, or has an invalid offset");
        }

        Current = new KafkaRecord
        {
            OffsetDelta = (int)offsetDelta,
            TimestampDelta = timestampDelta,
            HasKey = hasKey,
            Key = key,
            HasValue = hasValue,
            Value = value,
            HeaderCount = (int)headers,
            EncodedHeaders = encodedHeaders,
        };
        return true;
    }

    internal static RecordHeader[] Decode(ReadOnlySpan<byte> encoded, int count)
    {
        RecordHeader[] headers = count == 0 ? [] : new RecordHeader[count];
        for (int i = 0; i < count; i++)
        {
            string name = Encoding.UTF8.GetString(Part(ref encoded, out _));
            ReadOnlySpan<byte> value = Part(ref encoded, out bool hasValue);
            headers[i] = new(name, hasValue ? value.ToArray() : null);
        }

        return headers;
    }

    private static ReadOnlySpan<byte> Part(scoped ref ReadOnlySpan<byte> from, out bool isThere)
    {
        long length = Varint(ref from);
        isThere = length >= 0;
        return isThere ? Take(ref from, length, "a part of a record") : default;
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> from, long count, string what)
    {
        if (count < 0 || count > from.Length)
        {
            throw new KafkaFormatException($"{what} has {count} bytes of {from.Length}");
        }

        ReadOnlySpan<byte> taken = from[..(int)count];
        from = from[(int)count..];
        return taken;
    }

    // Zigzag: 0, -1, 1, -2 are 0, 1, 2, 3.
    private static long Varint(scoped ref ReadOnlySpan<byte> from)
    {
        ulong value = 0;
        for (int i = 0; i < 10; i++)
        {
            if (i == from.Length)
            {
                throw new KafkaFormatException("a record ends within a varint");
            }

            value |= (ulong)(from[i] & 0x7f) << (7 * i);
            if (from[i] < 0x80)
            {
                from = from[(i + 1)..];
                return (long)(value >> 1) ^ -(long)(value & 1);
            }
        }

        throw new KafkaFormatException("a varint in a record has more than 10 bytes");
    }
}
