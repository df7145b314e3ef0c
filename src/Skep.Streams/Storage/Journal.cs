using Skep.Linux;
using Skep.Streams.Sending;

namespace Skep.Streams.Storage;

/// <summary>
/// Makes the writes to all logs durable with one write and one sync per round. The same bytes are in the segment files, which the kernel
/// writes back later; recovery takes what they lack from the journal. A log with a large write syncs its own file instead.
/// </summary>
internal sealed class Journal : IDisposable
{
    private const int MaxFilesWithMediumWrites = 2;

    private static readonly TimeSpan StalledPause = TimeSpan.FromMilliseconds(100);

    private readonly WatchedDisk _disk;
    private readonly JournalFiles _files;
    private readonly JournalSizes _sizes;
    private readonly Lock _gate = new();
    private readonly WakeSignal? _wake;
    private readonly Thread? _thread;

    // The segments to delete, each with the last journal file that may name it.
    private readonly Dictionary<string, long> _doomed = [];

    // Those of them that compaction has replaced. Their records are still needed until the partition list names the new files.
    private readonly HashSet<string> _replaced = [];
    private readonly List<(long Number, Action Action)> _afterCheckpoint = [];
    private JournalRound _filling = new();
    private JournalRound _writing = new();
    private HashSet<string> _unsynced = [];
    private volatile bool _isEnding;
    private volatile bool _wantsCheckpoint;

    /// <param name="hasThread">Whether it has its own writer thread; otherwise the caller runs <see cref="WriteRound"/>.</param>
    public Journal(WatchedDisk disk, JournalFiles files, JournalSizes sizes, bool hasThread)
    {
        (_disk, _files, _sizes) = (disk, files, sizes);
        if (hasThread)
        {
            _wake = new WakeSignal();
            _thread = new Thread(Run) { IsBackground = true, Name = "streams journal" };
            _thread.Start();
        }
    }

    /// <summary>Whether a round waits for a free journal file, because the disk is full.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>Queues data that was written to a log's file. The log is notified when it is on disk.</summary>
    /// <param name="log">The log, whose end is after the data.</param>
    /// <param name="place">Where the data begins.</param>
    /// <param name="syncsFile">Whether the file must be synced, because it has other data that may not be on disk.</param>
    public void Write(PartitionLog log, IDiskFile file, LogPlace place, ReadOnlySpan<byte> data, bool syncsFile)
    {
        lock (_gate)
        {
            _disk.ThrowIfFailed();
            JournalRound round = _filling;
            bool hasSynced = log.SyncedItselfIn == round.Number;

            // One more sync costs less than writing a medium batch twice, but one for each of many logs does not.
            int largeBytes = round.Files.Count < MaxFilesWithMediumWrites ? _sizes.MediumBytes : _sizes.LargeBytes;
            if (syncsFile || hasSynced || data.Length > largeBytes || round.Length + data.Length > _sizes.MaxRoundBytes)
            {
                if (round.Files.Add(file) || !hasSynced)
                {
                    round.Add(new JournalEntry(JournalKind.InFile, log.Id, place));
                }

                round.Add(new JournalEntry(JournalKind.Synced, log.Id, log.End with { Position = log.LastEpoch }));
                log.SyncedItselfIn = round.Number;
                round.InFilesBytes += data.Length;
            }
            else
            {
                round.Add(new JournalEntry(JournalKind.Data, log.Id, place), data);
                if (log.UnsyncedIn != (_unsynced, place.Segment))
                {
                    log.UnsyncedIn = (_unsynced, place.Segment);
                    _unsynced.Add(LogSegment.FileName(log.Id, place.Segment));
                }
            }

            round.Written.Add((log, log.End, log.Truncations));
        }

        _wake?.Signal();
    }

    /// <summary>Records a change of a log that has no data.</summary>
    /// <param name="kind">What changes.</param>
    /// <param name="place">The place that the entry has.</param>
    /// <param name="then">Called when it is on disk.</param>
    public void Note(PartitionLog log, JournalKind kind, LogPlace place, Action? then = null)
    {
        lock (_gate)
        {
            _disk.ThrowIfFailed();
            _filling.Add(new JournalEntry(kind, log.Id, place));
            log.SyncedItselfIn = 0;
            if (then is not null)
            {
                _filling.Then.Add(then);
            }
        }

        _wake?.Signal();
    }

    /// <summary>Records that a log has a new file.</summary>
    public void NoteNewFile(string name)
    {
        lock (_gate)
        {
            _doomed.Remove(name);
            _replaced.Remove(name);
            _filling.HasNewFiles = true;
        }
    }

    /// <summary>Closes a file of a log when it need not be synced any more.</summary>
    public void Close(IDiskFile file)
    {
        lock (_gate)
        {
            _filling.Then.Add(file.Dispose);
        }

        _wake?.Signal();
    }

