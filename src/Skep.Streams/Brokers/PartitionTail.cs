using System.Buffers;
using Google.Protobuf;
using Skep.Kafka;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>Reads the last records of a partition for the console, as a read_committed consumer would get them.</summary>
internal static class PartitionTail
{
    private const int MaxOffsets = 20;
    private const int MaxShownBytes = 1024;
    private const int MaxBatchBytes = 32 * 1024 * 1024;

    public static LatestRecords Of(Replica? replica)
    {
        if (replica?.FindOffset(-1, epoch: -1, isStableOnly: true) is not { Error: 0, Offset: var end })
        {
            return new() { Error = "the partition's leader is changing" };
        }
        var latest = new LatestRecords();
        for (long next = Math.Max(replica.Start, end - MaxOffsets); next < end;)
        {
            Records read = replica.ReadCommitted(next, RecordBatch.HeaderBytes, epoch: -1, isFirst: true, isStableOnly: true);
            if (read.Buffer is not { } buffer)
            {
                return read.Error == 0 ? latest : new() { Error = $"reading offset {next} failed with Kafka error {read.Error}" };
            }
            try
            {
                next = RecordBatch.TryRead(buffer.AsSpan(0, read.Length), out RecordBatch batch) ? Add(latest, batch, next, read) : end;
            }
            catch (InvalidDataException e)
            {
                return new() { Error = $"the batch at offset {next} cannot be shown: {e.Message}" };
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
        return latest;
    }

    // Returns the next offset to read.
    private static long Add(LatestRecords latest, in RecordBatch batch, long from, Records read)
    {
        (long producer, long first) = (batch.ProducerId, batch.BaseOffset);
        bool isAborted = read.Aborted?.Any(a => a.ProducerId == producer && a.FirstOffset <= first && first < a.MarkerOffset) == true;
        var records = new RecordReader(batch.IsControl || isAborted ? [] : BatchCodec.Decompress(batch, MaxBatchBytes).Span);
        while (latest.Records.Count < MaxOffsets && records.MoveNext())
        {
            if (first + records.Current.OffsetDelta >= from)
            {
                latest.Records.Insert(0, Preview(batch, records.Current));
            }
        }
        return Math.Max(from, batch.LastOffset) + 1;
    }

    private static RecordPreview Preview(in RecordBatch batch, in KafkaRecord record)
    {
        var preview = new RecordPreview
        {
            Offset = batch.BaseOffset + record.OffsetDelta,
            TimeMs = batch.HasBrokerTimes ? batch.MaxTimestamp : batch.BaseTimestamp + record.TimestampDelta,
            ValueBytes = record.Value.Length,
        };
        if (record.HasKey)
        {
            preview.Key = Beginning(record.Key);
        }
        if (record.HasValue)
        {
            preview.Value = Beginning(record.Value);
        }
        return preview;
    }

    private static ByteString Beginning(ReadOnlySpan<byte> bytes) => ByteString.CopyFrom(bytes[..Math.Min(bytes.Length, MaxShownBytes)]);
}
