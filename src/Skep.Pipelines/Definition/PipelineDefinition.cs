using System.Globalization;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Measures;
using Skep.Pipelines.Passing;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Definition;

/// <summary>What a pipeline does: which records it reads, what it counts of them, and where its results go.</summary>
public sealed record PipelineDefinition
{
    // How many windows a partition may be ahead of the results.
    private const int MinAhead = 2, MaxAhead = 1000;

    // The program itself, and the records that it has just read.
    private const long FixedBytes = 128L * 1024 * 1024;

    // The records of one transaction.
    private const long MaxPassedBytes = 16 * 1024 * 1024;

    public required string Name { get; init; }

    /// <summary>The topic whose records are counted.</summary>
    public required string Source { get; init; }

    /// <summary>The topic that gets the results.</summary>
    public required string Target { get; init; }

    /// <summary>Which records are counted; null for all.</summary>
    public RecordFilter? Filter { get; init; }

    /// <summary>The field whose values are counted; null for the whole record.</summary>
    public JsonPath? Field { get; init; }

    /// <summary>Set if the pipeline passes records on. The settings of windows and sketches then mean nothing.</summary>
    public PassingRules? Passing { get; init; }

    /// <inheritdoc cref="CountingRules.IsStrict"/>
    public bool HasStrictWindows { get; init; }

    /// <summary>How many groups are counted, to list the largest; 0 to count only the first <see cref="MaxGroups"/>.</summary>
    public int GroupCapacity { get; init; }

    /// <summary>Whether the file asks for late records in the earliest open window, as before Skep 0.4.</summary>
    public bool IncludesLate { get; init; }

    /// <summary>What is counted.</summary>
    public required MeasureChoice Sketch { get; init; }

    /// <summary>The fields whose values each get their own result; null for one result.</summary>
    public Grouping? GroupBy { get; init; }

    /// <summary>The most groups that a result lists.</summary>
    public int MaxGroups { get; init; }

    /// <inheritdoc cref="CountingRules.Time"/>
    public JsonPath? Time { get; init; }

    /// <inheritdoc cref="CountingRules.Disorder"/>
    public TimeSpan Disorder { get; init; }

    /// <summary>A positive hash of the file, by which tasks notice that the pipeline was updated.</summary>
    public long Revision { get; init; }

    /// <summary>The length of a window.</summary>
    public required TimeSpan Window { get; init; }

    /// <summary>
    /// How long a partition without new records keeps its window open after its end, and how far a record's time may be ahead of the clock.
    /// </summary>
    public required TimeSpan Grace { get; init; }

    /// <summary>Where counting begins: <c>beginning</c>, <c>end</c> or a time.</summary>
    public required string Start { get; init; }

    /// <summary>How many tasks share the partitions.</summary>
    public required int Tasks { get; init; }

    /// <summary>The memory that each task may use, in bytes.</summary>
    public required long MemoryBytes { get; init; }

    /// <summary>
    /// Why its field or filter is probably a mistake that counts nothing; null if neither is. Only a new pipeline is refused for it:
    /// a stored one runs.
    /// </summary>
    public string? Problem => Field?.Problem is { } ofField ? $"field: {ofField}"
        : Filter?.Problem is { } ofFilter ? $"filter: {ofFilter}"
        : null;

    /// <summary>Whether tasks of Skep 0.2.0 would refuse or misread it.</summary>
    public bool IsNewSyntax => Field?.IsNewSyntax == true || Filter?.IsNewSyntax == true || Sketch.IsNumeric || HasNewKeys;

    internal bool HasNewKeys { get; init; }

    /// <summary>What its tasks count.</summary>
    public CountingRules Rules => new(Filter, Field, CreateMeasure, Window, Grace)
    {
        Time = Time,
        Disorder = Disorder,
        IsStrict = HasStrictWindows,
        SkipsUntimely = HasStrictWindows && !IncludesLate,
    };

