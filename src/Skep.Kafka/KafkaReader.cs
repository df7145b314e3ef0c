using System.Buffers.Binary;
using System.Text;

namespace Skep.Kafka;

/// <summary>
/// Reads a message. Counts and lengths are untrusted, so they are compared with the bytes that are left before anything is allocated. Byte
/// fields are parts of the message, not copies.
/// </summary>
public ref struct KafkaReader(ReadOnlyMemory<byte> message)
{
    private readonly ReadOnlyMemory<byte> _message = message;
    private readonly ReadOnlySpan<byte> _bytes = message.Span;
    private int _at;

    /// <summary>Reads one element of an array.</summary>
    public delegate T ItemReader<out T>(ref KafkaReader reader, short version);

    /// <summary>The number of bytes that are left.</summary>
    public readonly int Left => _bytes.Length - _at;

    public sbyte Byte() => (sbyte)Take(1)[0];

    public bool Boolean() => Take(1)[0] != 0;

    public short Int16() => BinaryPrimitives.ReadInt16BigEndian(Take(2));

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

    public double Double() => BinaryPrimitives.ReadDoubleBigEndian(Take(8));

    /// <summary>Reads an id of 16 bytes.</summary>
    public Guid Uuid() => new(Take(16), bigEndian: true);

    /// <summary>Reads an unsigned varint: 7 bits per byte, lowest first.</summary>
    public uint UnsignedVarint()
    {
        ulong value = 0;
        for (int shift = 0; shift < 35; shift += 7)
        {
            byte next = Take(1)[0];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value <= uint.MaxValue ? (uint)value : throw Error("a varint has more than 32 bits");
            }
        }

        throw Error("a varint has more than 5 bytes");
    }

    public string Text(bool isFlexible) => NullableText(isFlexible) ?? throw Error("a non-nullable string is null");

    /// <summary>Reads a string that may be null.</summary>
    public string? NullableText(bool isFlexible)
    {
        int length = isFlexible ? ShortLength() : Int16();
        return length < 0 ? null : Encoding.UTF8.GetString(Take(length));
    }

    public ReadOnlyMemory<byte> Bytes(bool isFlexible) => NullableBytes(isFlexible) ?? throw Error("non-nullable bytes are null");

    /// <summary>Reads bytes that may be null.</summary>
    public ReadOnlyMemory<byte>? NullableBytes(bool isFlexible)
    {
        int length = isFlexible ? ShortLength() : Int32();
        if (length < 0)
        {
            return null;
        }

        int start = _at;
        Take(length);
        return _message.Slice(start, length);
    }

    public T[] Array<T>(bool isFlexible, short version, ItemReader<T> read) =>
        NullableArray(isFlexible, version, read) ?? throw Error("a non-nullable array is null");

    /// <summary>Reads an array that may be null.</summary>
    public T[]? NullableArray<T>(bool isFlexible, short version, ItemReader<T> read)
    {
        int count = isFlexible ? ShortLength() : Int32();
        if (count < 0)
        {
            return null;
        }

        // Every element has at least a byte.
        if (count > Left)
        {
            throw Error($"an array has {count} elements in {Left} bytes");
        }

        var items = new T[count];
        for (int i = 0; i < count; i++)
        {
            items[i] = read(ref this, version);
        }

        return items;
    }

    /// <summary>Reads how many tagged fields follow.</summary>
    public int TagCount() =>
        UnsignedVarint() is var count && count <= Left ? (int)count : throw Error($"{count} tagged fields in {Left} bytes");

    /// <summary>Begins a tagged field.</summary>
    /// <param name="tag">Its number.</param>
    /// <returns>The argument for <see cref="EndTag"/>.</returns>
    public int BeginTag(out int tag)
    {
        tag = (int)UnsignedVarint();
        uint length = UnsignedVarint();
        return length <= Left ? _at + (int)length : throw Error($"a tagged field has {length} bytes of {Left}");
    }

    /// <summary>Ends a tagged field, and skips its unread bytes.</summary>
    public void EndTag(int end) => _at = _at <= end ? end : throw Error("a tagged field is longer than its declared size");

    /// <summary>The error for a message that breaks a rule here.</summary>
    public readonly KafkaFormatException Error(string what) => new($"{what}, at byte {_at} of {_bytes.Length}");

    // The length plus 1; 0 for null.
    private int ShortLength() => UnsignedVarint() is var length && length <= int.MaxValue
        ? (int)length - 1
        : throw Error("a length has more than 31 bits");

    private ReadOnlySpan<byte> Take(int count)
    {
        if ((uint)count > (uint)Left)
        {
            throw Error($"{count} bytes are missing");
        }

        _at += count;
        return _bytes.Slice(_at - count, count);
    }
}
