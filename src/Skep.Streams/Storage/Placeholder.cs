using System.Buffers.Binary;
using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>
/// A batch without records that represents offsets which a replica lacks. With it, replication continues past them, and offsets stay
/// contiguous. Kafka's compaction leaves such batches, so clients skip them.
/// </summary>
internal static class Placeholder
{
    public const int Bytes = RecordBatch.HeaderBytes;

    public static bool Is(in RecordBatch batch) => batch is { Count: 0, ProducerId: -1, MaxTimestamp: -1 };

    /// <summary>Writes a placeholder for a range of at most 2³¹ offsets.</summary>
    public static void Write(Span<byte> batch, long from, long to, int leaderEpoch)
    {
        batch = batch[..Bytes];
        batch.Clear();
        RecordBatch.SetPlace(batch, from, leaderEpoch);
        BinaryPrimitives.WriteInt32BigEndian(batch[8..], Bytes - 12);
        batch[16] = (byte)RecordBatch.Format;
        BinaryPrimitives.WriteInt32BigEndian(batch[23..], (int)Math.Min(to - from - 1, int.MaxValue));
        batch[27..57].Fill(0xff); // no timestamps, producer or sequence
        BinaryPrimitives.WriteUInt32BigEndian(batch[17..], Crc32C.Compute(batch[21..]));
    }
}
