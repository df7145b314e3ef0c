using Skep.Kafka;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>Records of one segment and one leader epoch, which can be read without the log's lock.</summary>
/// <param name="Place">Where the first batch begins.</param>
/// <param name="Length">The bytes up to the segment's end.</param>
/// <param name="Epoch">The leader epoch of the records.</param>
/// <param name="EndOffset">Where that epoch or the segment ends.</param>
internal readonly record struct LogView(IDiskFile File, LogPlace Place, long Length, int Epoch, long EndOffset)
{
    /// <summary>The offset that was asked for, which is within the first batch.</summary>
    public long From { get; init; }

    /// <summary>Reads whole batches, up to the first one that is not as expected.</summary>
    /// <param name="buffer">Receives them; it must fit at least a header.</param>
    /// <param name="limit">No record at this offset or after it is read.</param>
    /// <param name="verifies">Whether to verify checksums.</param>
    /// <param name="next">The offset after them.</param>
    /// <returns>Their bytes; 0 if the first batch is not valid; minus its length if it does not fit.</returns>
    /// <exception cref="ObjectDisposedException">The file was closed meanwhile: retry.</exception>
    public int Read(Span<byte> buffer, long limit, bool verifies, out long next)
    {
        ReadOnlySpan<byte> read = buffer[..File.Read(Place.Position, buffer[..(int)Math.Min(buffer.Length, Length)])];
        limit = Math.Min(limit, EndOffset);
        next = Place.Offset;
        int length = 0;
        while (RecordBatch.TryReadHeader(read[length..], out BatchHeader header) && header.BaseOffset == next)
        {
            if (!RecordBatch.TryRead(read[length..], out RecordBatch batch))
            {
                bool isLong = length == 0 && header.Length > buffer.Length && header.Length <= Math.Min(Length, BatchScanner.MaxBatchBytes);
                return isLong ? -header.Length : length;
            }

            if (GapBatch.Is(batch) && next < limit && (next < From || batch.LastOffset >= limit) && batch.IsIntact)
            {
                // Replicas compact independently, so another one may need only a part of a gap.
                GapBatch.Write(buffer[length..], Math.Max(next, From), Math.Min(batch.LastOffset + 1, limit), batch.LeaderEpoch);
            }

            if (batch.LeaderEpoch != Epoch || batch.LastOffset < next || batch.LastOffset >= limit || Placeholder.Is(batch)
                || (verifies && !batch.IsIntact))
            {
                break;
            }

            length += header.Length;
            next = batch.LastOffset + 1;
        }

        return length;
    }
}
