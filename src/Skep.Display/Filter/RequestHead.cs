namespace Skep.Display.Filter;

/// <summary>
/// The beginning of a request, with its fields at the offsets that the protocol gives them. A long request has four more bytes for its
/// length after the first four.
/// </summary>
internal ref struct RequestHead
{
    private readonly Span<byte> _bytes;
    private readonly ByteOrder _order;
    private readonly int _shift;

    /// <param name="bytes">The head, with space for one more value.</param>
    /// <param name="length">The length of the whole request.</param>
    /// <param name="order">The program's byte order.</param>
    public RequestHead(Span<byte> bytes, int headLength, long length, ByteOrder order)
    {
        _bytes = bytes;
        (_order, HeadLength) = (order, headLength);
        _shift = order.Read16(bytes[2..]) == 0 ? 4 : 0;
        Length = length - _shift;
    }

    /// <summary>The length of the head in bytes.</summary>
    public int HeadLength { get; private set; }

    /// <summary>The length of the whole request in bytes, without the additional field of a long one.</summary>
    public long Length { get; }

    public readonly byte Opcode => _bytes[0];

    /// <summary>The second byte: a small value, or the request's number within its extension.</summary>
    public readonly byte Data { get => _bytes[1]; set => _bytes[1] = value; }

    /// <summary>A field of four bytes. Check with <see cref="Has"/> that it is there.</summary>
    public readonly uint this[int offset]
    {
        get => _order.Read32(_bytes[(offset + _shift)..]);
        set => _order.Write32(_bytes[(offset + _shift)..], value);
    }

    /// <summary>A field of two bytes.</summary>
    public readonly ushort Short(int offset) => _order.Read16(_bytes[(offset + _shift)..]);

    /// <summary>The bytes from an offset on, as far as they belong to the head.</summary>
    public readonly Span<byte> From(int offset) => _bytes[(offset + _shift)..HeadLength];

    /// <summary>Whether the request is long enough to have a field of four bytes at an offset.</summary>
    public readonly bool Has(int offset) => offset + _shift + 4 <= HeadLength;

    /// <summary>Inserts a value of four bytes.</summary>
    public void Insert(int offset, uint value)
    {
        int at = offset + _shift;
        _bytes[at..HeadLength].CopyTo(_bytes[(at + 4)..]);
        HeadLength += 4;
        this[offset] = value;
        if (_shift == 0)
        {
            _order.Write16(_bytes[2..], (ushort)(_order.Read16(_bytes[2..]) + 1));
        }
        else
        {
            _order.Write32(_bytes[4..], _order.Read32(_bytes[4..]) + 1);
        }
    }
}
