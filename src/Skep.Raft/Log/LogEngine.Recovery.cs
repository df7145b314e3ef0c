using Skep.Linux;

namespace Skep.Raft.Log;

internal sealed partial class LogEngine
{
    private readonly List<LogRecord> _tail = [];

    /// <summary>Whether an incomplete record followed the last valid one, as a crash leaves it.</summary>
    public bool TornTailWasTruncated { get; private set; }

    /// <summary>The number of records found at opening.</summary>
    public long RecoveredRecords { get; private set; }

    /// <summary>
    /// Opens the directory's log, or creates one. An incomplete record at the end is truncated; any other corruption is refused. The last
    /// batch is written again into the new segment: after a failed sync it may be in the kernel's cache and not on the disk.
    /// </summary>
    /// <exception cref="LogCorruptException">A durable record is missing or corrupt.</exception>
    /// <exception cref="WrongDataKeyException">The files are encrypted with another key.</exception>
    /// <exception cref="LogVersionException">This build does not know the format.</exception>
    /// <exception cref="LogFullException">There is no space for a new segment.</exception>
    public static LogEngine Open(IDisk disk, LogEngineOptions options)
    {
        var engine = new LogEngine(disk, options);
        try
        {
            engine.Recover();
            return engine;
        }
        catch
        {
            engine.Abandon();
            throw;
        }
    }

    private void Recover()
    {
        var sequences = new List<ulong>();
        var snapshots = new Dictionary<ulong, ulong>();
        foreach (string name in _disk.List())
        {
            if (name.EndsWith(FileNames.Temporary, StringComparison.Ordinal))
            {
                _disk.Delete(name);
            }
            else if (FileNames.TryParseSegment(name, out ulong sequence))
            {
                sequences.Add(sequence);
            }
            else if (FileNames.TryParseSnapshot(name, out ulong group, out ulong index))
            {
                snapshots[group] = Math.Max(index, snapshots.GetValueOrDefault(group));
            }
        }

        sequences.Sort();
        long previousEnd = ReadSegments(sequences);
        var records = _groups.Values.SelectMany(g => g.Restate()).ToList();
        records.AddRange(_tail);
        records.AddRange(NoteSnapshotFiles(snapshots));
        CheckComplete(records);
        OpenSegment(sequences.Count > 0 ? sequences[^1] : 0, previousEnd, records, 0);
        if (sequences.Count > 0)
        {
            _segments[^2].File.Truncate(previousEnd);
        }

        _tail.Clear();
        Compact();
    }

    /// <summary>Reads all segments. The records of the last batch are returned in the tail, to be written again.</summary>
    /// <returns>The offset at which the last segment is truncated.</returns>
    private long ReadSegments(List<ulong> sequences)
    {
        var headers = new List<FileHeader>();
        foreach (ulong sequence in sequences)
        {
            string path = Path.Combine(Directory, FileNames.Segment(sequence));
            if (sequence != sequences[0] + (ulong)headers.Count)
            {
                throw new LogCorruptException(Path.Combine(Directory, FileNames.Segment(sequence - 1)), 0, "this segment is missing");
            }

            IDiskFile file = _disk.Open(FileNames.Segment(sequence));
            try
            {
                byte[] head = new byte[LogFormat.HeaderSizeBytes];
                var header = FileHeader.Read(head.AsSpan(0, ReadHead(file, path, head)), FileKind.Segment, sequence, path);
                byte[] key = _options.Keys.Find(header.KeyId) ?? throw new WrongDataKeyException(path);
                headers.Add(header);
                _segments.Add(new Segment(file, path, header, key));
            }
            catch
            {
                file.Dispose();
                throw;
            }
        }

        long end = 0;
        for (int i = 0; i < _segments.Count; i++)
        {
            end = ReadSegment(_segments[i], i + 1 < headers.Count ? headers[i + 1].PreviousEndBytes : null);
        }

        return end;
    }

    private long ReadSegment(Segment segment, long? knownEnd)
    {
        SegmentScan scan = Readable(segment.Path, () => SegmentScan.Read(segment.File, segment.Header, knownEnd));
        if (scan.Corruption is { } corruption)
        {
            throw new LogCorruptException(segment.Path, corruption.OffsetBytes, corruption.Reason);
        }

        foreach (FrameHeader frame in scan.Frames)
        {
            bool isTail = frame.OffsetBytes >= scan.DurableEndBytes;
            LogRecord[]? records = isTail || frame.Type == RecordType.HardState ? Decode(segment, frame) : null;
            for (int i = 0; i < frame.RecordCount; i++)
            {
                RecoveredRecords++;
                LogRecord record = records is null ? frame.Head(i) : records[i];
                if (!isTail)
                {
                    if (Group(record.Group).Take(record, segment, frame) is { } wrong)
                    {
                        throw new LogCorruptException(segment.Path, frame.OffsetBytes, wrong);
                    }
                }
                else if (record.Type != RecordType.Close)
                {
                    _tail.Add(record);
                }
            }
        }

        TornTailWasTruncated |= scan.IsTorn;
        EndAt(segment, scan.DurableEndBytes);
        return scan.DurableEndBytes;
    }

    private static LogRecord[] Decode(Segment segment, in FrameHeader frame)
    {
        byte[] bytes = new byte[frame.LengthBytes];
        segment.Read(frame.OffsetBytes, bytes);
        var records = new LogRecord[frame.RecordCount];
        segment.Decode(bytes, frame.OffsetBytes, frame.Index, records);
        return records;
    }

    private static int ReadHead(IDiskFile file, string path, byte[] head) => Readable(path, () => file.Read(0, head));

    private static T Readable<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (IOException e)
        {
            throw new LogCorruptException(path, 0, $"it cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Checks that each snapshot that the log names exists. A snapshot is written before its marker.</summary>
    private IEnumerable<LogRecord> NoteSnapshotFiles(Dictionary<ulong, ulong> snapshots)
    {
        foreach ((ulong group, ulong index) in snapshots)
        {
            using var reader = SnapshotReader.Open(_disk, _options.Keys, group, index);
            yield return LogRecord.SnapshotMarker(group, index, reader.Term);
        }
    }

    /// <summary>Checks the records of the new segment before anything is written.</summary>
    private void CheckComplete(List<LogRecord> records)
    {
        foreach (ulong group in records.Select(r => r.Group).Concat(_groups.Keys).Distinct())
        {
            ulong named =
                records.Where(r => r.Group == group && r.Type == RecordType.SnapshotMarker).Select(r => r.Index).DefaultIfEmpty().Max();
            string path = Path.Combine(Directory, FileNames.Snapshot(group, named));
            if (named > 0 && !_disk.List().Contains(FileNames.Snapshot(group, named)))
            {
                throw new LogCorruptException(path, 0, "the log refers to this snapshot, but it is missing");
            }

            GroupLog log = Group(group);
            ulong first = log.LastIndex > log.SnapshotIndex
                ? log.FirstIndex
                : records.Where(r => r.Group == group && r.IsEntry).Select(r => r.Index).DefaultIfEmpty(named + 1).First();
            if (first > named + 1)
            {
                throw new LogCorruptException(
                    _segments[0].Path,
                    LogFormat.HeaderSizeBytes,
                    $"entries {named + 1} to {first - 1} of group {group} are missing: a segment or a snapshot was removed");
            }
        }
    }

    /// <summary>Closes the files without writing.</summary>
    private void Abandon()
    {
        _writer?.Dispose();
        _segments.ForEach(s => s.Dispose());
        _segments.Clear();
    }
}
