using System.Buffers.Binary;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>The type of a journal entry.</summary>
internal enum JournalKind
{
    /// <summary>These bytes are at this place of the log, which ends after them.</summary>
    Data = 1,

    /// <summary>From this place on, the segment's own file has what is on disk.</summary>
    InFile = 2,

    /// <summary>The log ends at this place.</summary>
    Truncate = 3,

    /// <summary>Records before this offset are deleted.</summary>
    Start = 4,

    /// <summary>The log has no records, and continues at this offset.</summary>
    Restart = 5,

    /// <summary>The partition is deleted.</summary>
    Gone = 6,

    /// <summary>The high watermark has reached this offset.</summary>
    Committed = 7,

    /// <summary>The segment's own file is synced up to this offset. In place of a position, the entry has the last leader epoch.</summary>
    Synced = 8,

    /// <summary>
    /// Whether the log's start is unchecked (the position is 1), and the earlier start (the offset, or -1) of another broker (the segment).
    /// Skep 0.3.0 skips it.
    /// </summary>
    StartCheck = 9,
}

/// <summary>An entry of the journal.</summary>
/// <param name="Kind">Its type.</param>
/// <param name="Partition">Of which log.</param>
/// <param name="Place">Where in that log.</param>
internal readonly record struct JournalEntry(JournalKind Kind, PartitionId Partition, LogPlace Place)
{
    /// <summary>Begins a journal file. Markers look like the deletion of no partition, so that Skep 0.2.0 skips them.</summary>
    public static readonly JournalEntry Opening = new(JournalKind.Gone, default, default);

    /// <summary>Ends a journal file once the next one exists, so that a start notices if that is missing.</summary>
    public static readonly JournalEntry Closing = new(JournalKind.Gone, default, new LogPlace(1, 0, 0));
}

/// <summary>
/// The format of the journal (version 1): blocks, each with a checksum, written and synced in one piece. A block has entries of
/// <see cref="EntryBytes"/> and their data.
/// </summary>
internal static class JournalBlock
{
    /// <summary>The length of what comes before the entries: checksum, length, version, key id, and the journal's number.</summary>
    public const int HeaderBytes = 24;

    /// <summary>The length of an entry without its data.</summary>
    public const int EntryBytes = 52;

    private const short Version = 1;

    /// <summary>Writes the header of a block whose entries are there.</summary>
    public static void Seal(Span<byte> block, long number)
    {
        BinaryPrimitives.WriteInt32LittleEndian(block[4..], block.Length);
        BinaryPrimitives.WriteInt16LittleEndian(block[8..], Version);
        block[10..16].Clear(); // the id of the key that encrypts it; 0 for none
        BinaryPrimitives.WriteInt64LittleEndian(block[16..], number);
        BinaryPrimitives.WriteUInt32LittleEndian(block, Crc32C.Compute(block[4..]));
    }

    public static int LengthOf(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadInt32LittleEndian(header[4..]);

    public static long NumberOf(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadInt64LittleEndian(header[16..]);

    /// <summary>Where in some bytes the first header may begin; -1 if nowhere.</summary>
    public static int FindHeader(ReadOnlySpan<byte> bytes) => bytes.Length < HeaderBytes ? -1
        : bytes[8..^8].IndexOf((ReadOnlySpan<byte>)[(byte)Version, 0, 0, 0, 0, 0, 0, 0]);

    /// <summary>Checks a block.</summary>
    /// <returns>Its entries; empty if it is corrupt.</returns>
    public static ReadOnlyMemory<byte> Open(ReadOnlyMemory<byte> bytes, out long number)
    {
        ReadOnlySpan<byte> block = bytes.Span;
        number = BinaryPrimitives.ReadInt64LittleEndian(block[16..]);
        return BinaryPrimitives.ReadInt16LittleEndian(block[8..]) == Version
            && BinaryPrimitives.ReadUInt32LittleEndian(block) == Crc32C.Compute(block[4..]) ? bytes[HeaderBytes..] : default;
    }

    public static void WriteEntry(Span<byte> to, in JournalEntry entry, ReadOnlySpan<byte> data)
    {
        entry.Partition.Topic.TryWriteBytes(to);
        BinaryPrimitives.WriteInt32LittleEndian(to[16..], entry.Partition.Index);
        BinaryPrimitives.WriteInt32LittleEndian(to[20..], (int)entry.Kind);
        BinaryPrimitives.WriteInt64LittleEndian(to[24..], entry.Place.Offset);
        BinaryPrimitives.WriteInt64LittleEndian(to[32..], entry.Place.Segment);
        BinaryPrimitives.WriteInt64LittleEndian(to[40..], entry.Place.Position);
        BinaryPrimitives.WriteInt32LittleEndian(to[48..], data.Length);
        data.CopyTo(to[EntryBytes..]);
    }

    /// <summary>Takes the next entry off a block.</summary>
    public static JournalEntry TakeEntry(ref ReadOnlyMemory<byte> entries, out ReadOnlyMemory<byte> data)
    {
        ReadOnlySpan<byte> from = entries.Span;
        var entry = new JournalEntry(
            (JournalKind)BinaryPrimitives.ReadInt32LittleEndian(from[20..]),
            new PartitionId(new Guid(from[..16]), BinaryPrimitives.ReadInt32LittleEndian(from[16..])),
            new LogPlace(
                BinaryPrimitives.ReadInt64LittleEndian(from[24..]),
                BinaryPrimitives.ReadInt64LittleEndian(from[32..]),
                BinaryPrimitives.ReadInt64LittleEndian(from[40..])));
        int end = EntryBytes + BinaryPrimitives.ReadInt32LittleEndian(from[48..]);
        data = entries[EntryBytes..end];
        entries = entries[end..];
        return entry;
    }
}
