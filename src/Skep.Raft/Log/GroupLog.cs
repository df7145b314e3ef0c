namespace Skep.Raft.Log;

/// <summary>
/// What the log holds of one group: its durable state, and the place of each entry on disk. It is built from the records in the order in
/// which they are on disk, both at recovery and in operation.
/// </summary>
internal sealed class GroupLog(ulong id)
{
    private readonly PlaceQueue _entries = new();
    private readonly List<ulong> _configurations = [];
    private ulong _firstIndex = 1;

    public ulong Id => id;

    public HardState HardState { get; private set; }

    /// <summary>Index and term of the last durable snapshot; 0 if there is none.</summary>
    public ulong SnapshotIndex { get; private set; }

    public ulong SnapshotTerm { get; private set; }

    /// <summary>Index of the first entry that the log holds; of the next entry if it holds none.</summary>
    public ulong FirstIndex => _entries.Count > 0 ? _firstIndex : SnapshotIndex + 1;

    public ulong LastIndex => _entries.Count > 0 ? _firstIndex + (ulong)_entries.Count - 1 : SnapshotIndex;

    public ulong LastTerm => _entries.Count > 0 ? _entries[_entries.Count - 1].Term : SnapshotTerm;

    /// <summary>The last configuration entry that the log holds; null if there is none after the snapshot.</summary>
    public ulong? ConfigurationIndex => _configurations.Count > 0 ? _configurations[^1] : null;

    /// <summary>The term of an entry, or of the snapshot's last entry; null if the log holds neither.</summary>
    public ulong? TermAt(ulong index)
    {
        if (_entries.Count > 0 && index >= _firstIndex && index <= LastIndex)
        {
            return _entries[(int)(index - _firstIndex)].Term;
        }

        return index == SnapshotIndex ? SnapshotTerm : null;
    }

    public Place PlaceOf(ulong index) => _entries[(int)(index - _firstIndex)];

    /// <summary>Index and term of the entries, and which of them change members, without reading them from disk.</summary>
    public LogRecord[] Heads(ulong from, ulong to)
    {
        from = Math.Max(from, FirstIndex);
        to = Math.Min(to, LastIndex);
        var heads = new LogRecord[to < from || _entries.Count == 0 ? 0 : to + 1 - from];
        for (int i = 0; i < heads.Length; i++)
        {
            heads[i] = LogRecord.Command(id, from + (ulong)i, PlaceOf(from + (ulong)i).Term, default);
        }

        foreach (ulong at in _configurations)
        {
            if (at >= from && at <= to)
            {
                heads[at - from] = heads[at - from] with { Type = RecordType.Configuration };
            }
        }

        return heads;
    }

    /// <summary>Adds a durable record.</summary>
    /// <returns>null, or the reason why the record cannot follow the ones before it.</returns>
    public string? Take(in LogRecord record, Segment segment, in FrameHeader frame)
    {
        switch (record.Type)
        {
            case RecordType.Command or RecordType.Configuration or RecordType.NoOp:
                return TakeEntry(record, segment, frame);
            case RecordType.HardState:
                if (!HardState.TryRead(record, out HardState state))
                {
                    return "a hard state record has the wrong size";
                }

                HardState = state;
                return null;
            case RecordType.SnapshotMarker:
                TakeMarker(record);
                return null;
            case RecordType.Truncate:
                DropFrom(record.Index);
                return null;
            case RecordType.Close:
                return null;
            default:
                return $"a record of type {(byte)record.Type} does not belong in the log";
        }
    }

    /// <summary>The records that a new segment begins with, so that older segments can be deleted.</summary>
    public IEnumerable<LogRecord> Restate()
    {
        if (HardState != default)
        {
            yield return HardState.ToRecord(id);
        }

        if (SnapshotIndex > 0)
        {
            yield return LogRecord.SnapshotMarker(id, SnapshotIndex, SnapshotTerm);
        }
    }

    /// <summary>Forgets the entries in all segments up to this one.</summary>
    public void DropSegments(ulong upToSequence)
    {
        _firstIndex += (ulong)_entries.RemoveSegments(upToSequence);
        _configurations.RemoveAll(i => i < _firstIndex);
    }

    private string? TakeEntry(in LogRecord record, Segment segment, in FrameHeader frame)
    {
        if (_entries.Count == 0)
        {
            // After compaction the first entry may come before the marker of the snapshot that it follows.
            // Whether entries are missing between the two is checked after the last record.
            if (record.Index <= SnapshotIndex)
            {
                return $"entry {record.Index} of group {id} follows snapshot {SnapshotIndex}";
            }

            _firstIndex = record.Index;
        }
        else if (record.Index != LastIndex + 1)
        {
            return $"entry {record.Index} of group {id} follows entry {LastIndex}";
        }

        _entries.Add(new Place(record.Term, segment, frame.OffsetBytes, frame.LengthBytes));
        segment.Holds(id, record.Index);
        if (record.Type == RecordType.Configuration)
        {
            _configurations.Add(record.Index);
        }

        return null;
    }

    private void TakeMarker(in LogRecord record)
    {
        if (record.Index < SnapshotIndex)
        {
            return;
        }

        // A snapshot from the leader replaces a log that ends before it or differs from it. A crash may have come between the writing of
        // the snapshot and the truncation of the log.
        if (record.Index > LastIndex || (TermAt(record.Index) is { } held && held != record.Term))
        {
            DropFrom(0);
        }

        SnapshotIndex = record.Index;
        SnapshotTerm = record.Term;
    }

    private void DropFrom(ulong index)
    {
        int keep = index <= _firstIndex ? 0 : (int)Math.Min(index - _firstIndex, (ulong)_entries.Count);
        _entries.Keep(keep);
        _configurations.RemoveAll(i => i >= index);
    }
}
