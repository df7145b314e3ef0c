namespace Skep.Streams.Replication;

/// <summary>The start offset of each leader epoch in a replica's log. It shows where the logs of two replicas diverge.</summary>
public sealed class EpochHistory
{
    private readonly List<(int Epoch, long Start)> _entries = [];

    /// <summary>The epoch of no record.</summary>
    public const int None = -1;

    /// <summary>The epochs, and the offsets at which they begin.</summary>
    public IReadOnlyList<(int Epoch, long Start)> Entries => _entries;

    /// <summary>Records that records from an offset on are of an epoch. Nothing changes if those before it are, too.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The records before it are of a later epoch.</exception>
    public void Add(int epoch, long start)
    {
        if (_entries is [.., var last] && last.Epoch == epoch && last.Start < start)
        {
            return;
        }

        Truncate(start); // epochs without a record
        int latest = _entries.Count == 0 ? None : _entries[^1].Epoch;
        ArgumentOutOfRangeException.ThrowIfLessThan(epoch, latest);
        if (epoch > latest)
        {
            _entries.Add((epoch, start));
        }
    }

    /// <summary>The epoch of the last record before an offset; <see cref="None"/> if there is no record.</summary>
    public int Before(long offset)
    {
        for (int i = _entries.Count - 1; i >= 0; i--)
        {
            if (_entries[i].Start < offset)
            {
                return _entries[i].Epoch;
            }
        }

        return None;
    }

    /// <summary>The latest epoch that is not above the given one, and where its records end.</summary>
    /// <param name="epoch">The requested epoch.</param>
    /// <param name="logEnd">The end of this replica's log.</param>
    public (int Epoch, long End) EndOf(int epoch, long logEnd)
    {
        long end = logEnd;
        for (int i = _entries.Count - 1; i >= 0; i--)
        {
            if (_entries[i].Epoch <= epoch)
            {
                return (_entries[i].Epoch, end);
            }

            end = _entries[i].Start;
        }

        return (None, end);
    }

    /// <summary>The epoch of the record at an offset, and where the records of that epoch end.</summary>
    internal (int Epoch, long End) At(long offset, long logEnd)
    {
        int epoch = Before(offset + 1);
        return (epoch, EndOf(epoch, logEnd).End);
    }

    /// <summary>
    /// Notes the epoch of a repaired batch. If the log never had the batch, its epoch may begin earlier than was known, or be unknown.
    /// </summary>
    /// <param name="offset">Its first offset.</param>
    /// <returns>Whether the batch fits between the records around it.</returns>
    internal bool TryBackdate(int epoch, long offset)
    {
        int known = Before(offset + 1);
        if (epoch <= known || epoch > Before(long.MaxValue))
        {
            return epoch == known;
        }

        _entries.RemoveAll(e => e.Start >= offset && e.Epoch <= epoch);
        _entries.Insert(_entries.FindLastIndex(e => e.Epoch < epoch) + 1, (epoch, offset));
        return true;
    }

    public void ForgetAbove(int epoch) => _entries.RemoveAll(e => e.Epoch > epoch);

    /// <summary>Removes the epochs that start at or after an offset, because the log is truncated there.</summary>
    public void Truncate(long offset) => _entries.RemoveAll(e => e.Start >= offset);
}
