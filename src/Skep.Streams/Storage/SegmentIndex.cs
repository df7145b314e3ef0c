using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// A sparse index from offsets and timestamps to positions in a segment, with an entry every <see cref="SpacingBytes"/>. It can be rebuilt
/// from the segment, so its file is never synced.
/// </summary>
internal sealed class SegmentIndex
{
    private const int SpacingBytes = 16 * 1024;
    private const int HeaderBytes = 8;

    private readonly List<Entry> _entries = [];

    /// <summary>Records where a batch begins.</summary>
    /// <param name="offset">The offset of its first record, less the segment's.</param>
    /// <param name="position">The byte in the file.</param>
    /// <param name="maxTimestamp">The latest time of a record before it.</param>
    public void Add(int offset, long position, long maxTimestamp)
    {
        if (_entries.Count == 0 || position - _entries[^1].Position >= SpacingBytes)
        {
            _entries.Add(new Entry(offset, (int)position, maxTimestamp));
        }
    }

    /// <summary>Records batches that have replaced corrupt bytes.</summary>
    /// <param name="offset">The offset of their first record, less the segment's.</param>
    /// <param name="position">Their first byte.</param>
    /// <param name="maxTimestamp">Their latest time.</param>
    /// <param name="ofSegment">The latest time in the segment.</param>
    public void NoteRepair(int offset, long position, long maxTimestamp, long ofSegment)
    {
        int later = _entries.FindLastIndex(e => e.Position <= position) + 1;
        if (later == 0 || _entries[later - 1].Position < position)
        {
            // A time that is too late only makes a lookup begin earlier.
            _entries.Insert(later, new Entry(offset, (int)position, later < _entries.Count ? _entries[later].MaxTimestamp : ofSegment));
            later++;
        }

        for (; later < _entries.Count; later++)
        {
            _entries[later] = _entries[later] with { MaxTimestamp = Math.Max(_entries[later].MaxTimestamp, maxTimestamp) };
        }
    }

    /// <summary>The last entry before a byte.</summary>
    public (int Offset, long Position) BeforePosition(long position) => Last(e => e.Position < position);

    /// <summary>The last entry at or before an offset.</summary>
    public (int Offset, long Position) Before(long offset) => Last(e => e.Offset <= offset);

    /// <summary>The last entry before which all records are older than a time.</summary>
    public (int Offset, long Position) BeforeTime(long timestamp) => Last(e => e.MaxTimestamp < timestamp);

    /// <summary>The last entry of all.</summary>
    public (int Offset, long Position) Latest => Last(static _ => true);

    /// <summary>The latest time of a record before the entry at a byte.</summary>
    public long MaxTimestampBefore(long position) =>
        _entries.FindLastIndex(e => e.Position <= position) is >= 0 and var at ? _entries[at].MaxTimestamp : long.MinValue;

    /// <summary>Removes the entries at or after a position.</summary>
    public void Truncate(long position) => _entries.RemoveAll(e => e.Position >= position);

    /// <summary>Writes the index to its file.</summary>
    public void Save(IDiskFile file)
    {
        ReadOnlySpan<byte> entries = MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_entries));
        byte[] content = new byte[HeaderBytes + entries.Length];
        BinaryPrimitives.WriteInt32LittleEndian(content, entries.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(content.AsSpan(4), Crc32C.Compute(entries));
        entries.CopyTo(content.AsSpan(HeaderBytes));
        file.Write(0, content);
    }

    /// <summary>Reads what <see cref="Save"/> wrote; an empty index if the file is corrupt.</summary>
    public static SegmentIndex Load(IDiskFile file)
    {
        var index = new SegmentIndex();
        Span<byte> header = stackalloc byte[HeaderBytes];
        int length = file.Read(0, header) == HeaderBytes ? BinaryPrimitives.ReadInt32LittleEndian(header) : 0;
        if (length <= 0 || length > file.LengthBytes - HeaderBytes)
        {
            return index;
        }

        byte[] entries = new byte[length];
        file.Read(HeaderBytes, entries);
        if (Crc32C.Compute(entries) == BinaryPrimitives.ReadUInt32LittleEndian(header[4..]))
        {
            index._entries.AddRange(MemoryMarshal.Cast<byte, Entry>(entries));
        }

        return index;
    }

    // Timestamps need not increase, but the maximum before a position does.
    private (int Offset, long Position) Last(Func<Entry, bool> isBefore)
    {
        int from = 0;
        int to = _entries.Count;
        while (from < to)
        {
            int middle = (from + to) / 2;
            (from, to) = isBefore(_entries[middle]) ? (middle + 1, to) : (from, middle);
        }

        return from == 0 ? (0, 0) : (_entries[from - 1].Offset, _entries[from - 1].Position);
    }

    private readonly record struct Entry(int Offset, int Position, long MaxTimestamp);
}
