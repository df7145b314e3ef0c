using System.Buffers.Binary;
using Google.Protobuf;

namespace Skep.Mesos;

/// <summary>Walks the fields of a message that this process has serialized, so the bytes need no checks.</summary>
internal ref struct WireFields(ReadOnlySpan<byte> wire)
{
    private ReadOnlySpan<byte> _rest = wire;

    public int Number { get; private set; }

    /// <summary>The value of an integer, enum or boolean, or the bits of a double.</summary>
    public ulong Value { get; private set; }

    /// <summary>The content of a string, of bytes, or of a message.</summary>
    public ReadOnlySpan<byte> Bytes { get; private set; }

    public bool Next()
    {
        if (_rest.IsEmpty)
        {
            return false;
        }
        uint tag = (uint)Varint();
        Number = WireFormat.GetTagFieldNumber(tag);
        switch (WireFormat.GetTagWireType(tag))
        {
            case WireFormat.WireType.Varint:
                Value = Varint();
                break;
            case WireFormat.WireType.Fixed64:
                Value = BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)));
                break;
            case WireFormat.WireType.Fixed32:
                Take(sizeof(uint));
                break;
            default:
                Bytes = Take((int)Varint());
                break;
        }
        return true;
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        ReadOnlySpan<byte> taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }

    private ulong Varint()
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            byte next = Take(1)[0];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }
    }
}
