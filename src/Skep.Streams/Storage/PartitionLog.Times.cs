using Skep.Kafka;

namespace Skep.Streams.Storage;

internal sealed partial class PartitionLog
{
    /// <summary>Finds the first record with a time or a later one.</summary>
    /// <param name="timestamp">The time, in milliseconds since 1970.</param>
    /// <param name="limit">Records at this offset and after it do not count.</param>
    /// <returns>null if all records are older.</returns>
    public (long Offset, long Timestamp)? FindTime(long timestamp, long limit)
    {
        (long Offset, long Timestamp)? first = null;
        foreach (LogSegment segment in WithPatches().Where(s => s.MaxTimestamp >= timestamp))
        {
            if (segment.BaseOffset < (first?.Offset ?? limit) && FindTime(segment, timestamp, first?.Offset ?? limit) is { } found)
            {
                first = found;
            }
        }

        return first;
    }

    /// <summary>Finds the first record with the latest time.</summary>
    /// <param name="limit">Records at this offset and after it do not count.</param>
    public (long Offset, long Timestamp)? FindLatest(long limit)
    {
        // The time that an index has may be that of a record which was deleted or truncated since.
        foreach (bool trustsIndexes in (ReadOnlySpan<bool>)[true, false])
        {
            long latest = LatestTime(limit, trustsIndexes);
            if (latest >= 0 && FindTime(latest, limit) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private long LatestTime(long limit, bool trustsIndexes)
    {
        long latest = -1;
        foreach (LogSegment segment in WithPatches().OrderByDescending(static s => s.MaxTimestamp).TakeWhile(s => s.MaxTimestamp > latest))
        {
            SegmentIndex index = IndexOf(segment);
            using BatchScanner scanner = Scan(segment, index, trustsIndexes ? index.Before(limit - segment.BaseOffset) : default, true);
            latest = scanner.Position > 0 ? Math.Max(latest, index.MaxTimestampBefore(scanner.Position)) : latest;
            while (scanner.Next(out StoredBatch batch) && batch.EndOffset <= limit)
            {
                if (batch.MaxTimestamp > latest && batch.EndOffset > Start && batch.Length > RecordBatch.HeaderBytes)
                {
                    latest = batch.BaseOffset >= Start ? batch.MaxTimestamp
                        : TimesOf(scanner.Read(batch)).Where(r => r.Offset >= Start).Select(static r => r.Timestamp).Append(latest).Max();
                }
            }
        }

        return latest;
    }

    private LogSegment[] WithPatches() => [.. _segments.Where(static s => s.Length > 0), .. _patches];

    private (long Offset, long Timestamp)? FindTime(LogSegment segment, long timestamp, long limit)
    {
        SegmentIndex index = IndexOf(segment);
        (int Offset, long Position) byTime = index.BeforeTime(timestamp), byStart = index.Before(Start - segment.BaseOffset);
        var gaps = new List<long>();
        (long Offset, long Timestamp)? found = null;
        using (BatchScanner scanner = Scan(segment, index, byTime.Position > byStart.Position ? byTime : byStart, verifies: true))
        {
            while (found is null && scanner.NextOffset < Math.Min(limit, scanner.EndOffset!.Value))
            {
                long expected = scanner.NextOffset;
                bool hasBatch = scanner.Next(out StoredBatch batch);
                if ((hasBatch ? batch.BaseOffset : scanner.EndOffset) > Math.Max(expected, Start))
                {
                    gaps.Add(Math.Max(expected, Start));
                }

                if (!hasBatch)
                {
                    break;
                }

                if (batch.MaxTimestamp >= timestamp && batch.EndOffset > Start)
                {
                    found = TimesOf(scanner.Read(batch)).Where(r => r.Timestamp >= timestamp && r.Offset >= Start && r.Offset < limit)
                        .Cast<(long, long)?>().FirstOrDefault();
                }
            }
        }

        // The record may be among those that are missing, which the caller must know of.
        gaps.ForEach(offset => Find(offset, verifies: true));
        return found;
    }

    private static List<(long Offset, long Timestamp)> TimesOf(in RecordBatch batch)
    {
        var times = new List<(long, long)>();
        try
        {
            var records = new RecordReader(BatchCodec.Decompress(batch, BatchScanner.MaxBatchBytes).Span);
            while (records.MoveNext())
            {
                times.Add((batch.BaseOffset + records.Current.OffsetDelta,
                    batch.HasBrokerTimes ? batch.MaxTimestamp : batch.BaseTimestamp + records.Current.TimestampDelta));
            }
        }
        catch (Exception e) when (e is InvalidDataException or KafkaFormatException)
        {
            // Skep 0.2.0 stored compressed batches without looking into them.
            times.Add((batch.BaseOffset, batch.MaxTimestamp));
        }

        return times;
    }
}
