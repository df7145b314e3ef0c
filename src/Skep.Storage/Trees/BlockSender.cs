using System.IO.Hashing;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Skep.Storage.Trees.FileCalls;

namespace Skep.Storage.Trees;

/// <summary>A block that the receiver has. A block without one is a hole.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 8)]
internal readonly record struct SentBlock(long Offset, UInt128 Hash);

/// <summary>Sends the blocks of a file that differ from those sent before.</summary>
internal sealed class BlockSender(int blockBytes)
{
    // Small enough to stay in the CPU's cache between reading and hashing.
    private readonly byte[] _buffer = new byte[Math.Max(blockBytes, 128 * 1024)];
    private readonly long _seed = Random.Shared.NextInt64();
    private readonly List<SentBlock> _present = [];

    /// <param name="before">What the receiver has, by offset.</param>
    /// <param name="output">Called before each extent.</param>
    /// <returns>What the receiver has afterwards.</returns>
    public SentBlock[] Send(Inode inode, SentBlock[] before, Func<Stream> output, CancellationToken ct)
    {
        using SafeFileHandle file = inode.Open(ReadOnly);
        int compared = 0;
        _present.Clear();
        foreach ((long start, int length) in DataRanges(inode, file))
        {
            ct.ThrowIfCancellationRequested();
            Read(file, _buffer.AsSpan(0, length), start);
            for (int at = 0; at < length; at += blockBytes)
            {
                ReadOnlySpan<byte> data = _buffer.AsSpan(at, Math.Min(blockBytes, length - at));
                var block = new SentBlock(start + at, XxHash128.HashToUInt128(data, _seed));
                _present.Add(block);
                SendHolesBefore(block.Offset);
                if (compared == before.Length || before[compared].Offset != block.Offset || before[compared++].Hash != block.Hash)
                {
                    TreeFormat.Write(output(), new() { Extent = new() { Offset = block.Offset, Length = data.Length } });
                    output().Write(data);
                }
            }
        }
        SendHolesBefore(inode.Status.Size);
        return [.. _present];

        void SendHolesBefore(long end)
        {
            for (; compared < before.Length && before[compared].Offset is var offset && offset < end; compared++)
            {
                int length = (int)Math.Min(blockBytes, end - offset);
                TreeFormat.Write(output(), new() { Extent = new() { Offset = offset, Length = length, IsHole = true } });
            }
        }
    }

    // What a file has lost since it was measured counts as zeros. The next pass has its new size.
    private static void Read(SafeFileHandle file, Span<byte> buffer, long offset)
    {
        while (!buffer.IsEmpty && RandomAccess.Read(file, buffer, offset) is > 0 and var read)
        {
            buffer = buffer[read..];
            offset += read;
        }
        buffer.Clear();
    }

    // The parts of a file outside its holes, widened to whole blocks, and no longer than the buffer.
    private IEnumerable<(long Start, int Length)> DataRanges(Inode inode, SafeFileHandle file)
    {
        long size = inode.Status.Size;
        for (long offset = 0; offset < size && Next(offset, SeekData) is var data && data < size;)
        {
            long hole = Math.Max(Next(data, SeekHole), data + 1);
            long end = hole + Math.Min(-hole & (blockBytes - 1), size - hole);
            for (offset = data & -blockBytes; offset < end;)
            {
                int length = (int)Math.Min(_buffer.Length, end - offset);
                yield return (offset, length);
                offset += length;
            }
        }

        long Next(long from, int kind) => Seek(file, from, kind) is >= 0 and var found ? Math.Min(found, size)
            : LastError == ENXIO ? size
            : throw inode.Failure("read");
    }
}
