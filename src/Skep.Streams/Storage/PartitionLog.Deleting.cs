using Skep.Linux;

namespace Skep.Streams.Storage;

internal sealed partial class PartitionLog
{
    // The newest segment, if it was deleted since the last append. Its file stays until a checkpoint, and may end with truncated records.
    private LogSegment? _deletedLast;

    /// <summary>
    /// Truncates the log at an offset. A batch that contains the offset is removed completely. The log is busy until that is on disk.
    /// </summary>
    public void Truncate(long offset)
    {
        if (offset <= Start)
        {
            Restart(offset);
        }
        else if (offset < CompactedEnd)
        {
            // After an unclean election. The records to truncate may have replaced earlier ones, which the leader still has.
            Restart(Start);
        }
        else if (offset < End.Offset)
        {
            // Within corrupt bytes, the offsets before the truncation point stay missing and are repaired.
            Located found = Locate(offset, verifies: true);
            LogPlace place = found.IsSound || found.Place.Offset == offset
                ? found.Place
                : found.Place with { Offset = offset, Position = found.Place.Position + found.Length };
            if (place.Offset < Start)
            {
                Restart(Start);
            }
            else
            {
                Flush();
                DoubtTransactions(place.Offset);
                NoteTruncation(JournalKind.Truncate, TruncateTo(place));
            }
        }
    }

    /// <summary>Discards all records, and continues at an offset. The log is busy until that is on disk.</summary>
    public void Restart(long offset) => NoteTruncation(JournalKind.Restart, DropAll(offset));

    /// <summary>Deletes the records before an offset. Disk space is freed when all records of a segment are deleted.</summary>
    public void Delete(long before)
    {
        if (Math.Min(before, End.Offset) <= Start)
        {
            return;
        }

        if (before >= End.Offset)
        {
            // The next record begins a new segment, and a replay reaches it only through this one.
            Flush();
        }

        bool wasUnchecked = IsStartUnchecked;

        // The journal may still name them.
        _journal!.DeleteLater(DropBefore(before));
        long start = Start;
        _journal.Note(this, JournalKind.Start, new LogPlace(start, 0, 0), () =>
        {
            lock (Gate)
            {
                SyncedStart = Math.Min(start, Start);
                OnSynced?.Invoke();
            }
        });
        if (wasUnchecked)
        {
            // A replay over a later partition list would repeat an earlier StartCheck entry, but not this deletion.
            NoteStartCheck();
        }
    }

    public void DeleteAll()
    {
        string[] gone = DropAll(Start);
        _journal!.Note(this, JournalKind.Gone, default, () => DeleteFiles(gone));
    }

    /// <summary>
    /// The offset up to which records are to be deleted by their age or by the log's size; <see cref="Start"/> if none are. Only complete
    /// segments are deleted.
    /// </summary>
    /// <param name="oldest">The time before which records are too old, in milliseconds since 1970; null keeps all.</param>
    /// <param name="maxBytes">The size that is wanted; null for any.</param>
    /// <param name="limit">No record at this offset or after it is deleted.</param>
    public long FindExpired(long? oldest, long? maxBytes, long limit)
    {
        long size = SizeBytes;
        long expired = Start;
        for (int i = 0; i < _segments.Count; i++)
        {
            LogSegment segment = _segments[i];
            long end = EndOf(i);
            size -= segment.Length;
            bool isOver = segment.Length > 0 && (segment.RetentionTimestamp < oldest || size >= maxBytes);
            if (!isOver || end > limit)
            {
                break;
            }

            expired = end;
        }

        return expired;
    }

