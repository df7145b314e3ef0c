using System.Globalization;
using Skep.Linux;

namespace Skep.Streams.Storage;

/// <summary>A file of a log. It holds batches as clients sent them or compaction left them, and nothing else.</summary>
/// <param name="baseOffset">The offset of its first record.</param>
/// <param name="patchEnd">
/// For a patch, the offset after its last record. A patch holds repaired records that a segment has no space for.
/// </param>
internal sealed class LogSegment(long baseOffset, long? patchEnd = null)
{
    private const string PatchExtension = ".repaired";

    public long BaseOffset => baseOffset;

    public long? PatchEnd => patchEnd;

    /// <summary>Makes the name of a file that compaction has written unique, and is higher in a later one; 0 for other files.</summary>
    public long Generation { get; set; }

    public bool IsCompacted => Generation > 0;

    /// <summary>Whether it takes no more batches, even as the log's last segment.</summary>
    public bool IsClosed
    {
        get => field || IsCompacted;
        set;
    }

    /// <summary>The bytes that count; the file may be longer after a crash.</summary>
    public long Length { get; set; }

    /// <summary>The latest time of its first batch, in milliseconds since 1970; for a batch without one, when it was stored.</summary>
    public long FirstTimestamp { get; set; } = long.MinValue;

    /// <summary>The latest time of a record.</summary>
    public long MaxTimestamp { get; set; } = long.MinValue;

    /// <summary>The time by which the segment expires: the latest of a record, where one without a time counts as of its arrival.</summary>
    public long RetentionTimestamp { get; set; } = long.MinValue;

    /// <summary>Whether the file ends where the records do.</summary>
    public bool IsTrimmed { get; set; }

    public string FileName(PartitionId partition) => patchEnd is { } end
        ? string.Create(CultureInfo.InvariantCulture, $"{partition}.{baseOffset:d20}-{end:d20}{PatchExtension}")
        : IsCompacted ? string.Create(CultureInfo.InvariantCulture, $"{partition}.{baseOffset:d20}-{Generation}.compacted")
        : FileName(partition, baseOffset);

    public static string FileName(PartitionId partition, long baseOffset) =>
        string.Create(CultureInfo.InvariantCulture, $"{partition}.{baseOffset:d20}.log");

    public static string IndexName(string segment) => Path.ChangeExtension(segment, "index");

    /// <summary>The partition that a file belongs to; null for the directory's other files.</summary>
    public static PartitionId? PartitionOf(string name) =>
        name.Split('.', 2) is [{ Length: > 33 } id, _] && Guid.TryParseExact(id[..32], "n", out Guid topic)
        && int.TryParse(id.AsSpan(33), out int index) ? new PartitionId(topic, index) : null;

    /// <summary>The segment or patch that a partition's file holds; null if it holds neither.</summary>
    public static LogSegment? Parse(string name) => name.Split('.', '-') switch
    {
        [_, _, var from, "log"] when long.TryParse(from, out long offset) => new LogSegment(offset),
        [_, _, var from, var to, "repaired"] when long.TryParse(from, out long offset) && long.TryParse(to, out long end) =>
            new LogSegment(offset, end),
        [_, _, var from, var number, "compacted"]
            when long.TryParse(from, out long offset) && long.TryParse(number, out long generation) =>
            new LogSegment(offset) { Generation = generation },
        _ => null,
    };

    /// <summary>Deletes a segment's file and that of its index.</summary>
    public static void DeleteFiles(IDisk disk, string segment)
    {
        disk.DeleteIfExists(segment);
        disk.DeleteIfExists(IndexName(segment));
    }
}
