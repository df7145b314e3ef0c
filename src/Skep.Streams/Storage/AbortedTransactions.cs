using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>The records of a producer between two offsets belong to an aborted transaction.</summary>
internal readonly record struct AbortedRange(long ProducerId, long FirstOffset, long MarkerOffset);

/// <summary>Identifies a file with consecutive aborted transactions of a log, by its content.</summary>
internal readonly record struct AbortedFile(long LastMarker, uint Checksum);

/// <summary>The aborted transactions of a log, in the order of their markers, and the files that have the older ones. No I/O.</summary>
internal sealed class AbortedTransactions
{
    private readonly List<LoggedTransaction> _all = [];
    private readonly List<AbortedFile> _files = [];
    private long _maxSpan;

    public IReadOnlyList<AbortedFile> Files => _files;

    public int CountOutsideFiles => _all.Count - CountInFiles;

    private int CountInFiles => _files is [.., var last] ? CountBefore(last.LastMarker + 1) : 0;

    public void Add(LoggedTransaction transaction)
    {
        _maxSpan = Math.Max(_all.Count == 0 ? 0 : _maxSpan, transaction.MarkerOffset - transaction.FirstOffset);
        _all.Add(transaction);
    }

    /// <summary>Those that overlap a range of offsets, by their first offset.</summary>
    public AbortedRange[] Within(long from, long to)
    {
        List<AbortedRange>? found = null;
        for (int i = CountBefore(from); i < _all.Count && _all[i].MarkerOffset - _maxSpan < to; i++)
        {
            if (_all[i].FirstOffset < to)
            {
                (found ??= []).Add(new AbortedRange(_all[i].ProducerId, _all[i].FirstOffset, _all[i].MarkerOffset));
            }
        }

        return found is null ? [] : [.. found.OrderBy(static a => a.FirstOffset)];
    }

    /// <summary>Removes and returns those that end at an offset or after it.</summary>
    public List<LoggedTransaction> Truncate(long offset)
    {
        List<LoggedTransaction> removed = _all[CountBefore(offset)..];
        _all.RemoveRange(_all.Count - removed.Count, removed.Count);
        _files.RemoveAll(f => f.LastMarker >= offset);
        return removed;
    }

    /// <summary>Forgets those that end below an offset, because their records are gone.</summary>
    public void DeleteBefore(long offset)
    {
        _all.RemoveRange(0, CountBefore(offset));
        _files.RemoveAll(f => f.LastMarker < offset);
    }

    /// <summary>The content of the next file; null if fewer transactions are left.</summary>
    public List<LoggedTransaction>? NextFile(int count) => CountInFiles + count <= _all.Count ? _all.GetRange(CountInFiles, count) : null;

    /// <summary>Records that a file is on disk, unless its transactions have changed since <see cref="NextFile"/>.</summary>
    public void AddFile(AbortedFile file, List<LoggedTransaction> content)
    {
        if (NextFile(content.Count)?.SequenceEqual(content) == true)
        {
            _files.Add(file);
        }
    }

    public void CopyTo(AbortedTransactions empty)
    {
        _all.ForEach(empty.Add);
        empty._files.AddRange(_files);
    }

    /// <summary>Writes the list of files, and the transactions that are in none.</summary>
    public void Write(KafkaWriter writer)
    {
        writer.Int64(_all is [var first, ..] ? first.MarkerOffset : 0);
        writer.Int32(_files.Count);
        foreach (AbortedFile file in _files)
        {
            writer.Int64(file.LastMarker);
            writer.Int32((int)file.Checksum);
        }

        LoggedTransaction.WriteAll(writer, _all[CountInFiles..]);
    }

    /// <param name="load">Reads a file; null if it is missing or corrupt.</param>
    /// <returns>Whether all files could be read. If not, the list is incomplete.</returns>
    public bool Read(ref KafkaReader reader, Func<AbortedFile, LoggedTransaction[]?> load)
    {
        (long firstMarker, bool isComplete) = (reader.Int64(), true);
        for (int left = reader.Int32(); left > 0; left--)
        {
            var file = new AbortedFile(reader.Int64(), (uint)reader.Int32());
            if (load(file) is { } content)
            {
                Array.ForEach(content, Add);
                _files.Add(file);
            }
            else
            {
                isComplete = false;
            }
        }

        Array.ForEach(LoggedTransaction.ReadAll(ref reader), Add);
        DeleteBefore(firstMarker);
        return isComplete;
    }

    private int CountBefore(long offset)
    {
        (int from, int to) = (0, _all.Count);
        while (from < to)
        {
            int middle = (from + to) / 2;
            (from, to) = _all[middle].MarkerOffset < offset ? (middle + 1, to) : (from, middle);
        }

        return from;
    }
}
