using System.Collections.Concurrent;
using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>A broker's data directory: the logs of its partitions, the journal that makes them durable, and its identity.</summary>
internal sealed class DataDirectory : IDisposable
{
    private const string IdentityFile = "folder";

    private readonly LogContext _context;
    private readonly ConcurrentDictionary<PartitionId, PartitionLog> _logs;
    private readonly JournalFiles _files;
    private readonly AbortedFiles _aborted;
    private readonly Lock _checkpointing = new();

    // The last journal file that is full, and the last one that a checkpoint has covered.
    private long _full;
    private long _checkpointed;

    private DataDirectory(LogContext context, StorageOptions options)
    {
        _context = context;
        ReadIdentity(out bool isIdentityCorrupt);
        GivenAway = new GivenAway(Disk, Space, out bool isGivenAwayCorrupt);
        Moves = new KnownMoves(Disk, Space);
        var recovery = new DataRecovery(context, hasServed: Epoch > 0);
        (DataCorruption corruption, string finding) = isIdentityCorrupt || isGivenAwayCorrupt
            ? (DataCorruption.Certain, $"the file {(isIdentityCorrupt ? IdentityFile : "given-away")} was corrupt")
            : (recovery.Corruption, recovery.Finding);
        if (corruption > Corruption || Id == default)
        {
            // The corruption is stored before the files that show it are replaced.
            (Id, Corruption, Finding) = (Id == default ? Guid.NewGuid() : Id, corruption, finding);
            WriteIdentity(Epoch, Corruption);
        }

        _logs = new ConcurrentDictionary<PartitionId, PartitionLog>(recovery.Logs);
        recovery.DeleteStrayFiles(keepsDeletedRecords: true);
        Disk.SyncDirectory();
        _aborted = new AbortedFiles(context, options.AbortedPerFile);
        EndRecovery(recovery);
        JournalSizes sizes = options.Sizes ?? JournalSizes.For(Space.Capacity);
        _files = new JournalFiles(Disk, Space, recovery.NextJournal, sizes);
        WritePartitions(recovery.NextJournal, hasJournal: true);
        Space.Refresh();
        _files.OnFull = full =>
        {
            Volatile.Write(ref _full, full);
            if (options.HasThreads)
            {
                ThreadPool.QueueUserWorkItem(_ => CheckpointIfDue());
            }
        };
        Journal = new Journal(Disk, _files, sizes, options.HasThreads);
        foreach (PartitionLog log in _logs.Values)
        {
            log.Begin(Journal);
        }
    }

    /// <summary>Distinguishes this directory from an empty or replaced one.</summary>
    public Guid Id { get; private set; }

    /// <summary>The last epoch in which a broker has served with this directory; 0 for none.</summary>
    public long Epoch { get; private set; }

    /// <summary>Whether logs have lost records since the managers last registered the broker.</summary>
    public DataCorruption Corruption { get; private set; }

    /// <summary>The evidence of the corruption.</summary>
    public string Finding { get; private set; } = "";

    public Journal Journal { get; }

    public DiskSpace Space => _context.Space;

    /// <summary>The partitions that were reassigned to other brokers.</summary>
    public GivenAway GivenAway { get; }

    public KnownMoves Moves { get; }

    /// <summary>The partitions of which there is a log.</summary>
    public ICollection<PartitionLog> Logs => _logs.Values;

    private WatchedDisk Disk => _context.Disk;

    /// <summary>Opens the directory, and creates what is missing.</summary>
    /// <param name="onFailure">Called once when the disk fails. It must not block.</param>
    /// <exception cref="InvalidDataException">The directory was written in a later format.</exception>
    public static DataDirectory Open(IDisk disk, Action<Exception> onFailure, StorageOptions options)
    {
        DiskSpace? space = null;
        var watched = new WatchedDisk(disk, () => space?.NoteFull(), onFailure);
        space = new DiskSpace(watched, () => watched.Call(options.Measure));
        return new DataDirectory(new LogContext(watched, space, options.Time), options);
    }

    /// <summary>The log of a partition; a new one if there is none.</summary>
    public PartitionLog Get(PartitionId id) => _logs.GetOrAdd(id, static (id, me) =>
    {
        var log = new PartitionLog(me._context, id);
        log.Begin(me.Journal);
        return log;
    }, this);

    /// <summary>Deletes the log of a partition.</summary>
    public void Delete(PartitionId id)
    {
        if (_logs.TryRemove(id, out PartitionLog? log))
        {
            lock (log.Gate)
            {
                log.DeleteAll();
            }
        }
    }

    /// <summary>Whether there are records of a partition.</summary>
    public bool HasRecords(PartitionId partition) => _logs.TryGetValue(partition, out PartitionLog? log) && log.End.Offset > 0;

