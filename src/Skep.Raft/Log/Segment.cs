using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>One file of the log, open for reading. Callers hold the log's lock.</summary>
internal sealed class Segment(IDiskFile file, string path, FileHeader header, byte[] dataKey) : IDisposable
{
    private readonly Dictionary<ulong, ulong> _lastIndex = [];
    private readonly FrameCipher?[] _readers = new FrameCipher?[2];

    public IDiskFile File => file;

    public string Path => path;

    public FileHeader Header => header;

    public ulong Sequence => header.Sequence;

    /// <summary>The offset after the last record.</summary>
    public long EndBytes { get; set; }

    /// <summary>The last entry of each group in this file.</summary>
    public IReadOnlyDictionary<ulong, ulong> LastIndexes => _lastIndex;

    public void Holds(ulong group, ulong index)
    {
        if (!_lastIndex.TryGetValue(group, out ulong last) || index > last)
        {
            _lastIndex[group] = index;
        }
    }

    /// <summary>Reads a range of the file.</summary>
    public void Read(long offset, Span<byte> bytes)
    {
        if (file.Read(offset, bytes) != bytes.Length)
        {
            throw new LogCorruptException(path, offset, "the file ends within a record");
        }
    }

    /// <summary>Checks and decrypts a frame that has been read.</summary>
    /// <param name="offset">Its offset in the file.</param>
    /// <param name="index">The first record to return.</param>
    /// <param name="records">Receives that record and the following ones, as many as fit.</param>
    /// <param name="reader">0 or 1: up to two threads can decrypt at a time.</param>
    /// <returns>The number of records returned.</returns>
    public int Decode(ReadOnlySpan<byte> frame, long offset, ulong index, Span<LogRecord> records, int reader = 0)
    {
        string? wrong = FrameHeader.Read(frame, offset, out FrameHeader head);
        LogRecord record = default;
        wrong ??= (_readers[reader] ??= new FrameCipher(dataKey, header)).Read(frame[..head.LengthBytes], head, out record);
        int skip = (int)(index - head.Index);
        if (wrong is null && record.Type == RecordType.Commands)
        {
            wrong = CommandFrame.Read(record, head.Count, skip, records);
        }
        else
        {
            records[0] = record;
        }

        return wrong is null ? Math.Min(records.Length, head.RecordCount - skip) : throw new LogCorruptException(path, offset, wrong);
    }

    public void Dispose()
    {
        _readers[0]?.Dispose();
        _readers[1]?.Dispose();
        file.Dispose();
    }
}
