using System.Buffers.Binary;
using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>
/// The 56 plaintext bytes before each ciphertext. The frame contains its own offset, so it can be recognized after corrupt bytes, and is
/// never mistaken for one written elsewhere. The record's type, group, index and term are plaintext (and authenticated), so that opening a
/// log needs no decryption.
/// </summary>
/// <param name="OffsetBytes">The frame's offset in its file.</param>
/// <param name="LengthBytes">Frame header, ciphertext and tag, without the padding.</param>
/// <param name="BatchStartBytes">Where the batch of this frame begins: everything before was durable when it was written.</param>
/// <param name="Counter">Number of the frame in its file, from 0; the nonce.</param>
/// <param name="Count">How many commands it holds, for <see cref="RecordType.Commands"/>; else 0.</param>
internal readonly record struct FrameHeader(
    long OffsetBytes,
    int LengthBytes,
    long BatchStartBytes,
    ulong Counter,
    RecordType Type,
    ulong Group,
    ulong Index,
    ulong Term,
    int Count = 0)
{
    public FrameHeader(long offset, long batchStart, ulong counter, in LogRecord record)
        : this(offset, LogFormat.FrameOverheadBytes
            + record.Payload.Length, batchStart, counter, record.Type, record.Group, record.Index, record.Term)
    {
    }

    /// <summary>The frame of several commands, of which the first is given.</summary>
    public FrameHeader(long offset, long batchStart, ulong counter, in LogRecord first, int count, int payloadSizeBytes)
        : this(offset, LogFormat.FrameOverheadBytes
            + payloadSizeBytes, batchStart, counter, RecordType.Commands, first.Group, first.Index, first.Term, count)
    {
    }

    public const int ChecksumOffset = 8;

    /// <summary>The part of the header after the checksum. With the part before it, this is what the tag authenticates.</summary>
    public const int BehindChecksum = 12;

    public int PaddedLengthBytes => LogFormat.Align(LengthBytes);

    public int PayloadLengthBytes => LengthBytes - LogFormat.FrameOverheadBytes;

    /// <summary>How many records it contains.</summary>
    public int RecordCount => Type == RecordType.Commands ? Count : 1;

    /// <summary>The record with the payload that was decrypted.</summary>
    public LogRecord ToRecord(ReadOnlyMemory<byte> payload) => new(Type, Group, Index, Term, payload);

    /// <summary>What is known of a record of the frame without decrypting it.</summary>
    /// <param name="i">Which, from 0.</param>
    public LogRecord Head(int i) =>
        Type == RecordType.Commands ? LogRecord.Command(Group, Index + (ulong)i, Term, default) : ToRecord(default);

    /// <summary>Writes all but the checksum.</summary>
    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, (uint)(OffsetBytes / LogFormat.AlignmentBytes));
        BinaryPrimitives.WriteUInt32LittleEndian(destination[4..], (uint)LengthBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[12..], (uint)(BatchStartBytes / LogFormat.AlignmentBytes));
        BinaryPrimitives.WriteUInt64LittleEndian(destination[16..], Counter);
        destination[24..32].Clear();
        destination[24] = (byte)Type;
        BinaryPrimitives.WriteInt32LittleEndian(destination[28..], Count);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[32..], Group);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[40..], Index);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[48..], Term);
    }

    /// <summary>Reads and checks the frame at an offset of a file.</summary>
    /// <param name="frame">The file's bytes from that offset on, as many as there are.</param>
    /// <param name="header">The header, when there is a valid frame.</param>
    /// <returns>null if the header and the checksum are valid; otherwise a short error message.</returns>
    public static string? Read(ReadOnlySpan<byte> frame, long offset, out FrameHeader header)
    {
        header = default;
        if (frame.Length < LogFormat.FrameOverheadBytes)
        {
            return "the file ends within a record";
        }

        if (BinaryPrimitives.ReadUInt32LittleEndian(frame) != offset / LogFormat.AlignmentBytes)
        {
            return frame[..LogFormat.FrameHeaderSizeBytes].ContainsAnyExcept((byte)0)
                ? "no record starts here"
                : "zeros where a record should be";
        }

        uint length = BinaryPrimitives.ReadUInt32LittleEndian(frame[4..]);
        if (length < LogFormat.FrameOverheadBytes || length > LogFormat.FrameOverheadBytes + LogFormat.MaxPayloadSizeBytes
            || length > frame.Length)
        {
            return $"a record cannot be {length} bytes long";
        }

        frame = frame[..(int)length];
        if (BinaryPrimitives.ReadUInt32LittleEndian(frame[ChecksumOffset..]) != Checksum(frame))
        {
            return "the checksum (CRC32C) of the record is wrong";
        }

        header = new FrameHeader(
            offset,
            (int)length,
            (long)BinaryPrimitives.ReadUInt32LittleEndian(frame[12..]) * LogFormat.AlignmentBytes,
            BinaryPrimitives.ReadUInt64LittleEndian(frame[16..]),
            (RecordType)frame[24],
            BinaryPrimitives.ReadUInt64LittleEndian(frame[32..]),
            BinaryPrimitives.ReadUInt64LittleEndian(frame[40..]),
            BinaryPrimitives.ReadUInt64LittleEndian(frame[48..]),
            BinaryPrimitives.ReadInt32LittleEndian(frame[28..]));
        return header.Type != RecordType.Commands || (header.Count > 1 && header.Count <= header.PayloadLengthBytes / sizeof(int))
            ? null
            : $"a record of {header.PayloadLengthBytes} bytes cannot hold {header.Count} commands";
    }

    public static uint Checksum(ReadOnlySpan<byte> frame) => Crc32C.Compute(frame[..ChecksumOffset], frame[BehindChecksum..]);
}
