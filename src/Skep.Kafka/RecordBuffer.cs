using System.Buffers;

namespace Skep.Kafka;

/// <summary>Pooled memory for decompressed records. It grows up to a limit, because a small batch can expand to any size.</summary>
public sealed class RecordBuffer(int maxBytes) : IBufferWriter<byte>, IDisposable
{
    private byte[] _bytes = [];
    private int _length;

    /// <summary>The records; valid until the buffer is disposed.</summary>
    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _length);

    /// <summary>Whether records were refused because of the limit.</summary>
    public bool Overflowed { get; private set; }

    internal int Room => maxBytes - _length;

    /// <exception cref="InvalidDataException">The limit is exceeded.</exception>
    public void Advance(int count) => _length += count <= Room ? count : throw TooLarge();

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        long needed = (long)_length + Math.Max(sizeHint, 1);
        if (needed > _bytes.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(checked((int)needed));
            Written.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }

        return _bytes.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>Returns the memory to the pool.</summary>
    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _length) = ([], 0);
    }

    internal InvalidDataException TooLarge()
    {
        Overflowed = true;
        return new InvalidDataException($"a batch has more than {maxBytes} bytes of records when it is decompressed");
    }
}
