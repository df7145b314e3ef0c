using System.Buffers.Binary;
using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>The control batch that ends a transaction in a partition.</summary>
/// <param name="Number">
/// Rises with each transaction of a producer epoch, so that a late marker cannot end the next transaction. It follows Kafka's fields in
/// the record's value, where clients ignore it.
/// </param>
internal readonly record struct TransactionMarker(long ProducerId, short ProducerEpoch, bool IsCommit, int CoordinatorEpoch, long Number)
{
    private const short TransactionalControl = 16 | 32;
    private const int ValueBytes = sizeof(short) + sizeof(int) + sizeof(long);

    /// <summary>The marker in a batch; null for other batches.</summary>
    public static TransactionMarker? Of(in RecordBatch batch)
    {
        var records = new RecordReader(batch.Payload);
        return batch.IsControl && records.MoveNext() && records.Current is { Key: [0, 0, 0, var type], Value.Length: >= ValueBytes } record
            ? new TransactionMarker(
                batch.ProducerId, batch.ProducerEpoch, type == 1, BinaryPrimitives.ReadInt32BigEndian(record.Value[2..]),
                BinaryPrimitives.ReadInt64BigEndian(record.Value[6..]))
            : null;
    }

    public byte[] ToBatch(long timestamp)
    {
        byte[] key = [0, 0, 0, IsCommit ? (byte)1 : (byte)0], value = new byte[ValueBytes];
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(2), CoordinatorEpoch);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(6), Number);
        var builder = new RecordBatchBuilder();
        builder.Add(timestamp, key, value);
        byte[] batch = builder.Build(TransactionalControl);
        RecordBatch.SetProducer(batch, ProducerId, ProducerEpoch, baseSequence: -1);
        return batch;
    }
}