    /// <summary>
    /// Deletes the records of reassigned partitions. The logs stay, without files, because a partition may return before its old files are
    /// deleted.
    /// </summary>
    /// <returns>Whether that could be recorded. If not, the disk is full, and nothing is deleted.</returns>
    public bool DeleteReassigned(IReadOnlyCollection<PartitionId> partitions)
    {
        if (!GivenAway.Add(partitions))
        {
            return false;
        }

        foreach (PartitionId partition in partitions)
        {
            if (_logs.TryGetValue(partition, out PartitionLog? log))
            {
                lock (log.Gate)
                {
                    log.Restart(0);
                }
            }
        }

        return true;
    }

    /// <summary>Stores the epoch in which the broker serves with this directory. The managers know of any corruption by then.</summary>
    public void SaveEpoch(long epoch)
    {
        WriteIdentity(epoch, DataCorruption.None);
        (Epoch, Corruption) = (epoch, DataCorruption.None);
    }

    /// <summary>Makes the journal's full files reusable, and deletes segments. On a full disk, call it again later.</summary>
    public void CheckpointIfDue()
    {
        lock (_checkpointing)
        {
            long full = Volatile.Read(ref _full);
            try
            {
                if (full > _checkpointed)
                {
                    CheckpointWithAnySpace(full);
                }
            }
            catch (IOException)
            {
                // The disk has noted whether it is full or has failed.
            }
            catch (Exception e)
            {
                Disk.Fail(e);
            }
        }
    }

    /// <summary>Ends the journal, so that the next start has nothing to replay.</summary>
    public void Dispose()
    {
        Journal.Dispose();
        lock (_checkpointing)
        {
            try
            {
                foreach (PartitionLog log in _logs.Values)
                {
                    lock (log.Gate)
                    {
                        log.Flush();
                        log.CloseFiles();
                    }
                }

                while (Journal.WriteRound())
                {
                }

                if (!Journal.IsStalled)
                {
                    Checkpoint(_files.Number, hasJournal: false);
                }
            }
            catch (IOException)
            {
                // The next start reads the journal.
            }

            _checkpointed = long.MaxValue;
            _files.Dispose();
        }
    }

    // Until the list is written, a crash replays the same journal, which needs the segments whose records it deletes later.
    private void EndRecovery(DataRecovery recovery)
    {
        try
        {
            WritePartitions(recovery.NextJournal, hasJournal: false);
        }
        catch (DiskException e) when (e.IsFull)
        {
            recovery.DeleteStrayFiles(keepsDeletedRecords: false);
            WritePartitions(recovery.NextJournal, hasJournal: false);
        }

        recovery.DeleteStrayFiles(keepsDeletedRecords: false);
    }

    private void CheckpointWithAnySpace(long full)
    {
        try
        {
            Checkpoint(full, hasJournal: true);
        }
        catch (DiskException e) when (e.IsFull)
        {
            // Something else has used the reserve. After a crash at this point, a start finds files missing, and salvages the logs.
            DeleteSegments(null);
        }
    }

    // Syncs what the journal has up to a file into the logs' own files, and stores where they end.
    private void Checkpoint(long full, bool hasJournal)
    {
        foreach (string name in Journal.TakeUnsynced())
        {
            IDiskFile? file;
            try
            {
                file = Disk.OpenIfExists(name);
            }
            catch (IOException e)
            {
                // The journal is the only durable copy of what this file has, and nothing else remembers that.
                Disk.Fail(e);
                throw;
            }

            using (file)
            {
                file?.Sync();
            }
        }

        WritePartitions(full + 1, hasJournal);
        _checkpointed = full;
        _files.Free(full);
        DeleteSegments(full);
        Journal.NoteCheckpoint(full);
    }

    private void DeleteSegments(long? full) => Array.ForEach(Journal.TakeDoomed(full), segment => LogSegment.DeleteFiles(Disk, segment));

    private void WritePartitions(long journal, bool hasJournal)
    {
        PartitionLog[] logs = [.. _logs.Values];
        Array.ForEach(logs, _aborted.Store);
        Disk.WriteMetadata(
            DataRecovery.PartitionsFile, DataRecovery.WriteList(logs, journal, hasJournal, out List<string> abortedFiles), Space,
            needsThirdLevel: logs.Any(static l => l.Compaction.IsUsed || l.Transactions.IsUsed));
        _aborted.DeleteAllBut(abortedFiles);
    }

    private void ReadIdentity(out bool isCorrupt)
    {
        if (Disk.ReadMetadata(IdentityFile, out isCorrupt) is { } content)
        {
            var reader = new KafkaReader(content);
            (Id, Epoch) = (reader.Uuid(), reader.Int64());
            if (reader.Left > 0)
            {
                (Corruption, Finding) = ((DataCorruption)reader.Byte(), reader.Text(isFlexible: false));
            }
        }
    }

    private void WriteIdentity(long epoch, DataCorruption corruption)
    {
        var writer = new KafkaWriter();
        writer.Uuid(Id);
        writer.Int64(epoch);
        writer.Byte((sbyte)corruption);
        writer.Text(corruption == DataCorruption.None ? "" : Finding, isFlexible: false);
        Disk.WriteMetadata(IdentityFile, writer, Space);
    }
}
