using System.Buffers;
using System.Buffers.Binary;

namespace Skep.Kafka.Client;

/// <summary>
/// The client's half of <c>read_committed</c>. A broker returns all batches below the last stable offset, and lists the aborted
/// transactions among them. Each of those extends from its first offset to its producer's next control batch.
/// </summary>
public static class CommittedBatches
{
    public const sbyte IsolationLevel = 1;

    private const int LastOffsetDeltaAt = 23;

    /// <summary>
    /// The batches of a fetch response, with each aborted or control batch replaced by an empty one at the same offsets. A reader then
    /// needs to know nothing of transactions, and still advances past them. Nothing is copied if nothing is replaced.
    /// </summary>
    public static ReadOnlyMemory<byte> Of(FetchedPartition partition)
    {
        ReadOnlyMemory<byte> all = partition.Records ?? default;
        var ahead = new Queue<AbortedTransaction>((partition.AbortedTransactions ?? []).OrderBy(static t => t.FirstOffset));
        var abortedProducers = new HashSet<long>();
        ArrayBufferWriter<byte>? output = null;
        int at = 0, copied = 0;
        while (RecordBatch.TryReadHeader(all.Span[at..], out _) && RecordBatch.TryRead(all.Span[at..], out RecordBatch batch))
        {
            while (ahead.TryPeek(out AbortedTransaction? next) && next.FirstOffset <= batch.LastOffset)
            {
                abortedProducers.Add(ahead.Dequeue().ProducerId);
            }
            if (batch.IsControl)
            {
                abortedProducers.Remove(batch.ProducerId);
            }

            // A batch that compaction has emptied may still name a codec, with nothing to decompress.
            if (batch.IsControl || batch.Count == 0 || (batch.IsTransactional && abortedProducers.Contains(batch.ProducerId)))
            {
                output ??= new ArrayBufferWriter<byte>(all.Length);
                output.Write(all.Span[copied..at]);
                output.Write(Empty(batch.BaseOffset, batch.LastOffsetDelta));
                copied = at + batch.Bytes.Length;
            }
            at += batch.Bytes.Length;
        }

        // What follows is an incomplete batch, or is in a format from before transactions.
        int end = at == 0 ? LengthOfOldFormat(all.Span) : at;
        output?.Write(all.Span[copied..end]);
        return output?.WrittenMemory ?? all[..end];
    }

    /// <summary>A batch that covers offsets, but has no records and no timestamp.</summary>
    public static byte[] Empty(long baseOffset, int lastOffsetDelta)
    {
        byte[] batch = new RecordBatchBuilder().Build();
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(LastOffsetDeltaAt), lastOffsetDelta);
        RecordBatch.SetMaxTimestamp(batch, -1);
        RecordBatch.SetPlace(batch, baseOffset, leaderEpoch: -1);
        return batch;
    }

    // Readers report these messages themselves. The batches after them are left to the next fetch, which filters them.
    private static int LengthOfOldFormat(ReadOnlySpan<byte> bytes)
    {
        const int LengthAt = 8, LengthEnd = 12;
        int at = 0;
        while (bytes.Length - at >= LengthEnd && !RecordBatch.TryReadHeader(bytes[at..], out _))
        {
            long length = LengthEnd + (long)BinaryPrimitives.ReadUInt32BigEndian(bytes[(at + LengthAt)..]);
            at = (int)Math.Min(at + length, bytes.Length);
        }
        return at;
    }
}
