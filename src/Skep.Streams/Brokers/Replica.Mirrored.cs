using Skep.Kafka;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

internal sealed partial class Replica
{
    // Each 2³¹ offsets of a gap take a segment.
    private const long MaxMirroredOffsets = 1L << 44;

    /// <summary>Appends batches of another cluster at their own offsets, on all in-sync replicas.</summary>
    /// <param name="batches">Whole batches without producers, in order. The leader epoch is written into them.</param>
    /// <param name="advanceTo">The log ends at this offset afterwards, unless the batches reach further.</param>
    /// <param name="leaderEpoch">The epoch in which the caller read the log's end.</param>
    public void AppendMirrored(Memory<byte> batches, long advanceTo, int leaderEpoch, TimeSpan expires, Acknowledgement result)
    {
        lock (_log.Gate)
        {
            (short error, string? message) = _leader?.State.LeaderEpoch == leaderEpoch
                ? CheckMirrored(batches.Span, advanceTo)
                : (KafkaError.NotLeader, null);
            if (error != 0)
            {
                result.Complete(error, message);
                return;
            }

            if (!MayAppend(batches.Length, acks: -1, result))
            {
                return;
            }

            HearFollowers();
            (result.BaseOffset, result.LogStart) = (End, Start);
            try
            {
                for (Span<byte> left = batches.Span; RecordBatch.TryRead(left, out RecordBatch batch); left = left[batch.Bytes.Length..])
                {
                    RecordBatch.SetPlace(left, batch.BaseOffset, leaderEpoch);
                    AppendGap(Placeholder.Is(batch) ? batch.LastOffset + 1 : batch.BaseOffset, leaderEpoch);
                    _log.Append(Placeholder.Is(batch) ? default : batch.Bytes);
                }

                AppendGap(advanceTo, leaderEpoch);
            }
            catch (IOException e)
            {
                Replicate();
                result.Complete(KafkaError.StorageError, e.Message);
                return;
            }

            Replicate();
            Wait(End, acks: -1, expires, result);
        }
    }

    private (short Error, string? Message) CheckMirrored(ReadOnlySpan<byte> batches, long advanceTo)
    {
        long end = End;
        while (!batches.IsEmpty)
        {
            if (!RecordBatch.TryReadHeader(batches, out _) || !RecordBatch.TryRead(batches, out RecordBatch batch) || !batch.IsIntact
                || batch is not { ProducerId: -1, IsTransactional: false, IsControl: false, LastOffsetDelta: >= 0 }
                || batch.Bytes.Length > BatchScanner.MaxBatchBytes || batch.BaseOffset > long.MaxValue / 4)
            {
                return (KafkaError.InvalidRecord, $"expected an intact batch without a producer after offset {end}");
            }

            if (batch.BaseOffset < end)
            {
                return (KafkaError.OffsetOutOfRange, $"a batch begins at offset {batch.BaseOffset}; expected {end} or more");
            }

            end = batch.LastOffset + 1;
            batches = batches[batch.Bytes.Length..];
        }

        return Math.Max(end, advanceTo) - End > MaxMirroredOffsets
            ? (KafkaError.InvalidRecord, $"the source is more than {MaxMirroredOffsets} offsets ahead, which a mirror cannot skip")
            : default;
    }

    private void AppendGap(long to, int leaderEpoch)
    {
        Span<byte> gap = stackalloc byte[GapBatch.Bytes];
        while (End < to)
        {
            GapBatch.Write(gap, End, Math.Min(to, End + GapBatch.MaxOffsets), leaderEpoch);
            _log.Append(gap);
        }
    }
}
