using System.Buffers.Binary;
using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>Reads a file sequentially, one window at a time, so that opening a log does not need memory for whole files.</summary>
/// <param name="endBytes">The real or assumed end of the file.</param>
internal sealed class SegmentWindow(IDiskFile file, long endBytes)
{
    private const int SizeBytes = 1 << 20;

    private byte[] _bytes = [];
    private long _start;
    private int _count;

    /// <summary>The real or assumed end of the file.</summary>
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

    /// <summary>The position of the next non-zero byte, from an offset on; the end if there is none.</summary>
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

            // There are none only if the file has shrunk.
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
