using Skep.Linux;

namespace Skep.Streams.Storage;

internal sealed partial class PartitionLog
{
    private const int Places = 8;

    // Cached positions: where readers stopped, followed by the last append. Reads continue there.
    private readonly LogPlace[] _places = new LogPlace[2 * Places];
    private int _nextPlace;
    private int _nextAppended;

    /// <summary>Finds the batch that holds an offset.</summary>
    /// <param name="offset">The offset, at or after <see cref="Start"/>.</param>
    /// <param name="verifies">Whether to verify the batch, as after a read that failed. A corrupt one then counts as missing.</param>
    /// <returns>null at the log's end, and where <see cref="MissingAt"/> has a range.</returns>
    public LogView? Find(long offset, bool verifies = false)
    {
        if (offset >= End.Offset || MissingAt(offset) is not null)
        {
            return null;
        }

        if (FindInPatch(offset, verifies) is { } repaired)
        {
            return repaired with { From = offset };
        }

        if (verifies)
        {
            _places.AsSpan().Clear();
        }
        else if (SegmentAt(offset) is >= 0 and var at && RememberedPlace(_segments[at], offset) is { } known)
        {
            return View(_segments[at], known, EndOf(at));
        }

        Located found = Locate(offset, verifies);
        if (!found.IsSound)
        {
            NoteMissing(offset, found);
            return null;
        }

        int index = SegmentAt(offset);
        return View(_segments[index], found.Place, EndOf(index)) with { From = offset };
    }

    /// <summary>Reads verified batches for a scan of the log, and a placeholder for lost ones. It takes the lock itself.</summary>
    /// <param name="buffer">Replaced by a larger one if a batch needs that.</param>
    /// <returns>Nothing if the records are deleted, or await their repair.</returns>
    public ReadOnlyMemory<byte> ReadBatches(long offset, long limit, ref byte[] buffer, out long next)
    {
        for (int attempt = 0; attempt < 4; attempt++)
        {
            LogView? view;
            lock (Gate)
            {
                if (MissingAt(offset) is { State: MissingState.Lost } lost)
                {
                    next = WritePlaceholder(buffer, offset, Math.Min(lost.To, limit));
                    return buffer.AsMemory(0, Placeholder.Bytes);
                }

                view = offset < Start ? null : Find(offset, verifies: attempt > 0);
            }

            if (view is not { } found)
            {
                break;
            }

            try
            {
                int length = found.Read(buffer, limit, verifies: true, out next);
                if (length > 0)
                {
                    return buffer.AsMemory(0, length);
                }

                buffer = length < 0 ? new byte[-length] : buffer;
            }
            catch (ObjectDisposedException)
            {
                // The file was closed meanwhile, and the next attempt opens it again.
            }
        }

        next = offset;
        return default;
    }

    /// <summary>Writes a placeholder, which ends with its leader epoch at the latest.</summary>
    /// <returns>The offset after it.</returns>
    public long WritePlaceholder(Span<byte> buffer, long from, long to)
    {
        (int epoch, long epochEnd) = Epochs.At(from, End.Offset);
        to = Math.Min(Math.Min(to, epochEnd), from + int.MaxValue);
        Placeholder.Write(buffer, from, to, epoch);
        return to;
    }

    /// <summary>Records where a reader will continue, after it has read some bytes of a view.</summary>
    public void Remember(in LogView view, int length, long next)
    {
        // At the end of a segment, the next batch is in another file. And compaction may have replaced the file.
        if (length > 0 && length < view.Length && view.Place.Segment >= 0 && _files.ContainsValue(view.File))
        {
            _places[_nextPlace++ % Places] = new LogPlace(next, view.Place.Segment, view.Place.Position + length);
        }
    }

    // The index of the segment that holds an offset; -1 if none does.
    private int SegmentAt(long offset)
    {
        int i = _segments.Count - 1;
        while (i >= 0 && _segments[i].BaseOffset > offset)
        {
            i--;
        }

        return i;
    }

    // The offset after the records of the segment with an index.
    private long EndOf(int index) => index + 1 < _segments.Count ? _segments[index + 1].BaseOffset : End.Offset;

    private LogPlace? RememberedPlace(LogSegment segment, long offset)
    {
        foreach (LogPlace known in _places)
        {
            if (known.Offset == offset && known.Segment == segment.BaseOffset && known.Position > 0 && known.Position < segment.Length)
            {
                return known;
            }
        }

        return offset == segment.BaseOffset ? new LogPlace(offset, offset, 0) : null;
    }

