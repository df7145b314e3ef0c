using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>
/// An empty batch for offsets that have no records, because compaction removed them or a mirror's source had none. So the batches of a log
/// stay contiguous, no leader epoch disappears, and a hole always means corruption. Unlike a <see cref="Placeholder"/>, it needs no repair.
/// </summary>
internal static class GapBatch
{
    public const int Bytes = RecordBatch.HeaderBytes;

    public const long MaxOffsets = int.MaxValue;

    public static bool Is(in RecordBatch batch) => batch is { Count: 0, ProducerId: -1, MaxTimestamp: 0, Bytes.Length: Bytes };

    public static void Write(Span<byte> batch, long from, long to, int leaderEpoch)
    {
        Placeholder.Write(batch, from, to, leaderEpoch);
        RecordBatch.SetMaxTimestamp(batch[..Bytes], 0);
    }
}
