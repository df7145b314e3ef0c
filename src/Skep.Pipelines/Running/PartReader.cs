using Skep.Kafka;
using Skep.Pipelines.Counting;

namespace Skep.Pipelines.Running;

internal delegate void RecordTaker(long offset, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

/// <summary>Reads a pipeline's internal topic.</summary>
internal sealed class PartReader(string topic, long from, IPipelineStreams streams, BatchDecompressor decompress, RecordTaker take)
{
    private long? _end;

    /// <param name="take">Gets each part of a window, with its offset.</param>
    public PartReader(string topic, long from, IPipelineStreams streams, BatchDecompressor decompress, Action<long, WindowPart> take)
        : this(topic, from, streams, decompress, (offset, key, value) => take(offset, WindowPart.Read(key, value)))
    {
    }

    /// <summary>The offset of the next part.</summary>
    public long Next { get; private set; } = from;

    /// <summary>
    /// Reads up to the topic's current high watermark. The last stable offset would not do: a committed part can be behind another task's
    /// open transaction, or still lack its marker.
    /// </summary>
    /// <returns>False if a transaction is in the way. The next call continues to the same offset.</returns>
    public async Task<bool> TryCatchUpAsync(CancellationToken ct)
    {
        long before;
        do
        {
            before = Next;
            FetchedRecords fetched = (await streams.FetchAsync(topic, new Dictionary<int, long> { [0] = Next }, ct)).Single();
            _end = Math.Min(_end ?? long.MaxValue, fetched.End);
            Next = fetched.First ?? Next;
            Take(fetched.Batches.Span);
        }
        while (Next < _end && Next != before);
        _end = Next < _end ? _end : null;
        return _end is null;
    }

    /// <summary>Makes the next catch-up read to the high watermark of that moment.</summary>
    public void ForgetEnd() => _end = null;

    private void Take(ReadOnlySpan<byte> batches)
    {
        while (RecordBatch.TryRead(batches, out RecordBatch batch))
        {
            batches = batches[batch.Bytes.Length..];
            var records = new RecordReader(batch.Compression == KafkaCompression.None ? batch.Payload : decompress(batch).Span);
            while (records.MoveNext())
            {
                long offset = batch.BaseOffset + records.Current.OffsetDelta;
                if (offset >= Next)
                {
                    take(offset, records.Current.Key, records.Current.Value);
                }
            }

            Next = Math.Max(Next, batch.LastOffset + 1);
        }
    }
}
