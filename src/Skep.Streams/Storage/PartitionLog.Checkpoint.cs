using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>The log's entry in the partition list.</summary>
internal sealed partial class PartitionLog
{
    private const long UnknownOffset = -1;

    /// <summary>Writes what a start needs. Only what is on disk counts.</summary>
    /// <param name="writer">Receives the fields that Skep 0.2.0 also reads.</param>
    /// <param name="additions">Receives the newer fields.</param>
    public void Write(KafkaWriter writer, KafkaWriter additions)
    {
        additions.Int64(Committed);
        additions.Int32(_missing.Count + (IsStartUncertain ? 1 : 0));
        if (IsStartUncertain)
        {
            // Earlier releases ignore a missing range before the start.
            additions.Int64(UnknownOffset);
            additions.Int64(Start);
        }

        foreach (MissingRange range in _missing)
        {
            additions.Int64(range.From);
            additions.Int64(range.To);
        }

        writer.Uuid(Id.Topic);
        writer.Int32(Id.Index);
        writer.Int64(StartToList());
        writer.Int64(Synced.Offset);
        writer.Int64(Synced.Segment);
        writer.Int64(Synced.Position);
        writer.Boolean(_isLazy);
        LogSegment[] segments = [.. _segments.Where(s => s.BaseOffset <= Synced.Segment && s.Length > 0)];
        writer.Int32(segments.Length);
        additions.Int32(segments.Length);
        foreach (LogSegment segment in segments)
        {
            writer.Int64(segment.BaseOffset);
            writer.Int64(segment.BaseOffset == Synced.Segment ? Math.Min(segment.Length, Synced.Position) : segment.Length);
            writer.Int64(segment.FirstTimestamp);
            writer.Int64(segment.MaxTimestamp);
            additions.Int64(segment.RetentionTimestamp);
        }

        writer.Int32(Epochs.Entries.Count);
        foreach ((int epoch, long start) in Epochs.Entries)
        {
            writer.Int32(epoch);
            writer.Int64(start);
        }

        Producers.Write(writer);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static PartitionLog Read(LogContext context, ref KafkaReader reader)
    {
        var log = new PartitionLog(context, new PartitionId(reader.Uuid(), reader.Int32())) { Start = reader.Int64() };
        log.End = log.Synced = new LogPlace(reader.Int64(), reader.Int64(), reader.Int64());
        log._isLazy = reader.Boolean();
        for (int left = reader.Int32(); left > 0; left--)
        {
            var segment = new LogSegment(reader.Int64())
            {
                Length = reader.Int64(),
                FirstTimestamp = reader.Int64(),
                MaxTimestamp = reader.Int64(),
            };
            segment.RetentionTimestamp = segment.MaxTimestamp >= 0 ? segment.MaxTimestamp : log.NowMs;
            log._segments.Add(segment);
        }

        for (int left = reader.Int32(); left > 0; left--)
        {
            log.Epochs.Add(reader.Int32(), reader.Int64());
        }

        log.Producers = ProducerTable.Read(ref reader);
        log.Epochs.Truncate(log.End.Offset);
        log.Producers.Truncate(log.End.Offset);
        if (log.Start > log.End.Offset)
        {
            // Records were deleted before they were synced.
            log.DropAll(log.Start);
        }
        else if (log.Start == log.End.Offset && log._segments.Count == 0)
        {
            // The last sync was in a segment that has since been deleted. Journal entries for that segment must not be replayed.
            log.End = log.Synced = new LogPlace(log.Start, log.Start, 0);
        }

        return log;
    }

    /// <summary>Reads the additions that <see cref="Write"/> wrote.</summary>
    public void ReadAdditions(ref KafkaReader reader)
    {
        Committed = reader.Int64();
        for (int left = reader.Int32(); left > 0; left--)
        {
            _toVerify.Add((reader.Int64(), reader.Int64()));
        }

        IsStartUncertain = _toVerify is [(UnknownOffset, _), ..];

        for (int i = 0, count = reader.Int32(); i < count; i++)
        {
            long timestamp = reader.Int64();
            _segments.ElementAtOrDefault(i)?.RetentionTimestamp = timestamp;
        }
    }

    /// <summary>Writes the state of transactions and compaction.</summary>
    public void WriteThirdLevel(KafkaWriter writer)
    {
        Producers.WriteMarkers(writer);
        Transactions.Write(writer);
        Compaction.Write(writer);
        List<LogSegment> compacted = _segments.FindAll(static s => s.IsCompacted);
        writer.Int32(compacted.Count);
        foreach (LogSegment segment in compacted)
        {
            writer.Int64(segment.BaseOffset);
            writer.Int64(segment.Generation);
        }
    }

    public void ReadThirdLevel(ref KafkaReader reader)
    {
        Producers.ReadMarkers(ref reader);
        Transactions = TransactionIndex.Read(ref reader, file => AbortedFiles.Load(Disk, Id, file));
        Producers.Truncate(End.Offset);
        Transactions.Truncate(End.Offset);
        Compaction.Read(ref reader, NowMs);
        for (int left = reader.Int32(); left > 0; left--)
        {
            (long baseOffset, long generation) = (reader.Int64(), reader.Int64());
            _segments.Find(s => s.BaseOffset == baseOffset)?.Generation = generation;
        }
    }

    // A start after the synced records would hide the journal's later entries for the first segment. The journal has the deletion too.
    private long StartToList()
    {
        long latestOnDisk = Math.Max(SyncedStart, Synced.Offset);
        return _segments is [var first, ..] ? Math.Min(Start, Math.Max(latestOnDisk, first.BaseOffset)) : Start;
    }
}
