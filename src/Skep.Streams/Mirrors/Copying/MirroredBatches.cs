using System.Buffers;
using System.Buffers.Binary;
using Skep.Kafka;
using Skep.Kafka.Client;

namespace Skep.Streams.Mirrors.Copying;

/// <summary>
/// Converts a source's batches into those of the copy. Pure. Aborted records and markers become empty batches, so that both logs end at the
/// same offset. The source's producer ids would collide with this cluster's, and are removed. The sequence field, which means nothing
/// without one, then holds the source's leader epoch: any later leader of the copy can check from its own log that the source still agrees.
/// </summary>
internal static class MirroredBatches
{
    private const int FlagsAt = 22, ProducerAt = 43, SequenceAt = 53;
    private const byte TransactionalFlag = 16;

    /// <summary>The source's leader epoch of a batch in the copy; -1 if unknown.</summary>
    public static int SourceEpochOf(in RecordBatch copied) => copied.BaseSequence;

    /// <summary>Whether a mirror cannot have written a batch: it has a producer, or has records without the source's epoch.</summary>
    /// <param name="sourceHasEpochs">Not every implementation of Kafka's protocol has leader epochs.</param>
    public static bool IsFromClient(in RecordBatch batch, bool sourceHasEpochs)
    {
        bool hasProducer = batch.ProducerId != -1 || batch.ProducerEpoch != -1;
        return hasProducer || (sourceHasEpochs && batch.Count > 0 && SourceEpochOf(batch) < 0);
    }

    /// <summary>Writes the batches that follow the end of a copy.</summary>
    /// <returns>The offset after the last one, and its leader epoch in the source; null if there is none.</returns>
    /// <exception cref="KafkaFormatException">A batch is corrupt, has an old format, or does not continue the copy.</exception>
    public static (long End, int Epoch)? Convert(FetchedPartition fetched, long end, IBufferWriter<byte> output)
    {
        // The filter keeps one batch for each of the source's.
        ReadOnlySpan<byte> originals = fetched.Records.GetValueOrDefault().Span, committed = CommittedBatches.Of(fetched).Span;
        int? epoch = null;
        while (RecordBatch.TryRead(committed, out RecordBatch batch) && RecordBatch.TryRead(originals, out RecordBatch original))
        {
            committed = committed[batch.Bytes.Length..];
            originals = originals[original.Bytes.Length..];
            if (!original.IsIntact)
            {
                throw new KafkaFormatException($"the batch at offset {original.BaseOffset} has a wrong checksum");
            }

            if (batch.LastOffset < end)
            {
                continue;
            }

            if (batch.BaseOffset < end && batch.Count > 0)
            {
                throw new KafkaFormatException($"the batch at offset {batch.BaseOffset} overlaps the copy, which ends at {end}");
            }

            long first = Math.Max(end, batch.BaseOffset);
            ReadOnlySpan<byte> bytes = batch.Count > 0 ? batch.Bytes : CommittedBatches.Empty(first, (int)(batch.LastOffset - first));
            Span<byte> copy = output.GetSpan(bytes.Length)[..bytes.Length];
            bytes.CopyTo(copy);
            RemoveProducer(copy, original.LeaderEpoch);
            output.Advance(copy.Length);
            (end, epoch) = (batch.LastOffset + 1, original.LeaderEpoch);
        }

        return epoch is { } last ? (end, last) : null;
    }

    public static void RemoveProducer(Span<byte> copy, int sourceEpoch)
    {
        copy[FlagsAt] &= unchecked((byte)~TransactionalFlag);
        copy[ProducerAt..SequenceAt].Fill(0xff);
        BinaryPrimitives.WriteInt32BigEndian(copy[SequenceAt..], sourceEpoch);

        // This also sets the checksum. An empty batch without a timestamp would stand for lost records.
        RecordBatch.TryRead(copy, out RecordBatch batch);
        RecordBatch.SetMaxTimestamp(copy, batch.Count > 0 ? batch.MaxTimestamp : 0);
    }
}
