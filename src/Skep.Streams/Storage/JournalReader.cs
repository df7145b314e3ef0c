using System.Buffers.Binary;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>Reads the journal at startup, and distinguishes its end from corruption.</summary>
internal sealed class JournalReader
{
    private const int ScanBytes = 256 * 1024;

    private readonly string _name;
    private readonly IDiskFile _file;
    private readonly long _length;
    private byte[] _buffer = new byte[JournalBlock.HeaderBytes];

    private JournalReader(string name, IDiskFile file) => (_name, _file, _length) = (name, file, file.LengthBytes);

    /// <summary>Replays all valid blocks.</summary>
    /// <param name="first">The number of the first file that counts.</param>
    /// <param name="mustExist">Whether that file has been written to.</param>
    /// <param name="replay">Gets each entry, in order.</param>
    /// <param name="onCorruption">Called for blocks and files that are corrupt or missing.</param>
    /// <returns>The number for the next file.</returns>
    public static long Read(
        IDisk disk, long first, bool mustExist, Action<JournalEntry, ReadOnlyMemory<byte>> replay,
        Action<DataCorruption, string> onCorruption)
    {
        List<JournalReader> files = [.. JournalFiles.Names(disk).Select(n => new JournalReader(n, disk.Open(n)))];
        try
        {
            long next = first;
            foreach ((JournalReader file, long number) in files.Select(f => (f, Number: f.NumberFrom(first)))
                .Where(f => f.Number >= first).OrderBy(static f => f.Number).ToArray())
            {
                if (number != next)
                {
                    onCorruption(DataCorruption.Certain, "a journal file was corrupt or missing");
                }

                mustExist = file.Replay(number, replay, onCorruption);
                next = number + 1;
            }

            if (mustExist)
            {
                onCorruption(DataCorruption.Certain, "the last journal file was corrupt or missing");
            }

            // One number is left out: a missing file that had it may come back.
            return next + 1;
        }
        finally
        {
            files.ForEach(static f => f._file.Dispose());
        }
    }

    // The number that the file was last used with; -1 if it has no valid block.
    private long NumberFrom(long first) =>
        !ReadBlock(0, out long number).IsEmpty || FindBlock(1, first, out number) >= 0 ? number : -1;

    // Returns whether another file follows.
    private bool Replay(long number, Action<JournalEntry, ReadOnlyMemory<byte>> replay, Action<DataCorruption, string> onCorruption)
    {
        long position = 0;
        while (true)
        {
            ReadOnlyMemory<byte> entries = ReadBlock(position, out long found);
            if (entries.IsEmpty || found != number)
            {
                // A block is synced before the next one is written, so only the last one can be torn.
                long sound = FindBlock(position + 1, number, out _);
                if (sound < 0)
                {
                    break;
                }

                onCorruption(DataCorruption.Certain, $"{_name} was corrupt at byte {position}");
                position = sound;
                continue;
            }

            position += entries.Length + JournalBlock.HeaderBytes;
            while (!entries.IsEmpty)
            {
                JournalEntry entry = JournalBlock.TakeEntry(ref entries, out ReadOnlyMemory<byte> data);
                if (entry == JournalEntry.Closing)
                {
                    return true;
                }

                replay(entry, data);
            }
        }

        if (WasWritten(position, number))
        {
            onCorruption(DataCorruption.Possible, $"the last block of {_name} was corrupt, or torn by a power loss");
        }

        return false;
    }

    // Whether unreadable bytes are a block of this use of the file, and not zeros or the remains of an earlier use.
    private bool WasWritten(long position, long number)
    {
        int length = ReadBytes(position);
        if (length == 0 || JournalBlock.NumberOf(_buffer) == number)
        {
            return JournalBlock.NumberOf(_buffer) == number;
        }

        // The number itself may be what is corrupt.
        BinaryPrimitives.WriteInt64LittleEndian(_buffer.AsSpan(16), number);
        return !JournalBlock.Open(_buffer.AsMemory(0, length), out _).IsEmpty;
    }

    // The position of the next valid block with at least a number; -1 if there is none.
    private long FindBlock(long position, long minNumber, out long number)
    {
        byte[] piece = new byte[Math.Min(ScanBytes, _length)];
        for (; position + JournalBlock.HeaderBytes <= _length; position += piece.Length - JournalBlock.HeaderBytes + 1)
        {
            int count = _file.Read(position, piece);
            for (int at = 0; JournalBlock.FindHeader(piece.AsSpan(at..count)) is >= 0 and var found; at += found + 1)
            {
                // Numbers rise by one or two with each file, which rules out nearly all bytes that only look like a header.
                number = JournalBlock.NumberOf(piece.AsSpan(at + found));
                if (number >= minNumber && number - minNumber < int.MaxValue && !ReadBlock(position + at + found, out _).IsEmpty)
                {
                    return position + at + found;
                }
            }
        }

        number = -1;
        return -1;
    }

    private ReadOnlyMemory<byte> ReadBlock(long position, out long number)
    {
        number = -1;
        int length = ReadBytes(position);
        return length == 0 ? default : JournalBlock.Open(_buffer.AsMemory(0, length), out number);
    }

    // Reads a block without checking it. Returns its length; 0 if that is impossible, and only the header was read.
    private int ReadBytes(long position)
    {
        Span<byte> header = _buffer.AsSpan(0, JournalBlock.HeaderBytes);
        header.Clear();
        if (position + header.Length > _length)
        {
            return 0;
        }

        _file.Read(position, header);
        int length = JournalBlock.LengthOf(header);
        if (length < JournalBlock.HeaderBytes || length > _length - position)
        {
            return 0;
        }

        _buffer = _buffer.Length < length ? new byte[length] : _buffer;
        _file.Read(position, _buffer.AsSpan(0, length));
        return length;
    }
}