    /// <summary>Deletes segments once the journal does not name them any more; see <see cref="EndFile"/>.</summary>
    public void DeleteLater(string[] segments)
    {
        lock (_gate)
        {
            Array.ForEach(segments, segment => _doomed[segment] = _files.Number);
        }
    }

    /// <summary>Deletes segments once the partition list no longer names them.</summary>
    public void DeleteReplaced(string[] segments)
    {
        lock (_gate)
        {
            _replaced.UnionWith(segments);
            DeleteLater(segments);
        }
    }

    /// <summary>Requests a checkpoint after which a start replays nothing that is queued now, and calls back then.</summary>
    public void AfterCheckpoint(Action action)
    {
        lock (_gate)
        {
            _filling.Then.Add(() =>
            {
                lock (_gate)
                {
                    _afterCheckpoint.Add((_files.Number, action));
                }
            });
        }

        _wake?.Signal();
    }

    /// <summary>A checkpoint has covered the journal's files up to a number.</summary>
    public void NoteCheckpoint(long number)
    {
        List<(long Number, Action Action)> due;
        lock (_gate)
        {
            due = _afterCheckpoint.FindAll(a => a.Number <= number);
            _afterCheckpoint.RemoveRange(0, due.Count);
        }

        due.ForEach(static a => a.Action());
    }

    /// <summary>Makes the next <see cref="EndFile"/> trigger a checkpoint.</summary>
    public void WantCheckpoint() => _wantsCheckpoint = true;

    /// <summary>Switches to another journal file, if there are segments to delete or a checkpoint is wanted.</summary>
    public void EndFile()
    {
        lock (_gate)
        {
            _filling.EndsFile |= _doomed.Count + _afterCheckpoint.Count > 0 || _wantsCheckpoint;
            _wantsCheckpoint = false;
        }

        _wake?.Signal();
    }

    /// <summary>The segments to delete, once the journal's files up to a number are free.</summary>
    /// <param name="number">null if no checkpoint was possible: all segments whose records are deleted.</param>
    public string[] TakeDoomed(long? number)
    {
        lock (_gate)
        {
            string[] doomed =
                [.. _doomed.Where(d => number is null ? !_replaced.Contains(d.Key) : d.Value <= number).Select(static d => d.Key)];
            Array.ForEach(doomed, segment => _doomed.Remove(segment));
            _replaced.ExceptWith(doomed);
            return doomed;
        }
    }

    /// <summary>
    /// The segments with bytes that may be durable only in the journal. Sync them, so that the journal can reuse its files.
    /// </summary>
    public IReadOnlySet<string> TakeUnsynced()
    {
        lock (_gate)
        {
            HashSet<string> unsynced = _unsynced;
            _unsynced = [];
            return unsynced;
        }
    }

    /// <summary>Writes the pending round. For callers without the journal's own thread.</summary>
    /// <returns>Whether anything was written.</returns>
    public bool WriteRound()
    {
        lock (_gate)
        {
            if (_disk.HasFailed || (!IsStalled && _filling.IsEmpty))
            {
                return false;
            }

            if (!IsStalled)
            {
                (_writing, _filling) = (_filling, _writing);
            }
        }

        try
        {
            JournalRound round = _writing;
            IsStalled = !TryWrite(round);
            if (IsStalled)
            {
                return false;
            }

            using var outgoing = Outgoing.Defer();
            foreach ((PartitionLog log, LogPlace end, int truncations) in round.Written)
            {
                log.NoteSynced(end, truncations);
            }

            round.Then.ForEach(static then => then());
            round.Clear();
            return true;
        }
        catch (Exception e)
        {
            // A failed sync is never tried again: the kernel may have dropped what it could not write.
            _disk.Fail(e);
            return false;
        }
    }

    /// <summary>Writes what is pending, and stops.</summary>
    public void Dispose()
    {
        _isEnding = true;
        _wake?.Signal();
        _thread?.Join();
        _wake?.Dispose();
    }

    private void Run()
    {
        Func<bool> hasWork = () => _isEnding || !_filling.IsEmpty;
        while (!_disk.HasFailed && (WriteRound() || !_isEnding))
        {
            if (IsStalled)
            {
                Thread.Sleep(StalledPause);
            }
            else
            {
                _wake!.WaitUnless(hasWork);
            }
        }
    }

    private bool TryWrite(JournalRound round)
    {
        foreach (IDiskFile file in round.Files)
        {
            file.Sync();
        }

        if (round.HasNewFiles)
        {
            _disk.SyncDirectory();
        }

        if (!_files.TryEnsureCapacity(round.Length, round.InFilesBytes, round.EndsFile))
        {
            return false;
        }

        if (round.Length > JournalBlock.HeaderBytes)
        {
            _files.Append(round.Seal(_files.Number));
        }

        return true;
    }
}
