using System.Buffers;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Storage;

namespace Skep.Streams.Clients;

/// <summary>
/// Keeps batches without records from consumers. Compaction and mirrors leave many, and Kafka sends them so rarely that kafka-go panics
/// at two in a row, and kafkajs does not advance past one.
/// </summary>
internal static class EmptyBatches
{
    // That of kafka-go's Reader, which delivers a marker as a record, and returns to offset 1 after an empty batch.
    private const short VersionOfKafkaGo = 10;

    // No producer has this id.
    private static readonly TransactionMarker Filler = new(ProducerId: 0, ProducerEpoch: 0, IsCommit: true, CoordinatorEpoch: 0, Number: 0);

    /// <summary>
    /// Removes them, in the same buffer. If nothing else remains, a transaction marker at their last offset takes the consumer past them.
    /// </summary>
    public static Records Omit(Records read, long fetchOffset, short fetchVersion)
    {
        if (read.Buffer is not { } buffer)
        {
            return read;
        }

        (int kept, long lastOffset, int leaderEpoch) = (0, -1, -1);
        for (int at = 0; RecordBatch.TryRead(buffer.AsSpan(at..read.Length), out RecordBatch batch);)
        {
            (lastOffset, leaderEpoch) = (batch.LastOffset, batch.LeaderEpoch);
            (int length, bool hasRecords) = (batch.Bytes.Length, batch.Count > 0);
            if (hasRecords && kept < at)
            {
                batch.Bytes.CopyTo(buffer.AsSpan(kept));
            }

            kept += hasRecords ? length : 0;
            at += length;
        }

        if (kept > 0)
        {
            return read with { Length = kept };
        }

        ArrayPool<byte>.Shared.Return(buffer);
        if (fetchVersion == VersionOfKafkaGo && !read.HasMore)
        {
            // For this client, the log ends where it is.
            return read with { Buffer = null, Length = 0, HighWatermark = fetchOffset, LastStable = fetchOffset };
        }

        byte[] marker = Filler.ToBatch(timestamp: 0);
        RecordBatch.SetPlace(marker, lastOffset, leaderEpoch);
        buffer = ArrayPool<byte>.Shared.Rent(marker.Length);
        marker.CopyTo(buffer, 0);
        return read with { Buffer = buffer, Length = marker.Length };
    }
}
