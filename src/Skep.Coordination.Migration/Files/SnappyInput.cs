using System.Buffers.Binary;
using Snappier;

namespace Skep.Coordination.Migration.Files;

/// <summary>
/// Decompresses the stream format of snappy-java, which ZooKeeper uses for <c>.snappy</c> snapshots: blocks, each with its length.
/// </summary>
internal sealed class SnappyInput(Stream compressed) : Stream
{
    // The writer's blocks have 32 KiB; a much larger length means corruption.
    private const int MaxBlockBytes = 1 << 24;

    private static readonly byte[] Start = [0x82, .. "SNAPPY\0"u8];

    private byte[] _block = [];
    private int _at;
    private bool _started;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <exception cref="InvalidDataException">The bytes are corrupt.</exception>
    public override int Read(byte[] buffer, int offset, int count)
    {
        while (_at == _block.Length)
        {
            if (!ReadBlock())
            {
                return 0;
            }
        }
        int part = Math.Min(count, _block.Length - _at);
        _block.AsSpan(_at, part).CopyTo(buffer.AsSpan(offset));
        _at += part;
        return part;
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <summary>Decompresses one block.</summary>
    /// <exception cref="InvalidDataException">It is corrupt.</exception>
    public static byte[] Decompress(ReadOnlySpan<byte> block)
    {
        int length = Snappy.GetUncompressedLength(block);
        return length is >= 0 and <= MaxBlockBytes
            ? Snappy.DecompressToArray(block)
            : throw new InvalidDataException($"invalid block length {length}");
    }

    protected override void Dispose(bool disposing)
    {
        compressed.Dispose();
        base.Dispose(disposing);
    }

    private bool ReadBlock()
    {
        if (!_started)
        {
            byte[] header = new byte[16];
            compressed.ReadAtLeast(header, 16, throwOnEndOfStream: false);
            _started = header.AsSpan().StartsWith(Start)
                ? true
                : throw new InvalidDataException("the Snappy header is missing");
        }
        byte[] prefix = new byte[4];
        int read = compressed.ReadAtLeast(prefix, 4, throwOnEndOfStream: false);
        if (read == 0)
        {
            return false;
        }
        int length = read == 4 ? BinaryPrimitives.ReadInt32BigEndian(prefix) : 0;
        if (length is <= 0 or > MaxBlockBytes)
        {
            throw new InvalidDataException($"invalid block length {length}");
        }
        byte[] bytes = new byte[length];
        if (compressed.ReadAtLeast(bytes, length, throwOnEndOfStream: false) < length)
        {
            throw new InvalidDataException("a block is truncated");
        }
        (_block, _at) = (Decompress(bytes), 0);
        return true;
    }
}
