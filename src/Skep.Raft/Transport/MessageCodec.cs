using System.Buffers;
using System.Buffers.Binary;
using Skep.Raft.Consensus;
using Skep.Raft.Log;

namespace Skep.Raft.Transport;

/// <summary>
/// Messages as bytes: version, type, flags, ten numbers, the snapshot's description, the entries. Entries follow
/// each other, so each has type, term and payload only. Numbers are little endian.
/// </summary>
internal static class MessageCodec
{
    private const byte Version = 1;

    /// <summary>Marks an application message, as opposed to a Raft message.</summary>
    public const byte Aside = 0xA5;

    private const int HeadSizeBytes = 4 + (10 * 8) + 4;
    private const int EntryHeadSizeBytes = 1 + 8 + 4;

    [Flags]
    private enum Flags : byte
    {
        None = 0,
        Reject = 1,
        Force = 2,
        Snapshot = 4,
    }

    public static int SizeOf(Message m)
    {
        int size = HeadSizeBytes + (m.Snapshot is null ? 0 : 28 + m.Snapshot.Configuration.Encode().Length);
        for (int i = 0; i < m.Entries.Count; i++)
        {
            size += EntryHeadSizeBytes + m.Entries[i].Payload.Length;
        }

        return size;
    }

    public static void Write(IBufferWriter<byte> to, Message m)
    {
        Span<byte> head = to.GetSpan(HeadSizeBytes);
        head[0] = Version;
        head[1] = (byte)m.Type;
        head[2] = (byte)((m.Reject ? Flags.Reject : 0) | (m.Force ? Flags.Force : 0) | (m.Snapshot is null ? 0 : Flags.Snapshot));
        head[3] = 0;
        int at = 4;
        foreach (ulong number in (ReadOnlySpan<ulong>)
        [
            m.From,
            m.To,
            m.Term,
            m.Index,
            m.LogTerm,
            m.Commit,
            m.Hint,
            m.Round,
            (ulong)m.SentMs,
            m.Context,
        ])
        {
            BinaryPrimitives.WriteUInt64LittleEndian(head[at..], number);
            at += 8;
        }

        BinaryPrimitives.WriteInt32LittleEndian(head[at..], m.Entries.Count);
        to.Advance(HeadSizeBytes);
        if (m.Snapshot is { } snapshot)
        {
            Write(to, snapshot);
        }

        for (int i = 0; i < m.Entries.Count; i++)
        {
            LogRecord entry = m.Entries[i];
            Span<byte> span = to.GetSpan(EntryHeadSizeBytes + entry.Payload.Length);
            span[0] = (byte)entry.Type;
            BinaryPrimitives.WriteUInt64LittleEndian(span[1..], entry.Term);
            BinaryPrimitives.WriteInt32LittleEndian(span[9..], entry.Payload.Length);
            entry.Payload.Span.CopyTo(span[EntryHeadSizeBytes..]);
            to.Advance(EntryHeadSizeBytes + entry.Payload.Length);
        }
    }

    /// <summary>
    /// Whether a message has an unknown type. It is skipped as if it were lost, so that a later build can add types and stay compatible
    /// with this one.
    /// </summary>
    public static bool IsOfLaterBuild(ReadOnlySpan<byte> message) => message is [Version, > (byte)MessageType.Commit, ..];

