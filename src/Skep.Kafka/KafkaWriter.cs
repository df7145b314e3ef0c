using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Skep.Kafka;

/// <summary>Writes messages into one buffer, which grows and is reused.</summary>
public sealed class KafkaWriter
{
    private const int FirstBytes = 4 * 1024;

    // Space for the length of a tagged field, which is known when the field is written.
    private const int MaxVarintBytes = 5;

    private byte[] _buffer = new byte[FirstBytes];
    private int _tagStart;

    /// <summary>The number of bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>What has been written, until the next call.</summary>
    public ReadOnlyMemory<byte> Written => _buffer.AsMemory(0, Length);

    /// <summary>Empties the buffer.</summary>
    public void Clear() => Length = 0;

    public void Byte(sbyte value) => Take(1)[0] = (byte)value;

    public void Boolean(bool value) => Take(1)[0] = value ? (byte)1 : (byte)0;

    public void Int16(short value) => BinaryPrimitives.WriteInt16BigEndian(Take(2), value);

    public void Int32(int value) => BinaryPrimitives.WriteInt32BigEndian(Take(4), value);

    public void Int64(long value) => BinaryPrimitives.WriteInt64BigEndian(Take(8), value);

    public void Double(double value) => BinaryPrimitives.WriteDoubleBigEndian(Take(8), value);

    /// <summary>Writes an id of 16 bytes.</summary>
    public void Uuid(Guid value) => value.TryWriteBytes(Take(16), bigEndian: true, out _);

    /// <summary>Writes an unsigned varint: 7 bits per byte, lowest first.</summary>
    public void UnsignedVarint(uint value) => WriteVarint(Take(VarintBytes(value)), value);

    /// <summary>Writes a string, or null.</summary>
    public void Text(string? value, bool isFlexible)
    {
        int length = value is null ? -1 : Encoding.UTF8.GetByteCount(value);
        if (isFlexible)
        {
            UnsignedVarint((uint)(length + 1));
        }
        else
        {
            Int16(length <= short.MaxValue ? (short)length : throw new KafkaFormatException($"a string of {length} bytes is too long"));
        }

        if (length > 0)
        {
            Encoding.UTF8.GetBytes(value, Take(length));
        }
    }

    /// <summary>Writes bytes, or null.</summary>
    public void Bytes(ReadOnlyMemory<byte>? value, bool isFlexible)
    {
        Count(value?.Length ?? -1, isFlexible);
        if (value is { } bytes)
        {
            bytes.Span.CopyTo(Take(bytes.Length));
        }
    }

    /// <summary>Writes the number of elements or bytes that follow; -1 for null.</summary>
    public void Count(int count, bool isFlexible)
    {
        if (isFlexible)
        {
            UnsignedVarint((uint)(count + 1));
        }
        else
        {
            Int32(count);
        }
    }

    /// <summary>Reserves bytes for the caller to fill.</summary>
    public Span<byte> Room(int count) => Take(count);

    /// <summary>Returns the unused end of <see cref="Room"/>.</summary>
    public void GiveBack(int count) => Length -= count;

    /// <summary>Reserves space for the length of a frame.</summary>
    /// <returns>For <see cref="EndFrame"/>.</returns>
    public int BeginFrame()
    {
        Int32(0);
        return Length;
    }

    /// <summary>Writes the length of a frame before it.</summary>
    public void EndFrame(int start) => BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(start - sizeof(int)), Length - start);

    /// <summary>Begins a tagged field. Tagged fields hold no others.</summary>
    public void BeginTag(int tag)
    {
        UnsignedVarint((uint)tag);

        // Tagged fields can be nested. Until the length is known, its place holds the start of the enclosing field.
        BinaryPrimitives.WriteInt32BigEndian(Take(MaxVarintBytes), _tagStart);
        _tagStart = Length;
    }

    /// <summary>Ends the tagged field: writes its length before it.</summary>
    public void EndTag()
    {
        int length = Length - _tagStart;
        int prefix = VarintBytes((uint)length);
        int start = _tagStart - MaxVarintBytes;
        _tagStart = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(start));
        _buffer.AsSpan(start + MaxVarintBytes, length).CopyTo(_buffer.AsSpan(start + prefix));
        WriteVarint(_buffer.AsSpan(start, prefix), (uint)length);
        Length = start + prefix + length;
    }

    private static int VarintBytes(uint value) => (38 - BitOperations.LeadingZeroCount(value | 1)) / 7;

    private static void WriteVarint(Span<byte> to, uint value)
    {
        for (int i = 0; i < to.Length; i++, value >>= 7)
        {
            to[i] = (byte)(i < to.Length - 1 ? value | 0x80 : value);
        }
    }

    private Span<byte> Take(int count)
    {
        if (_buffer.Length - Length < count)
        {
            System.Array.Resize(ref _buffer, Math.Max(checked(2 * _buffer.Length), Length + count));
        }

        Length += count;
        return _buffer.AsSpan(Length - count, count);
    }
}
