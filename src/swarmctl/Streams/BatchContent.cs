using Skep.Kafka;
using Skep.Pipelines.Counting;

namespace Swarmctl.Streams;

/// <summary>Decompresses the records of a batch, within the limit of swarmctl.</summary>
internal static class BatchContent
{
    /// <summary>A batch has at most a few megabytes. One that expands beyond this is a decompression bomb.</summary>
    private const int MaxBytes = 256 * 1024 * 1024;

    /// <exception cref="InvalidDataException">The batch is corrupt, or too large.</exception>
    public static ReadOnlyMemory<byte> Of(in RecordBatch batch) => BatchCodec.Decompress(batch, MaxBytes);

    /// <summary>Decompresses batches up to a size, and treats larger ones as corrupt.</summary>
    public static BatchDecompressor Within(long maxBytes)
    {
        int limit = (int)Math.Min(maxBytes, MaxBytes);
        return (in RecordBatch batch) => BatchCodec.Decompress(batch, limit);
    }
}
