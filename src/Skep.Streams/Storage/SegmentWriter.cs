using System.Buffers;
using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>Writes a compacted segment. It gets its name when it is complete, and is deleted again unless the log keeps it.</summary>
internal sealed class SegmentWriter(LogContext context, PartitionId partition, LogSegment segment) : IDisposable
{
    // One large sync at the end would delay the journal's.
    private const int SyncBytes = 4 * 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _pending = new();
    private readonly SegmentIndex _index = new();
    private string? _name = $"{partition}.cleaning";
    private IDiskFile? _file;
    private (long From, long To, int Epoch)? _gap;
    private long _synced;

    public void Add(in RecordBatch batch)
    {
        EndGap();
        if (segment.Length + batch.Bytes.Length > int.MaxValue)
        {
            throw new InvalidDataException($"the segment at offset {segment.BaseOffset} would exceed 2 GiB; lower segment.bytes");
        }

        if (!Placeholder.Is(batch))
        {
            _index.Add((int)(batch.BaseOffset - segment.BaseOffset), segment.Length, segment.MaxTimestamp);
        }

        _pending.Write(batch.Bytes);
        segment.Length += batch.Bytes.Length;
        segment.MaxTimestamp = Math.Max(segment.MaxTimestamp, batch.MaxTimestamp);
    }

    /// <summary>Leaves a gap in the place of a batch. Neighboring gaps of one leader epoch are joined.</summary>
    public void Skip(in RecordBatch batch)
    {
        if (_gap?.Epoch != batch.LeaderEpoch)
        {
            EndGap();
        }

        _gap = (_gap?.From ?? Math.Max(batch.BaseOffset, segment.BaseOffset), batch.LastOffset + 1, batch.LeaderEpoch);
    }

    /// <summary>Writes what was added.</summary>
    /// <returns>Its bytes.</returns>
    /// <exception cref="IOException">The disk has too little space, or has failed.</exception>
    public int Flush()
    {
        int bytes = _pending.WrittenCount;
        if (!context.Space.CanLend(bytes))
        {
            throw new IOException("the disk has too little free space for the compacted copy of a segment");
        }

        _file ??= context.Disk.Create(_name!, 0);
        _file.Write(segment.Length - bytes, _pending.WrittenSpan);
        _pending.ResetWrittenCount();
        if (segment.Length - _synced >= SyncBytes)
        {
            _synced = segment.Length;
            _file.Sync();
        }

        return bytes;
    }

    /// <summary>Makes the file durable under the segment's name.</summary>
    public void Finish()
    {
        EndGap();
        Flush();
        _file!.Sync();
        context.Disk.Rename(_name!, segment.FileName(partition));
        _name = segment.FileName(partition);
        context.Disk.SyncDirectory();
        if (_index.Latest.Position > 0)
        {
            using IDiskFile index = context.Disk.Create(LogSegment.IndexName(_name), 0);
            _index.Save(index);
        }
    }

    /// <summary>Hands the finished segment to the log.</summary>
    public LogSegment Keep()
    {
        _name = null;
        return segment;
    }

    public void Dispose()
    {
        _file?.Dispose();
        if (_name is not null && _file is not null && !context.Disk.HasFailed)
        {
            LogSegment.DeleteFiles(context.Disk, _name);
        }
    }

    private void EndGap()
    {
        if (_gap is var (from, to, epoch))
        {
            _gap = null;
            Span<byte> bytes = stackalloc byte[GapBatch.Bytes];
            GapBatch.Write(bytes, from, to, epoch);
            RecordBatch.TryRead(bytes, out RecordBatch gap);
            Add(gap);
        }
    }
}
