using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Measures;

namespace Skep.Pipelines.Merging;

/// <summary>
/// Merges the parts of each window, in the order of the topic that holds them. So a repeated merge gives the same result.
/// </summary>
/// <param name="written">The results of all windows before this time are written.</param>
public sealed class WindowMerger(PipelineDefinition definition, long written)
{
    private readonly SortedDictionary<long, OpenWindow> _open = [];

    /// <summary>The results of all windows before this time are written.</summary>
    public long Written { get; private set; } = written;

    public int OpenWindows => _open.Count;

    /// <summary>The first part that is in no written result.</summary>
    /// <param name="next">The offset of the next part.</param>
    public long FirstNeeded(long next) => _open.Count == 0 ? next : _open.Values.Min(static w => w.FirstPart);

    /// <summary>Adds a part. A repeated one changes nothing.</summary>
    /// <param name="offset">Its offset in the topic for parts.</param>
    /// <exception cref="InvalidDataException">What it counted cannot be read.</exception>
    public void Take(long offset, WindowPart part)
    {
        if (part.Start < Written)
        {
            return;
        }

        if (!_open.TryGetValue(part.Start, out OpenWindow? window))
        {
            _open[part.Start] = window = new OpenWindow(offset, definition.CreateMeasure());
        }

        if (window.Parts.Add((part.Partition, part.Ahead)))
        {
            long first = window.Offsets.TryGetValue(part.Partition, out OffsetRange earlier) ? earlier.First : part.First;
            window.Offsets[part.Partition] = new OffsetRange(part.Partition, first, part.End - 1);
            window.Measure.Merge(definition.ReadMeasure(part.Measure.Span));
            window.Tally.Add(part.Tally);
        }
    }

    /// <summary>Returns the earliest window that no partition can add to, and forgets it; null if there is none.</summary>
    /// <param name="after">The start of the earliest window that any partition can add to.</param>
    public WindowResult? Next(long after)
    {
        if (_open.Count > 0 && _open.First() is var (start, window) && start < after)
        {
            _open.Remove(start);
            Written = start + (long)definition.Window.TotalMilliseconds;
            return new WindowResult(start, window.Measure, window.Tally, [.. window.Offsets.Values]);
        }

        Written = Math.Max(Written, after);
        return null;
    }

    private sealed record OpenWindow(long FirstPart, Measure Measure)
    {
        public RecordTally Tally { get; } = new();

        public HashSet<(int Partition, long Ahead)> Parts { get; } = [];

        public SortedDictionary<int, OffsetRange> Offsets { get; } = [];
    }
}