    /// <summary>The most memory that a window of one partition needs, in bytes.</summary>
    public long WindowBytes => GroupBy is null ? Sketch.WindowBytes : (Math.Max(MaxGroups, GroupCapacity) + 1) * Sketch.GroupBytes;

    /// <summary>The transactional ID of the task that writes the results.</summary>
    public string MergerId => Group + ".merge";

    /// <summary>The name of its service, its config, and its consumer group.</summary>
    public string Group => GroupOf(Name);

    /// <summary>The topic where tasks leave what they counted of a window, until it is merged.</summary>
    public string PartsTopic => PartsOf(Name);

    /// <summary>The name of a pipeline's service, config and consumer group.</summary>
    public static string GroupOf(string name) => "pipeline-" + name;

    /// <summary>The topic for the parts of a pipeline's windows.</summary>
    public static string PartsOf(string name) => GroupOf(name) + ".parts";

    /// <summary>The transactional ID of the task that counts a slot's partitions.</summary>
    public string CounterId(int slot) => FormattableString.Invariant($"{Group}.{slot}");

    /// <summary>The measure of a window that has no records yet.</summary>
    public Measure CreateMeasure() => GroupBy is null ? Sketch.Create() : NewGroups(GroupBy);

    /// <inheritdoc cref="MeasureChoice.Read"/>
    public Measure ReadMeasure(ReadOnlySpan<byte> saved) => GroupBy is null ? Sketch.Read(saved) : NewGroups(GroupBy).Load(saved);

    /// <summary>With the rules of a pipeline that is created now. Its groups get a quarter of the spare memory.</summary>
    /// <param name="partitions">The partitions of the source.</param>
    public PipelineDefinition WithCurrentRules(int partitions)
    {
        long spareGroups = Math.Max(0, MemoryBytes - (this with { GroupCapacity = 0 }).BytesNeeded(partitions)) / 4
            / WindowsInMemory(partitions) / Sketch.GroupBytes;
        int capacity = (int)Math.Min(MaxGroups + spareGroups, Sketch.MaxCountedGroups);
        return this with { HasStrictWindows = Passing is null, GroupCapacity = GroupBy is null ? 0 : capacity };
    }

    /// <summary>For a pipeline that passes records on.</summary>
    public RecordPasser NewPasser(BatchDecompressor decompress) => new(Filter, Passing!, decompress, MaxPassedBytes);

    /// <summary>The memory that a task needs at most.</summary>
    /// <param name="partitions">The partitions of the source.</param>
    public long BytesNeeded(int partitions) =>
        FixedBytes + (Passing is null ? WindowsInMemory(partitions) * WindowBytes : Passing.Unique?.FilterBytes ?? 0);

    /// <summary>How many windows a partition may be ahead of the results: as many as half of the free memory holds.</summary>
    /// <param name="partitions">The partitions of the source.</param>
    public long WindowsAhead(int partitions) =>
        Math.Clamp(MinAhead + ((MemoryBytes - BytesNeeded(partitions)) / 2 / WindowBytes), MinAhead, MaxAhead);

    /// <summary>The key of a window's result in the target.</summary>
    /// <param name="start">The window's start, in milliseconds since 1970.</param>
    public string KeyOf(long start) => $"{Name}/{TimeText(start)}";

    /// <summary>A time as results have it.</summary>
    public static string TimeText(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    // The task in slot 1 also merges the windows of all partitions, each of which can have one more that is further on.
    private long WindowsInMemory(int partitions) =>
        ((((partitions + Tasks - 1) / Tasks) + partitions + 1L) * Rules.OpenWindows) + MinAhead;

    private GroupedMeasure NewGroups(Grouping grouping) => GroupCapacity > 0
        ? new(grouping, Math.Max(MaxGroups, GroupCapacity), Sketch) { Listed = MaxGroups }
        : new(grouping, MaxGroups, Sketch);
}
