using Skep.Kafka;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Merging;

namespace Skep.Pipelines.Running;

/// <summary>Merges the parts of each window when all partitions have ended it, and writes the result.</summary>
/// <param name="decompress">Decompresses batches.</param>
public sealed class MergingTask(PipelineDefinition definition, IPipelineStreams streams, BatchDecompressor decompress)
{
    // Results are written together until they have this many bytes.
    private const int MaxBytes = 1024 * 1024;

    private WindowMerger? _merger;
    private long _next;

    /// <summary>Reads the parts that there are, and writes the results that are complete.</summary>
    /// <exception cref="IOException">A broker is unreachable. Retry shortly.</exception>
    public async Task StepAsync(CancellationToken ct)
    {
        try
        {
            // The positions are read first: every window that they mark as closed is then in the topic for parts.
            PipelinePlaces places = await PipelinePlaces.ReadAsync(definition, streams, ct);
            int partitions = await streams.PartitionsAsync(definition.Source, ct);
            if (_merger is null || _merger.Written < places.Written)
            {
                // This task is starting, or another one has written results meanwhile.
                (_merger, _next) = (new WindowMerger(definition, places.Written), places.NextPart);
            }

            await ReadPartsAsync(_merger, ct);
            await WriteAsync(_merger, places.Earliest(partitions), ct);
        }
        catch
        {
            _merger = null;
            throw;
        }
    }

    private async Task ReadPartsAsync(WindowMerger merger, CancellationToken ct)
    {
        long end;
        do
        {
            FetchedRecords fetched = (await streams.FetchAsync(
                definition.PartsTopic, new Dictionary<int, long> { [0] = _next }, ct)).Single();
            end = fetched.End;
            if (fetched.First is { } first)
            {
                _next = first;
            }

            Take(merger, fetched.Batches.Span);
        }
        while (_next < end);
    }

    private void Take(WindowMerger merger, ReadOnlySpan<byte> batches)
    {
        while (RecordBatch.TryRead(batches, out RecordBatch batch))
        {
            batches = batches[batch.Bytes.Length..];
            var records = new RecordReader(batch.Compression == KafkaCompression.None ? batch.Payload : decompress(batch).Span);
            while (records.MoveNext())
            {
                long offset = batch.BaseOffset + records.Current.OffsetDelta;
                if (offset >= _next)
                {
                    merger.Take(offset, WindowPart.Read(records.Current.Value));
                }
            }

            _next = Math.Max(_next, batch.LastOffset + 1);
        }
    }

    private async Task WriteAsync(WindowMerger merger, long after, CancellationToken ct)
    {
        for (long written = merger.Written; ; written = merger.Written)
        {
            var results = new List<KeyValuePair<byte[], byte[]>>();
            int bytes = 0;
            while (bytes < MaxBytes && merger.Next(after) is { } result)
            {
                results.Add(KeyValuePair.Create(result.KeyFor(definition), result.ToJson(definition)));
                bytes += results[^1].Value.Length;
            }

            if (merger.Written == written)
            {
                return;
            }

            if (results.Count > 0)
            {
                await streams.WriteAsync(definition.Target, results, ct);
            }

            // This unblocks partitions that wait for the results, even if no window had records.
            await streams.CommitAsync(
                [new CommittedText(definition.PartsTopic, 0, merger.FirstNeeded(_next), new Place(0, merger.Written).Text)],
                ct);
        }
    }
}
