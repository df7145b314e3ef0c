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
    private PartReader? _parts;
    private int _partitions;

    // The windows before this time are complete once the reader has caught up.
    private long? _closedBefore;

    /// <summary>Reads the parts that there are, and writes the results that are complete.</summary>
    /// <exception cref="IOException">A broker is unreachable. Retry shortly.</exception>
    public async Task StepAsync(CancellationToken ct)
    {
        try
        {
            if (_merger is null)
            {
                await streams.FenceAsync(ct);
            }

            // The positions are read first: every window that they mark as closed is then in the topic for parts.
            PipelinePlaces places = await PipelinePlaces.ReadAsync(definition, streams, ct);
            int partitions = await streams.PartitionsAsync(definition.Source, ct);
            if (_merger is null || _merger.Written < places.Written || partitions != _partitions)
            {
                // This task is starting, another one has written results meanwhile, or a new partition can add to closed windows.
                (_merger, _closedBefore, _partitions) = (new WindowMerger(definition, places.Written), null, partitions);
                _parts = new PartReader(definition.PartsTopic, places.NextPart, streams, decompress, _merger.Take);
            }

            _closedBefore ??= places.Earliest(partitions);
            if (await _parts!.TryCatchUpAsync(ct))
            {
                await WriteAsync(_merger, _closedBefore.Value, places.Revision, ct);
                _closedBefore = null;
            }
        }
        catch
        {
            _merger = null;
            throw;
        }
    }

    private async Task WriteAsync(WindowMerger merger, long after, long revision, CancellationToken ct)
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

            // The position unblocks partitions that wait for the results, even if no window had records.
            CommittedText place = PipelinePlaces.OfMerger(definition, merger.FirstNeeded(_parts!.Next), merger.Written, revision);
            await streams.WriteAsync(definition.Target, results, [place], ct);
        }
    }
}
