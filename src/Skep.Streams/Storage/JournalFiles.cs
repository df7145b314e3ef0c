using System.Globalization;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>The size limits of a journal.</summary>
/// <param name="FileBytes">The size of its files under load.</param>
/// <param name="LargeBytes">A log with a larger write syncs its own file: writing this much twice costs as much as that sync.</param>
internal sealed record JournalSizes(int FileBytes, int LargeBytes = 256 * 1024)
{
    /// <summary>The size of the first two files.</summary>
    public int FirstFileBytes => FileBytes / 4;

    /// <summary>Takes the place of <see cref="LargeBytes"/> for the first few logs of a round.</summary>
    public int MediumBytes => Math.Min(LargeBytes, 64 * 1024);

    /// <summary>The most data in one block.</summary>
    public int MaxRoundBytes => FileBytes / 8;

    /// <summary>Files of 64 MiB, or smaller ones on a small disk.</summary>
    public static JournalSizes For(DiskCapacity disk) => new((int)Math.Clamp((disk.TotalBytes / 32) >> 20, 1, 64) << 20);
}

/// <summary>
/// The files of the journal. They are filled one after the other, and reused when all logs have synced what is in them. There are always
/// two, so the journal continues on a full disk, and its syncs change no metadata.
/// </summary>
internal sealed class JournalFiles : IDisposable
{
    private const string Prefix = "journal-";
    private const long MaxInFilesBytes = 256 * 1024 * 1024;
    private const int MaxFree = 2;
    private const int MarkerBytes = JournalBlock.HeaderBytes + JournalBlock.EntryBytes;

    private readonly IDisk _disk;
    private readonly DiskSpace _space;
    private readonly JournalSizes _sizes;
    private readonly Lock _gate = new();
    private readonly List<JournalFile> _free;
    private readonly List<JournalFile> _used = [];
    private JournalFile _current;
    private long _position;
    private long _inFilesBytes;
    private long _number;
    private int _names;

    /// <param name="disk">The data directory. What its journal has must be in the logs already.</param>
    /// <param name="space">Its free space.</param>
    /// <param name="number">The number of the first file; higher than all before.</param>
    /// <param name="sizes">The sizes of new files.</param>
    public JournalFiles(IDisk disk, DiskSpace space, long number, JournalSizes sizes)
    {
        (_disk, _space, _sizes, _number) = (disk, space, sizes, number);
        _free = [.. Names(disk).Select(n => new JournalFile(n, disk.Open(n)))];
        _names = _free.Select(static f => int.TryParse(f.Name.AsSpan(Prefix.Length), NumberStyles.None, null, out int i) ? i + 1 : 0)
            .DefaultIfEmpty().Max();
        JournalFile? first = TakeFree(2 * MarkerBytes);
        if (first is null)
        {
            space.WithReserve(() => first = Create(space.IsFull ? sizes.FirstFileBytes / 4 : sizes.FirstFileBytes));
        }

        _current = first!;
        if (_free.Count == 0 && TryCreate(sizes.FirstFileBytes) is { } spare)
        {
            _free.Add(spare);
        }

        _position = Mark(_current, 0, JournalEntry.Opening, number);
    }

    /// <summary>The number of the file that is written to.</summary>
    public long Number => Volatile.Read(ref _number);

    /// <summary>Called with the number of a file that is full.</summary>
    public Action<long> OnFull { get; set; } = static _ => { };

    public static IEnumerable<string> Names(IDisk disk) => disk.List().Where(static n => n.StartsWith(Prefix, StringComparison.Ordinal));

    /// <summary>Continues in another file if the next block does not fit, a start would have to read too much, or that is wanted.</summary>
    /// <returns>Whether the block fits. If not, the disk is full, and a checkpoint must free a file first.</returns>
    public bool TryEnsureCapacity(int blockBytes, long inFilesBytes, bool endsFile)
    {
        _inFilesBytes += inFilesBytes;
        bool fits = _position + blockBytes + MarkerBytes <= _current.LengthBytes;
        if (fits && !endsFile && _inFilesBytes <= MaxInFilesBytes)
        {
            return true;
        }

        // Only a journal that fills its files gets large ones.
        int needed = blockBytes + (2 * MarkerBytes);
        int wanted = Math.Max(needed, fits ? _sizes.FirstFileBytes : _sizes.FileBytes);
        if ((TakeFree(wanted) ?? (_space.Capacity.HasSpaceFor(wanted) ? TryCreate(wanted) : null) ?? TakeFree(needed)
            ?? TryCreate(Math.Max(needed, _sizes.FirstFileBytes))) is not { } next)
        {
            return fits;
        }

        long full = Number;
        long position = Mark(next, 0, JournalEntry.Opening, full + 1);
        Mark(_current, _position, JournalEntry.Closing, full);
        lock (_gate)
        {
            _current.Number = full;
            _used.Add(_current);
        }

        (_current, _position, _inFilesBytes) = (next, position, 0);
        Volatile.Write(ref _number, full + 1);
        OnFull(full);
        return true;
    }

    /// <summary>Writes a block, which is on disk on return.</summary>
    public void Append(ReadOnlySpan<byte> block) => _position = Write(_current, _position, block);

    /// <summary>All logs have on disk what is in the files up to a number.</summary>
    public void Free(long number)
    {
        lock (_gate)
        {
            _free.AddRange(_used.Where(f => f.Number <= number));
            _used.RemoveAll(f => f.Number <= number);
            foreach (JournalFile file in _free.OrderByDescending(static f => f.LengthBytes).Skip(MaxFree).ToArray())
            {
                _free.Remove(file);
                file.File.Dispose();
                _disk.DeleteIfExists(file.Name);
            }
        }
    }

    public void Dispose()
    {
        foreach (JournalFile file in (IEnumerable<JournalFile>)[_current, .. _free, .. _used])
        {
            file.File.Dispose();
        }
    }

    private static long Mark(JournalFile file, long position, JournalEntry marker, long number)
    {
        Span<byte> block = stackalloc byte[MarkerBytes];
        JournalBlock.WriteEntry(block[JournalBlock.HeaderBytes..], marker, default);
        JournalBlock.Seal(block, number);
        return Write(file, position, block);
    }

    private static long Write(JournalFile file, long position, ReadOnlySpan<byte> block)
    {
        if (!file.File.Append(position, block))
        {
            file.File.Sync();
        }

        return position + block.Length;
    }

    private JournalFile? TakeFree(long minBytes)
    {
        lock (_gate)
        {
            JournalFile? free = _free.Where(f => f.LengthBytes >= minBytes).MaxBy(static f => f.LengthBytes);
            if (free is not null)
            {
                _free.Remove(free);
            }

            return free;
        }
    }

    private JournalFile? TryCreate(int sizeBytes)
    {
        try
        {
            return Create(sizeBytes);
        }
        catch (DiskException e) when (e.IsFull)
        {
            return null;
        }
    }

    private JournalFile Create(int sizeBytes)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{_names++}");
        var file = new JournalFile(name, _disk.Create(name, sizeBytes));
        _disk.SyncDirectory();
        return file;
    }

    private sealed class JournalFile(string name, IDiskFile file)
    {
        public string Name => name;

        public IDiskFile File => file;

        public long LengthBytes { get; } = file.LengthBytes;

        public long Number { get; set; }
    }
}
