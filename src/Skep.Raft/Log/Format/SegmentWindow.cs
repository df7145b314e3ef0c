using System.Buffers.Binary;
using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>A file read from front to back, a part at a time: a log is opened without memory of its files' size.</summary>
/// <param name="endBytes">Where it ends, or is taken to.</param>
internal sealed class SegmentWindow(IDiskFile file, long endBytes)
{
    private const int SizeBytes = 1 << 20;

    private byte[] _bytes = [];
    private long _start;
    private int _count;

    /// <summary>Where the file ends, or is taken to.</summary>
    public long EndBytes => endBytes;

    /// <summary>
    /// The bytes of the frame at an offset, if there is one, and perhaps more; as many as there are where the file ends before.
    /// </summary>
    public ReadOnlySpan<byte> Frame(long offset)
    {
        ReadOnlySpan<byte> head = From(offset, LogFormat.FrameOverheadBytes);
        if (head.Length < LogFormat.FrameOverheadBytes
            || BinaryPrimitives.ReadUInt32LittleEndian(head) != offset / LogFormat.AlignmentBytes)
        {
            return head;
        }

        uint length = BinaryPrimitives.ReadUInt32LittleEndian(head[4..]);
        return length > LogFormat.FrameOverheadBytes + LogFormat.MaxPayloadSizeBytes ? head : From(offset, (int)length);
    }

    /// <summary>Where the next byte that is not zero lies, from an offset on; the end if there is none.</summary>
    public long NextNonZero(long offset)
    {
        while (offset < endBytes)
        {
            ReadOnlySpan<byte> bytes = From(offset, 1);
            int zeros = bytes.IndexOfAnyExcept((byte)0);
            if (zeros >= 0)
            {
                return offset + zeros;
            }

            // None at all are there only where the file has become shorter.
            offset = bytes.IsEmpty ? endBytes : offset + bytes.Length;
        }

        return endBytes;
    }

    private ReadOnlySpan<byte> From(long offset, int count)
    {
        count = (int)Math.Min(count, endBytes - offset);
        if (offset < _start || offset + count > _start + _count)
        {
            int size = (int)Math.Min(Math.Max(count, SizeBytes), endBytes - offset);
            if (_bytes.Length < size)
            {
                _bytes = GC.AllocateUninitializedArray<byte>(size);
            }

            _start = offset;
            _count = file.Read(offset, _bytes.AsSpan(0, size));
        }

        return _bytes.AsSpan((int)(offset - _start), (int)(_start + _count - offset));
    }
}
