using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;

namespace Skep.Coordination.Migration.Files;

/// <summary>Reads jute's primitive types from a stream of any length, and computes the checksum of the bytes read.</summary>
internal sealed class CheckedInput(Stream stream)
{
    // For larger lengths, memory is allocated only as the bytes arrive, since the length may be wrong.
    private const int TrustedBytes = 1 << 20;

    private readonly byte[] _buffer = new byte[64 * 1024];
    private readonly Adler32 _checksum = new();
    private long _before;
    private int _at;
    private int _summed;
    private int _filled;

    /// <summary>How many bytes were read so far.</summary>
    public long Offset => _before + _at;

    /// <summary>The checksum of the bytes read so far.</summary>
    public uint Checksum
    {
        get
        {
            Sum();
            return _checksum.GetCurrentHashAsUInt32();
        }
    }

    /// <summary>How many bytes are left, if that is at most <paramref name="max"/>; otherwise a larger number.</summary>
    public int Left(int max)
    {
        Fill(max + 1);
        return _filled - _at;
    }

    public int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    public long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

    public byte ReadByte() => Take(1)[0];

    public void Skip(int count) => Take(count);

    public string ReadString()
    {
        int length = ReadInt();
        return length >= 0 ? Encoding.UTF8.GetString(
            ReadBytes(length)) : throw new ZooKeeperFormatException(Offset - 4, $"invalid string length {length}");
    }

    /// <summary>A buffer; null if its length is -1.</summary>
    public byte[]? ReadBuffer()
    {
        int length = ReadInt();
        return length >= 0
            ? ReadBytes(length)
            : length == -1 ? null : throw new ZooKeeperFormatException(Offset - 4, $"invalid buffer length {length}");
    }

    /// <exception cref="ZooKeeperFormatException">Fewer bytes are left.</exception>
    public byte[] ReadBytes(int length)
    {
        byte[] bytes = new byte[Math.Min(length, TrustedBytes)];
        for (int have = 0; have < length;)
        {
            if (have == bytes.Length)
            {
                Array.Resize(ref bytes, (int)Math.Min(length, 2L * bytes.Length));
            }
            Fill(1);
            if (_filled == _at)
            {
                throw new ZooKeeperFormatException(Offset, $"the file is truncated: {length - have} bytes are missing");
            }
            int part = Math.Min(_filled - _at, bytes.Length - have);
            _buffer.AsSpan(_at, part).CopyTo(bytes.AsSpan(have));
            _at += part;
            have += part;
        }
        return bytes;
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        Fill(count);
        if (_filled - _at < count)
        {
            throw new ZooKeeperFormatException(Offset, $"the file is truncated: {count - (_filled - _at)} bytes are missing");
        }
        _at += count;
        return _buffer.AsSpan(_at - count, count);
    }

    private void Fill(int count)
    {
        if (_filled - _at >= count)
        {
            return;
        }
        Sum();
        _buffer.AsSpan(_at, _filled - _at).CopyTo(_buffer);
        _before += _at;
        (_filled, _at, _summed) = (_filled - _at, 0, 0);
        while (_filled < count)
        {
            int read;
            try
            {
                read = stream.Read(_buffer, _filled, _buffer.Length - _filled);
            }
            catch (InvalidDataException e)
            {
                throw new ZooKeeperFormatException(Offset + _filled, $"the compressed data is corrupt: {e.Message}");
            }
            if (read == 0)
            {
                return;
            }
            _filled += read;
        }
    }

    private void Sum()
    {
        _checksum.Append(_buffer.AsSpan(_summed, _at - _summed));
        _summed = _at;
    }
}
