using Skep.Kafka;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Brokers;

/// <summary>A record whose key and value are numbers. A tombstone has no value.</summary>
internal readonly record struct KeyedRecord(long Offset, int Key, int? Value, long Timestamp)
{
    public static byte[] Batch((int Key, int? Value)[] records, long timeMs, KafkaCompression codec = 0, bool isTransactional = false)
    {
        var builder = new RecordBatchBuilder();
        foreach ((int key, int? value) in records)
        {
            builder.Add(timeMs--, BitConverter.GetBytes(key), value is { } v ? BitConverter.GetBytes(v) : default(ReadOnlyMemory<byte>?));
        }

        return builder.Build((short)((int)codec | (isTransactional ? 16 : 0)), bytes => BatchCodec.Compress(codec, bytes));
    }

    /// <summary>Reads as Kafka's consumers do: a producer's records are aborted from a listed offset up to its next abort marker.</summary>
    public static List<KeyedRecord> Committed(ReadOnlySpan<byte> batches, AbortedRange[] aborted)
    {
        (List<KeyedRecord> read, Queue<AbortedRange> ahead, HashSet<long> aborting) = ([], new(aborted), []);
        for (; RecordBatch.TryRead(batches, out RecordBatch batch); batches = batches[batch.Bytes.Length..])
        {
            Assert.True(batch.IsIntact);
            while (ahead.TryPeek(out AbortedRange next) && next.FirstOffset <= batch.LastOffset)
            {
                aborting.Add(ahead.Dequeue().ProducerId);
            }

            if (TransactionMarker.Of(batch) is { IsCommit: false })
            {
                aborting.Remove(batch.ProducerId);
            }

            var records = new RecordReader(BatchCodec.Decompress(batch, int.MaxValue).Span);
            while (!batch.IsControl && !(batch.IsTransactional && aborting.Contains(batch.ProducerId)) && records.MoveNext())
            {
                KafkaRecord record = records.Current;
                read.Add(new KeyedRecord(
                    batch.BaseOffset + record.OffsetDelta, BitConverter.ToInt32(record.Key),
                    record.HasValue ? BitConverter.ToInt32(record.Value) : null, batch.BaseTimestamp + record.TimestampDelta));
            }
        }

        return read;
    }
}