    /// <param name="group">The group the message is for, which its entries name.</param>
    /// <param name="bytes">What <see cref="Write(IBufferWriter{byte}, Message)"/> wrote. The entries refer to this memory.</param>
    /// <exception cref="InvalidDataException">It is not a message of this version.</exception>
    public static Message Read(ulong group, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return Decode(group, bytes);
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or IndexOutOfRangeException)
        {
            throw new InvalidDataException("a raft message ends too early", e);
        }
    }

    private static Message Decode(ulong group, ReadOnlyMemory<byte> bytes)
    {
        ReadOnlySpan<byte> head = bytes.Span;
        if (head[0] != Version || head[1] is < (byte)MessageType.PreVote or > (byte)MessageType.Commit || head[2] > 7)
        {
            throw new InvalidDataException(
                $"received a raft message of version {head[0]} and type {head[1]}; this build reads version {Version}");
        }

        ulong Number(int i) => BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[(4 + (8 * i))..]);
        var flags = (Flags)head[2];
        int count = BinaryPrimitives.ReadInt32LittleEndian(head[84..]);
        ReadOnlyMemory<byte> rest = bytes[HeadSizeBytes..];
        SnapshotMeta? snapshot = (flags & Flags.Snapshot) != 0 ? ReadSnapshot(ref rest) : null;
        ulong index = Number(3);
        LogRecord[] entries = ReadEntries(group, index, count, ref rest);
        if (rest.Length > 0)
        {
            throw new InvalidDataException($"a raft message has {rest.Length} trailing bytes");
        }

        return new Message
        {
            Type = (MessageType)head[1],
            From = Number(0),
            To = Number(1),
            Term = Number(2),
            Index = index,
            LogTerm = Number(4),
            Commit = Number(5),
            Hint = Number(6),
            Round = Number(7),
            SentMs = (long)Number(8),
            Context = Number(9),
            Reject = (flags & Flags.Reject) != 0,
            Force = (flags & Flags.Force) != 0,
            Snapshot = snapshot,
            Entries = entries,
        };
    }

    private static LogRecord[] ReadEntries(ulong group, ulong before, int count, ref ReadOnlyMemory<byte> rest)
    {
        // Checked before an array is allocated: each entry has at least a header.
        if (count < 0 || count > rest.Length / EntryHeadSizeBytes)
        {
            throw new InvalidDataException($"a raft message of {rest.Length} bytes claims {count} entries");
        }

        var entries = new LogRecord[count];
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> span = rest.Span;
            var type = (RecordType)span[0];
            int length = BinaryPrimitives.ReadInt32LittleEndian(span[9..]);
            entries[i] = new LogRecord(
                type, group, before + (ulong)i + 1, BinaryPrimitives.ReadUInt64LittleEndian(
                    span[1..]), rest.Slice(EntryHeadSizeBytes, length));
            if (!entries[i].IsEntry || length > LogFormat.MaxPayloadSizeBytes)
            {
                throw new InvalidDataException($"a raft message has a record of type {(byte)type} and {length} bytes among its entries");
            }

            rest = rest[(EntryHeadSizeBytes + length)..];
        }

        return entries;
    }

    private static void Write(IBufferWriter<byte> to, SnapshotMeta snapshot)
    {
        byte[] configuration = snapshot.Configuration.Encode();
        Span<byte> span = to.GetSpan(28 + configuration.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(span, snapshot.Index);
        BinaryPrimitives.WriteUInt64LittleEndian(span[8..], snapshot.Term);
        BinaryPrimitives.WriteUInt64LittleEndian(span[16..], snapshot.ConfigurationIndex);
        BinaryPrimitives.WriteInt32LittleEndian(span[24..], configuration.Length);
        configuration.CopyTo(span[28..]);
        to.Advance(28 + configuration.Length);
    }

    private static SnapshotMeta ReadSnapshot(ref ReadOnlyMemory<byte> rest)
    {
        ReadOnlySpan<byte> span = rest.Span;
        int length = BinaryPrimitives.ReadInt32LittleEndian(span[24..]);
        var snapshot = new SnapshotMeta(
            BinaryPrimitives.ReadUInt64LittleEndian(span),
            BinaryPrimitives.ReadUInt64LittleEndian(span[8..]),
            BinaryPrimitives.ReadUInt64LittleEndian(span[16..]),
            RaftConfiguration.Decode(span.Slice(28, length)));
        rest = rest[(28 + length)..];
        return snapshot;
    }
}
