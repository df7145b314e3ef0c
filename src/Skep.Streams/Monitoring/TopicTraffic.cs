using Skep.Kafka;

namespace Skep.Streams.Monitoring;

/// <summary>The bytes and records that clients have written to a topic on this broker, and read from it.</summary>
internal sealed class TopicTraffic
{
    private long _bytesIn;
    private long _recordsIn;
    private long _bytesOut;
    private long _recordsOut;

    public long BytesIn => Interlocked.Read(ref _bytesIn);

    public long RecordsIn => Interlocked.Read(ref _recordsIn);

    public long BytesOut => Interlocked.Read(ref _bytesOut);

    public long RecordsOut => Interlocked.Read(ref _recordsOut);

    /// <summary>Counts batches that the leader has accepted.</summary>
    public void Produced(ReadOnlySpan<byte> batches)
    {
        Interlocked.Add(ref _bytesIn, batches.Length);
        Interlocked.Add(ref _recordsIn, Count(batches));
    }

    /// <summary>Counts batches that a consumer gets.</summary>
    public void Fetched(ReadOnlySpan<byte> batches)
    {
        Interlocked.Add(ref _bytesOut, batches.Length);
        Interlocked.Add(ref _recordsOut, Count(batches));
    }

    private static long Count(ReadOnlySpan<byte> batches)
    {
        long records = 0;
        while (RecordBatch.TryReadHeader(batches, out _) && RecordBatch.TryRead(batches, out RecordBatch batch))
        {
            records += batch.Count;
            batches = batches[batch.Bytes.Length..];
        }

        return records;
    }
}
