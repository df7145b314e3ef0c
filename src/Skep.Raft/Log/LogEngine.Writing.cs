using Skep.Linux;

namespace Skep.Raft.Log;

internal sealed partial class LogEngine
{
    private void Write(IReadOnlyList<LogRecord> records)
    {
        SegmentWriter writer = _writer!;
        long start = writer.EndBytes;
        Frame(writer, records);
        long began = _options.Time.GetTimestamp();
        Volatile.Write(ref _syncingSince, began);
        bool isDurable;
        try
        {
            isDurable = writer.Segment.File.Append(start, _buffer.WrittenSpan);
        }
        catch (DiskException e) when (e.IsFull)
        {
            // A file system that copies on write can run out of space even within a preallocated file. The nonces of this batch must not be
            // used again, so the part that may have been written is wiped, and the next append begins a new segment.
            Wipe(writer.Segment.File, start, _buffer.WrittenCount);
            _abandonSegment = true;
            Volatile.Write(ref _syncingSince, 0);
            throw new LogFullException(Directory, e);
        }

        if (!isDurable)
        {
            writer.Segment.File.Sync();
        }

        Syncs++;
        LastSyncTime = _options.Time.GetElapsedTime(began);
        Volatile.Write(ref _syncingSince, 0);
        Take(writer.Segment, records);
        EndAt(writer.Segment, writer.EndBytes);
    }

    private static void Wipe(IDiskFile file, long start, int count)
    {
        file.Write(start, new byte[count]);
        file.Sync();
    }

    /// <summary>
    /// Begins the next segment with a header that says where the last one ended, the state of all groups, and the given records. The
    /// file gets its name after the sync, so the segment is complete whenever it exists.
    /// </summary>
    private void OpenSegment(IReadOnlyList<LogRecord> more, long capacityBytes) =>
        OpenSegment(
            _writer?.Segment.Sequence ?? 0,
            _writer?.Segment.EndBytes ?? 0,
            [.. _groups.Values.SelectMany(g => g.Restate()), .. more],
            capacityBytes);

    private void OpenSegment(ulong previousSequence, long previousEndBytes, IReadOnlyList<LogRecord> records, long capacityBytes)
    {
        long initialEnd = LogFormat.HeaderSizeBytes + CommandFrame.SizesOf(records);
        long sizeBytes = Math.Max(_options.SegmentSizeBytes, (initialEnd + capacityBytes + 4095) & ~4095L);
        byte[] salt = new byte[LogFormat.SaltSizeBytes];
        _options.FillSalt(salt);
        var header = new FileHeader(FileKind.Segment, previousSequence + 1, previousEndBytes, initialEnd, _options.Keys.CurrentId, salt);
        string name = FileNames.Segment(header.Sequence);
        string path = Path.Combine(Directory, name);

        Guard(() =>
        {
            IDiskFile? file = null;
            string? temporary = null;
            try
            {
                (file, temporary) = NewFile(sizeBytes);
                byte[] dataKey = _options.Keys.Find(header.KeyId)!;
                var segment = new Segment(file, path, header, dataKey);
                var writer = new SegmentWriter(segment, new FrameCipher(dataKey, header), sizeBytes);
                Span<byte> head = stackalloc byte[LogFormat.HeaderSizeBytes];
                header.Write(head);
                file.Write(0, head);
                Frame(writer, records);
                file.Write(LogFormat.HeaderSizeBytes, _buffer.WrittenSpan);
                file.Sync();
                Syncs++;
                _disk.Rename(temporary, name);
                temporary = null;
                _disk.SyncDirectory();
                Activate(writer, records);
                file = null;
            }
            catch (DiskException e) when (e.IsFull && (temporary is not null || file is null))
            {
                if (temporary is not null)
                {
                    _disk.Delete(temporary);
                }

                throw new LogFullException(Directory, e);
            }
            finally
            {
                file?.Dispose();
            }
        });
    }

    private (IDiskFile File, string Name) NewFile(long sizeBytes)
    {
        if (sizeBytes == _options.SegmentSizeBytes && _options.TakeSpare() is { } spare)
        {
            return spare;
        }

        return (_disk.Create(FileNames.NewSegment, sizeBytes), FileNames.NewSegment);
    }

    private void Activate(SegmentWriter writer, IReadOnlyList<LogRecord> records)
    {
        if (_writer is { } old)
        {
            old.Dispose();
            old.Segment.File.Truncate(old.Segment.EndBytes);
        }

        lock (_gate)
        {
            _segments.Add(writer.Segment);
        }

        _writer = writer;
        _abandonSegment = false;
        Take(writer.Segment, records);
        EndAt(writer.Segment, writer.EndBytes);
    }

    private void Frame(SegmentWriter writer, IReadOnlyList<LogRecord> records)
    {
        _buffer.ResetWrittenCount();
        _frames.Clear();
        writer.Frame(records, _buffer, _frames);
    }

    private void Take(Segment segment, IReadOnlyList<LogRecord> records)
    {
        lock (_gate)
        {
            GroupLog? group = null;
            for (int i = 0; i < records.Count; i++)
            {
                LogRecord record = records[i];
                group = group is not null && group.Id == record.Group ? group : Group(record.Group);
                if (group.Take(record, segment, _frames[i]) is { } wrong)
                {
                    throw new InvalidOperationException(wrong);
                }
            }
        }
    }
}
