using Skep.Pipelines.Measures;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Counting;

/// <summary>What is counted of a topic's records.</summary>
/// <param name="Filter">Which records; null for all.</param>
/// <param name="Field">The field whose values are counted; null for the whole record.</param>
/// <param name="Create">Makes the measure of a window.</param>
/// <param name="Window">The length of a window.</param>
/// <param name="Grace">How long a window waits for its last records, and how far a record's time may be ahead of the clock.</param>
/// <param name="LeavesOutLate">Whether records from before the window are only reported as late, and not counted.</param>
public sealed record CountingRules(
    RecordFilter? Filter, JsonPath? Field, Func<Measure> Create, TimeSpan Window, TimeSpan Grace, bool LeavesOutLate = false)
{
    /// <summary>The field with a record's time; null for its timestamp.</summary>
    public JsonPath? Time { get; init; }

    /// <summary>How much older than an earlier record of its partition a record may be, and still count in its own window.</summary>
    public TimeSpan Disorder { get; init; }

    /// <summary>Whether a record that is far ahead of those before it moves the time only if the next one confirms it.</summary>
    public bool IsStrict { get; init; }

    /// <summary>Whether records from before or after the open windows are skipped, instead of counting in the earliest.</summary>
    public bool SkipsUntimely { get; init; }

    /// <summary>How many windows of a partition can be open at once.</summary>
    public int OpenWindows => 1 + (int)((Disorder.Ticks + Window.Ticks - 1) / Window.Ticks);
}
