using System.Buffers;

namespace Skep.Coordination.Sockets;

/// <summary>
/// A client's unhandled bytes. The buffer is large under load and tiny between two pings, because most of thousands of clients only ping.
/// </summary>
/// <param name="hasLittle">Whether it keeps space for a ping; otherwise an idle client has no buffer at all.</param>
internal struct ReceiveBuffer(bool hasLittle)
{
    private const int LargeBytes = 16 * 1024;

    /// <summary>Space for a ping, or the start of any other request.</summary>
    private const int LittleBytes = 64;
    private const int PingBytes = 12;

    private readonly byte[] _little = hasLittle ? new byte[LittleBytes] : [];
    private byte[] _buffer = [];
    private bool _isPinging = true;
    private int _begin;
    private int _end;

    /// <summary>The bytes received and not yet handled.</summary>
    public readonly ReadOnlySequence<byte> Unread => new(_buffer, _begin, _end - _begin);

    /// <summary>The free space for the next read; empty when idle without space for a ping.</summary>
    public readonly Memory<byte> FreeSpace => _buffer.AsMemory(_end);

    /// <summary>Whether everything that came is handled.</summary>
    public readonly bool IsEmpty => _begin == _end;

    /// <summary>Whether it is as small as it gets.</summary>
    public readonly bool IsLittle => _buffer.Length <= LittleBytes;

    /// <summary>Whether what came last was hardly more than a ping.</summary>
    public readonly bool IsPinging => _isPinging;

    /// <summary>Shrinks the buffer when it is empty and nothing more has arrived.</summary>
    public void Shrink()
    {
        Return();
        (_buffer, _begin, _end) = (_isPinging ? _little : [], 0, 0);
    }

    /// <summary>Makes space for more: an unfinished frame moves to the front, into a larger buffer where it needs one.</summary>
    public void EnsureCapacity()
    {
        int length = _end - _begin;
        if (_begin == 0 && (IsLittle ? length == 0 && _buffer.Length > 0 : _buffer.Length - length > LargeBytes / 4))
        {
            return;
        }
        byte[] into = length * 2 <= _buffer.Length && !IsLittle ? _buffer : ArrayPool<byte>.Shared.Rent(Math.Max(LargeBytes, length * 2));
        _buffer.AsSpan(_begin, length).CopyTo(into);
        if (into != _buffer)
        {
            Return();
            _buffer = into;
        }
        (_begin, _end) = (0, length);
    }

    /// <summary>Adds the bytes that were read into <see cref="FreeSpace"/>.</summary>
    /// <returns>Whether the read filled the small buffer, so that more may be waiting.</returns>
    public bool Add(int count)
    {
        _end += count;
        _isPinging = count <= PingBytes;
        return IsLittle && _end == LittleBytes;
    }

    /// <summary>Forgets what was handled: all but the last bytes of <see cref="Unread"/>.</summary>
    public void Keep(long leftBytes) => _begin = _end - (int)leftBytes;

    /// <summary>Returns a large buffer to the pool; nothing can be read from it afterwards.</summary>
    public readonly void Return()
    {
        if (!IsLittle)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }
    }
}
