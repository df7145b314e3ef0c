using System.Buffers;
using System.Buffers.Binary;
using Skep.Kafka;

namespace Skep.Streams.Brokers;

/// <summary>
/// Reads length-prefixed frames, as in Kafka's protocol. The announced length is not allocated until most of it has arrived.
/// </summary>
/// <param name="maxBytes">The maximum frame length.</param>
internal sealed class FrameReader(Stream stream, int maxBytes) : IDisposable
{
    private const int LengthBytes = 4;
    private const int MinBytes = 4 * 1024;
    private const int LargeBytes = 64 * 1024;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(MinBytes);
    private int _begin;
    private int _end;
    private int _usual;

    /// <summary>Whether the next frame is already buffered.</summary>
    public bool HasNext => _end - _begin >= LengthBytes && _end - _begin - LengthBytes >= Length;

    private int Length => BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_begin));

    /// <summary>Reads the next frame. It is valid until the next call.</summary>
    /// <returns>null at the end.</returns>
    /// <exception cref="KafkaFormatException">The frame has an invalid length.</exception>
    public async ValueTask<Memory<byte>?> NextAsync(CancellationToken ct)
    {
        while (true)
        {
            int length = MinBytes - LengthBytes;
            if (_end - _begin >= LengthBytes)
            {
                length = Length;
                if (length < 0 || length > maxBytes)
                {
                    throw new KafkaFormatException($"a frame has {length} bytes; the limit is {maxBytes}");
                }

                if (HasNext)
                {
                    int start = _begin + LengthBytes;
                    _begin = start + length;
                    _usual = Math.Max(length + LengthBytes, _usual - (_usual / 8));
                    return _buffer.AsMemory(start, length);
                }
            }

            if (_begin == _end && _buffer.Length > LargeBytes)
            {
                // An idle connection keeps no large buffer.
                Dispose();
                _ = await stream.ReadAsync(Memory<byte>.Empty, ct);
            }

            EnsureCapacity(length + LengthBytes);
            int read = await stream.ReadAsync(_buffer.AsMemory(_end), ct);
            if (read == 0)
            {
                return null;
            }

            _end += read;
        }
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        (_buffer, _begin, _end) = ([], 0, 0);
    }

    // The buffer for an unusually long frame grows as its bytes arrive; that for a normal one is allocated immediately.
    private void EnsureCapacity(int wanted)
    {
        int there = _end - _begin;
        int size = Math.Max(Math.Min(wanted, Math.Max(2 * there, LargeBytes)), Math.Max(_usual, MinBytes));
        if (_buffer.Length < size || there == _buffer.Length)
        {
            byte[] next = ArrayPool<byte>.Shared.Rent(Math.Max(size, there + 1));
            _buffer.AsSpan(_begin, there).CopyTo(next);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = next;
        }
        else if (_begin > 0)
        {
            _buffer.AsSpan(_begin, there).CopyTo(_buffer);
        }

        (_begin, _end) = (0, there);
    }
}