    private LogView View(LogSegment segment, LogPlace place, long endOffset)
    {
        (int epoch, long epochEnd) = Epochs.At(place.Offset, End.Offset);
        return new LogView(FileOf(segment), place, segment.Length - place.Position, epoch, Math.Min(epochEnd, endOffset));
    }

    // Finds the valid batch with an offset in the segments, or the bytes and offsets between the valid batches around it.
    private Located Locate(long offset, bool verifies)
    {
        int at = SegmentAt(offset);
        if (at < 0)
        {
            return new Located(new LogPlace(Start, Start, 0), 0, EndOf(-1), IsSound: false);
        }

        LogSegment segment = _segments[at];
        SegmentIndex index = IndexOf(segment);
        return Locate(Scan(segment, index, index.Before(offset - segment.BaseOffset), verifies), segment, offset);
    }

    private static Located Locate(BatchScanner scanner, LogSegment segment, long offset)
    {
        using (scanner)
        {
            while (true)
            {
                var before = new LogPlace(scanner.NextOffset, segment.BaseOffset, scanner.Position);
                if (!scanner.Next(out StoredBatch batch))
                {
                    return new Located(before, segment.Length - before.Position, scanner.EndOffset!.Value, IsSound: false);
                }

                if (batch.BaseOffset > offset)
                {
                    return new Located(before, batch.Position - before.Position, batch.BaseOffset, IsSound: false);
                }

                if (batch.EndOffset > offset)
                {
                    return new Located(
                        before with { Offset = batch.BaseOffset, Position = batch.Position }, batch.Length, batch.EndOffset, IsSound: true);
                }
            }
        }
    }

    // A scanner from an index entry on, or from an earlier one if the file does not have there what the entry says.
    private BatchScanner Scan(LogSegment segment, SegmentIndex index, (int Offset, long Position) entry, bool verifies)
    {
        long endOffset = segment.PatchEnd ?? EndOf(SegmentAt(segment.BaseOffset));
        while (true)
        {
            long offset = segment.BaseOffset + (entry.Position == 0 ? 0 : entry.Offset);
            var scanner = new BatchScanner(FileOf(segment), segment.Length, entry.Position, offset)
            {
                EndOffset = endOffset,
                HasValidEpoch = (batch, _) => batch.Epoch == Epochs.Before(batch.BaseOffset + 1),
                Verifies = verifies,
            };
            if (entry.Position == 0 || scanner.IsAtBatch())
            {
                return scanner;
            }

            scanner.Dispose();
            entry = index.BeforePosition(entry.Position);
        }
    }

    private SegmentIndex IndexOf(LogSegment segment)
    {
        if (_indexes.TryGetValue(segment, out SegmentIndex? known))
        {
            return known;
        }

        SegmentIndex index = new();
        if (segment is { Length: > 0, PatchEnd: null } && Disk.OpenIfExists(LogSegment.IndexName(segment.FileName(Id))) is { } file)
        {
            using (file)
            {
                index = SegmentIndex.Load(file);
            }
        }

        index.Truncate(segment.Length);
        using (BatchScanner scanner = Scan(segment, index, index.Latest, verifies: false))
        {
            index.Truncate(scanner.Position + 1);
            long maxTimestamp = index.MaxTimestampBefore(scanner.Position);
            for (long expected = scanner.NextOffset; scanner.Next(out StoredBatch batch); expected = batch.EndOffset)
            {
                // Missing records are assumed to be as late as the next batch, so that a lookup by time does not begin after them.
                maxTimestamp = batch.BaseOffset > expected ? Math.Max(maxTimestamp, batch.MaxTimestamp) : maxTimestamp;
                index.Add((int)(batch.BaseOffset - segment.BaseOffset), batch.Position, maxTimestamp);
                maxTimestamp = Math.Max(maxTimestamp, batch.MaxTimestamp);
            }
        }

        while (_indexes.Count >= MaxOpenFiles)
        {
            _indexes.Remove(_indexes.Keys.MinBy(static s => s.BaseOffset)!);
        }

        return _indexes[segment] = index;
    }

    private void SaveIndex(LogSegment segment)
    {
        if (segment.PatchEnd is null && !Space.IsFull && _indexes.GetValueOrDefault(segment) is { Latest.Position: > 0 } index)
        {
            try
            {
                using IDiskFile file = Disk.Create(LogSegment.IndexName(segment.FileName(Id)), 0);
                index.Save(file);
            }
            catch (DiskException e) when (e.IsFull)
            {
                // It is built again when it is needed.
            }
        }
    }

    // Bytes of a segment, with the offsets that they hold or should hold.
    private readonly record struct Located(LogPlace Place, long Length, long EndOffset, bool IsSound);
}
