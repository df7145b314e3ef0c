using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>One batch of journal writes, synced together. It is filled while the previous one is being written.</summary>
internal sealed class JournalRound
{
    private const int FirstBytes = 64 * 1024;

    private static long _last;

    private byte[] _buffer = new byte[FirstBytes];

    /// <summary>The length of the block so far.</summary>
    public int Length { get; private set; } = JournalBlock.HeaderBytes;

    /// <summary>What the round makes durable: each log, its end, and its truncation count.</summary>
    public List<(PartitionLog Log, LogPlace End, int Truncations)> Written { get; } = [];

    /// <summary>Rises with each use of this object.</summary>
    public long Number { get; private set; } = Interlocked.Increment(ref _last);

    /// <summary>The bytes that are in logs' own files only.</summary>
    public long InFilesBytes { get; set; }

    /// <summary>Files to sync before anything of this round counts.</summary>
    public HashSet<IDiskFile> Files { get; } = [];

    /// <summary>Whether a file was made, so that the directory is to be synced as well.</summary>
    public bool HasNewFiles { get; set; }

    /// <summary>Whether the journal must switch to another file.</summary>
    public bool EndsFile { get; set; }

    /// <summary>Callbacks to run when the round is on disk.</summary>
    public List<Action> Then { get; } = [];

    public bool IsEmpty => Written.Count == 0 && Then.Count == 0 && !EndsFile && Length == JournalBlock.HeaderBytes;

    public void Add(in JournalEntry entry, ReadOnlySpan<byte> data = default)
    {
        int length = JournalBlock.EntryBytes + data.Length;
        if (_buffer.Length - Length < length)
        {
            Array.Resize(ref _buffer, Math.Max(2 * _buffer.Length, Length + length));
        }

        JournalBlock.WriteEntry(_buffer.AsSpan(Length), entry, data);
        Length += length;
    }

    /// <summary>The finished block.</summary>
    public ReadOnlySpan<byte> Seal(long number)
    {
        Span<byte> block = _buffer.AsSpan(0, Length);
        JournalBlock.Seal(block, number);
        return block;
    }

    public void Clear()
    {
        Length = JournalBlock.HeaderBytes;
        Written.Clear();
        Number = Interlocked.Increment(ref _last);
        Files.Clear();
        Then.Clear();
        HasNewFiles = EndsFile = false;
        InFilesBytes = 0;
    }
}