    private void NoteTruncation(JournalKind kind, string[] gone)
    {
        IsBusy = true;
        _isLazy = false; // so that the journal says where the next unsynced write begins
        Compaction.Truncate(End.Offset);
        Committed = Math.Min(Committed, End.Offset);
        _storedCommitted = Math.Min(_storedCommitted, Committed);
        (LogPlace end, int truncations) = (End, Truncations);
        _journal!.Note(this, kind, end, () =>
        {
            // If truncated segments came back after a crash, a salvage could take them for a part of what follows.
            DeleteFiles(gone);
            if (gone.Length > 0)
            {
                Disk.SyncDirectory();
            }

            lock (Gate)
            {
                if (truncations == Truncations)
                {
                    (IsBusy, Synced) = (false, End);
                    SyncedStart = kind == JournalKind.Restart ? end.Offset : SyncedStart;
                    OnSynced?.Invoke();
                }
            }
        });
    }

    private string[] TruncateTo(LogPlace place)
    {
        string[] gone = DropBehind(place.Segment);

        if (_segments is [.., var truncated] && truncated.BaseOffset == place.Segment && truncated.Length > place.Position)
        {
            _indexes.GetValueOrDefault(truncated)?.Truncate(place.Position);
            (truncated.Length, truncated.IsTrimmed) = (place.Position, false);
        }

        ForgetReplayed(place);
        _places.AsSpan().Clear();
        Epochs.Truncate(place.Offset);
        Producers.Truncate(place.Offset);
        Transactions.Truncate(place.Offset);
        End = place;
        Synced = Synced.Offset > place.Offset ? place : Synced;
        Truncations++;
        return [.. gone, .. DropRepairsOutside(Start, place.Offset)];
    }

    private string[] DropAll(long offset)
    {
        string[] gone = DropBehind(-1);
        _replayed.Clear();
        _places.AsSpan().Clear();
        Epochs.Truncate(long.MinValue); // it stays the same one, which the replica's leader or follower has, too
        (Producers, Start) = (new ProducerTable(), offset);
        Transactions = new TransactionIndex();
        End = Synced = new LogPlace(offset, offset, 0);
        Committed = offset;
        Truncations++;
        return [.. gone, .. DropRepairsOutside(0, 0)];
    }

    private string[] DropBehind(long segment)
    {
        var gone = new List<string>();
        while (_segments is [.., var last] && last.BaseOffset > segment)
        {
            gone.Add(last.FileName(Id));
            Forget(last);
        }

        return [.. gone];
    }

    private string[] DropBefore(long offset)
    {
        IsStartUnchecked &= offset <= Start;
        Start = Math.Min(offset, End.Offset);
        Committed = Math.Max(Committed, Start);
        Transactions.Aborted.DeleteBefore(Start);
        List<string> gone = [.. DropRepairsOutside(Start, End.Offset)];
        while (_segments.Count > 1 && _segments[1].BaseOffset <= Start)
        {
            gone.Add(_segments[0].FileName(Id));
            Forget(_segments[0]);
        }

        if (_segments is [{ Length: > 0 } only] && Start == End.Offset && _journal is not null)
        {
            // The newest segment is deleted too, and the next record starts a new one. During recovery the journal may still continue it.
            gone.Add(only.FileName(Id));
            Forget(only);
            _deletedLast = only;
            End = new LogPlace(Start, Start, 0);
            _isLazy = false;
        }

        return [.. gone];
    }

    // After a crash, a salvage would take its truncated records for those that follow them in the next segment.
    private void TrimDeletedLast()
    {
        if (_deletedLast is { IsTrimmed: false } deleted && Disk.OpenIfExists(deleted.FileName(Id)) is { } file)
        {
            using (file)
            {
                TrimOnce(deleted, file);
            }
        }

        _deletedLast = null;
    }

    private void Forget(LogSegment segment)
    {
        if (_files.Remove(segment, out IDiskFile? file))
        {
            Close(file);
        }

        _indexes.Remove(segment);
        (segment.PatchEnd is null ? _segments : _patches).Remove(segment);
    }

    private void DeleteFiles(string[] segments) => Array.ForEach(segments, s => LogSegment.DeleteFiles(Disk, s));
}
