using System.Buffers.Binary;

namespace Skep.Raft.Log;

/// <summary>
/// Commands of one group and term that follow each other share a frame: most of what a short one costs is its frame's head and the
/// beginning and end of its encryption. A frame is short enough that reading one command of it is not felt.
/// </summary>
internal static class CommandFrame
{
    private const int MaxSizeBytes = 32 * 1024;

    /// <summary>How many records from one on go into one frame, and the size of what is in it.</summary>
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

    /// <summary>Writes what is in a frame of several commands.</summary>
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

    /// <summary>Takes a frame apart.</summary>
    /// <param name="frame">What the frame holds.</param>
    /// <param name="count">How many commands, as its head says.</param>
    /// <param name="skip">How many of them are not wanted.</param>
    /// <param name="commands">Where those behind go, as many as there is room for.</param>
    /// <returns>null, or in a few words why they are not there.</returns>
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
