using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Merging;

namespace Skep.Pipelines.Running;

/// <summary>Runs a pipeline in memory, over one partition after the other, and keeps the latest windows.</summary>
/// <param name="nowMs">The time, in milliseconds since 1970.</param>
public sealed class PipelineTrial(PipelineDefinition definition, int maxWindows, BatchDecompressor decompress, long nowMs)
{
    private readonly WindowMerger _merger = new(definition, written: 0);

    /// <summary>The outcomes of all records, including those in earlier windows.</summary>
    public RecordTally Tally { get; } = new();

    /// <summary>Counts a partition from one offset until it has reached another.</summary>
    /// <param name="fetchAsync">Returns at least one batch from an offset on.</param>
    public async Task CountAsync(int partition, long from, long end, Func<long, Task<ReadOnlyMemory<byte>>> fetchAsync)
    {
        var counter = new PartitionCounter(definition.Rules, partition, new Place(from, 0), decompress);
        while (counter.Next < end || counter.AcceptSuspect(nowMs))
        {
            long first = counter.Next;
            ReadOnlyMemory<byte> batches = first < end ? await fetchAsync(first) : default;
            counter.Take(batches.Span, nowMs);
            while (counter.HasEnded)
            {
                Merge(counter);
                counter.Begin();

                // A window may end before a record of an earlier fetch.
                counter.Take(counter.Next >= first ? batches.Span : default, nowMs);
            }
        }

        counter.OpenForTimeless(nowMs);
        if (counter.IsOpen)
        {
            Merge(counter);
        }
    }

    /// <summary>Closes all windows, and returns their results in order of time.</summary>
    public IEnumerable<WindowResult> Finish()
    {
        while (_merger.Next(long.MaxValue) is { } result)
        {
            yield return result;
        }
    }

    private void Merge(PartitionCounter counter)
    {
        foreach (WindowPart part in counter.Parts())
        {
            Tally.Add(part.Tally);
            _merger.Take(0, part);
            if (_merger.OpenWindows > maxWindows)
            {
                _ = _merger.Next(long.MaxValue);
            }
        }
    }
}
