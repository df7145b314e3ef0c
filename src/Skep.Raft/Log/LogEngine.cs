using System.Buffers;
using Skep.Linux;

namespace Skep.Raft.Log;

/// <summary>
/// The log of all groups of a process, in one directory. It appends records with one sync per call, and reads entries. One thread writes;
/// any thread reads. It has no threads or clock of its own, so that a simulation can run it on a simulated disk.
/// </summary>
internal sealed partial class LogEngine : IDisposable
{
    private readonly IDisk _disk;
    private readonly LogEngineOptions _options;
    private readonly Lock _gate = new();
    private readonly List<Segment> _segments = [];
    private readonly SortedDictionary<ulong, GroupLog> _groups = [];
    private readonly ArrayBufferWriter<byte> _buffer = new(64 * 1024);
    private readonly List<FrameHeader> _frames = [];
    private SegmentWriter? _writer;
    private bool _abandonSegment;
    private long _syncingSince;
    private long _writtenBytes;

    private LogEngine(IDisk disk, LogEngineOptions options)
    {
        _disk = disk;
        _options = options;
    }

    /// <summary>The error of the write or sync that failed; the log refuses every write after it.</summary>
    public LogFailedException? Failure { get; private set; }

    public long Syncs { get; private set; }

    /// <summary>How long the write and the sync of the last append took, or those in progress if that is longer.</summary>
    public TimeSpan LastSyncTime
    {
        get => Volatile.Read(ref _syncingSince) is not 0 and var since && _options.Time.GetElapsedTime(since) > field
            ? _options.Time.GetElapsedTime(since)
            : field;
        private set;
    }

    public string Directory => _disk.Directory;

    /// <summary>The used part of the current segment, 0 to 1.</summary>
    public double SegmentUse => _writer is { } writer ? (double)writer.EndBytes / writer.SizeBytes : 0;

    public int SegmentCount
    {
        get
        {
            lock (_gate)
            {
                return _segments.Count;
            }
        }
    }

    /// <summary>The bytes found at opening, and those written since.</summary>
    public long WrittenBytes => Volatile.Read(ref _writtenBytes);

    /// <summary>The bytes that all groups have written since an entry; 0 if there is no such entry.</summary>
    public long BytesFrom(ulong group, ulong index)
    {
        lock (_gate)
        {
            GroupLog log = Group(group);
            if (index < log.FirstIndex || index > log.LastIndex)
            {
                return 0;
            }

            Place place = log.PlaceOf(index);
            return _segments.Where(s => s.Sequence >= place.Segment.Sequence).Sum(static s => s.EndBytes) - place.OffsetBytes;
        }
    }

    /// <summary>
    /// Returns the reason why these records cannot be appended, or null. <paramref name="lastIndexes"/> holds the last index of each group
    /// within the same batch.
    /// </summary>
    public string? Check(IReadOnlyList<LogRecord> records, Dictionary<ulong, ulong> lastIndexes)
    {
        var after = new Dictionary<ulong, ulong>(lastIndexes);
        ulong? group = null;
        ulong last = 0;
        for (int i = 0; i < records.Count; i++)
        {
            LogRecord record = records[i];
            if (record.Payload.Length > LogFormat.MaxPayloadSizeBytes)
            {
                return $"a record has {record.Payload.Length} bytes, the limit is {LogFormat.MaxPayloadSizeBytes}: split it";
            }

            if (!record.IsEntry)
            {
                continue;
            }

            if (record.Group != group)
            {
                group = record.Group;
                last = after.TryGetValue(record.Group, out ulong known) ? known : Read(record.Group, static g => g.LastIndex);
            }

            if (record.Index != last + 1)
            {
                return $"entry {record.Index} of group {record.Group} cannot follow entry {last}";
            }

            last = record.Index;
            if (i == records.Count - 1 || records[i + 1].Group != record.Group || !records[i + 1].IsEntry)
            {
                after[record.Group] = last;
            }
        }

        foreach ((ulong id, ulong index) in after)
        {
            lastIndexes[id] = index;
        }

        return null;
    }

    /// <summary>The place of the next record.</summary>
    public (ulong Segment, long OffsetBytes) End => _writer is { } writer ? (writer.Segment.Sequence, writer.EndBytes) : default;

    /// <summary>Carries out one request: a truncation, the marker of a snapshot, or records to append.</summary>
    /// <exception cref="LogFullException">There is no space; nothing was written.</exception>
    /// <exception cref="LogFailedException">The log has failed, in this call or earlier.</exception>
    public void Store(IReadOnlyList<LogRecord> records)
    {
        switch (records)
        {
            case [{ Type: RecordType.Truncate } truncation]:
                Truncate(truncation.Group, truncation.Index);
                break;
            case [{ Type: RecordType.SnapshotMarker } marker]:
                NoteSnapshot(marker.Group, marker.Index, marker.Term);
                break;
            default:
                Append(records);
                break;
        }
    }

    /// <summary>Writes and syncs records.</summary>
    /// <exception cref="LogFullException">There is no space; nothing was written.</exception>
    /// <exception cref="LogFailedException">The log has failed, in this call or earlier.</exception>
    public void Append(IReadOnlyList<LogRecord> records)
    {
        ThrowIfFailed();
        long size = LogFormat.MaxPaddedFrameSizes(records);
        if (_abandonSegment || _writer!.EndBytes + size > _writer.SizeBytes)
        {
            OpenSegment([], size);
        }

        Guard(() => Write(records));
    }

    /// <summary>Truncates a group's entries from an index on, durably, and begins a new segment.</summary>
    public void Truncate(ulong group, ulong fromIndex)
    {
        ThrowIfFailed();
        OpenSegment([LogRecord.Truncate(group, fromIndex)], 0);
    }

    /// <summary>
    /// Records that a snapshot is durable. Then deletes the group's older snapshots, and the segments in which each group's entries are far
    /// enough below its snapshot.
    /// </summary>
    public void NoteSnapshot(ulong group, ulong index, ulong term)
    {
        Append([LogRecord.SnapshotMarker(group, index, term)]);
        Guard(() => Compact());
    }

    /// <summary>Closes the log: marks its end, and frees the unused part of the segment.</summary>
    public void Dispose()
    {
        if (Failure is null && _writer is { } writer)
        {
            try
            {
                Append([new LogRecord(RecordType.Close, 0, 0, 0, default)]);
                writer.Segment.File.Truncate(writer.Segment.EndBytes);
            }
            catch (Exception e) when (e is RaftLogException or IOException)
            {
                // The mark makes the next start faster; the log can be opened without it.
            }
        }

        lock (_gate)
        {
            _writer?.Dispose();
            _segments.ForEach(s => s.Dispose());
            _segments.Clear();
        }
    }

    private void EndAt(Segment segment, long endBytes)
    {
        Volatile.Write(ref _writtenBytes, _writtenBytes + endBytes - segment.EndBytes);
        segment.EndBytes = endBytes;
    }

    private GroupLog Group(ulong id)
    {
        if (!_groups.TryGetValue(id, out GroupLog? group))
        {
            _groups.Add(id, group = new GroupLog(id));
        }

        return group;
    }

    private void ThrowIfFailed()
    {
        if (Failure is not null)
        {
            throw new LogFailedException(Directory, Failure.InnerException!);
        }
    }

    /// <summary>A full disk leaves the log usable. After any other error it refuses every write.</summary>
    private void Guard(Action action)
    {
        try
        {
            action();
        }
        catch (LogFullException)
        {
            throw;
        }
        catch (Exception e)
        {
            Failure = new LogFailedException(Directory, e);
            throw Failure;
        }
    }
}
