using System.Buffers.Binary;

namespace Skep.Raft.Log;

/// <summary>
/// Consecutive commands of one group and term share a frame, because the frame header and the encryption setup dominate the cost of a short
/// one. Frames are small enough that reading a single command stays cheap.
/// </summary>
internal static class CommandFrame
{
    private const int MaxSizeBytes = 32 * 1024;

    /// <summary>How many records, starting at one, fit into a frame, and their payload size.</summary>
    public static int Gather(IReadOnlyList<LogRecord> records, int from, out int payloadSizeBytes)
    {
        LogRecord first = records[from];
        payloadSizeBytes = first.Payload.Length;
        if (first.Type != RecordType.Command)
        {
            return 1;
        }

        int count = 1;
        int size = sizeof(int) + payloadSizeBytes;
        for (; from + count < records.Count; count++)
        {
            LogRecord next = records[from + count];
            int with = size + sizeof(int) + next.Payload.Length;
            if (next.Type != RecordType.Command || next.Group != first.Group
                || next.Term != first.Term || next.Index != first.Index + (ulong)count || with > MaxSizeBytes)
            {
                break;
            }

            size = with;
        }

        payloadSizeBytes = count == 1 ? payloadSizeBytes : size;
        return count;
    }

    /// <summary>Space that records take in a file.</summary>
    public static long SizesOf(IReadOnlyList<LogRecord> records)
    {
        long size = 0;
        for (int i = 0; i < records.Count;)
        {
            i += Gather(records, i, out int payload);
            size += LogFormat.PaddedFrameSize(payload);
        }

        return size;
    }

    /// <summary>Writes the payload of a frame with several commands.</summary>
    public static void Write(IReadOnlyList<LogRecord> records, int from, int count, Span<byte> payload)
    {
        for (int i = from; i < from + count; i++)
        {
            ReadOnlySpan<byte> command = records[i].Payload.Span;
            BinaryPrimitives.WriteInt32LittleEndian(payload, command.Length);
            command.CopyTo(payload[sizeof(int)..]);
            payload = payload[(sizeof(int) + command.Length)..];
        }
    }

    /// <summary>Splits a frame into its commands.</summary>
    /// <param name="frame">What the frame holds.</param>
    /// <param name="count">The number of commands, from its header.</param>
    /// <param name="skip">How many to skip.</param>
    /// <param name="commands">Receives the remaining ones, as many as fit.</param>
    /// <returns>null, or a short error message.</returns>
    public static string? Read(in LogRecord frame, int count, int skip, Span<LogRecord> commands)
    {
        ReadOnlyMemory<byte> rest = frame.Payload;
        for (int i = 0; i < count; i++)
        {
            if (rest.Length < sizeof(int)
                || BinaryPrimitives.ReadInt32LittleEndian(rest.Span) is var length && (length < 0 || length > rest.Length - sizeof(int)))
            {
                return $"the record ends within its command {i + 1} of {count}";
            }

            if (i >= skip && i - skip < commands.Length)
            {
                commands[i - skip] = LogRecord.Command(frame.Group, frame.Index + (ulong)i, frame.Term, rest.Slice(sizeof(int), length));
            }

            rest = rest[(sizeof(int) + length)..];
        }

        return rest.IsEmpty ? null : $"the record has trailing bytes after its {count} commands";
    }
}
