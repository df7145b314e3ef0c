using Skep.Kafka;
using Skep.Pipelines.Measures;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Counting;

/// <summary>Decompresses the records of a batch.</summary>
/// <exception cref="InvalidDataException">The batch is corrupt.</exception>
public delegate ReadOnlyMemory<byte> BatchDecompressor(in RecordBatch batch);

/// <summary>Counts records: skips those that the filter rejects, and extracts the field from the others.</summary>
/// <param name="filter">Which records are counted; null for all.</param>
/// <param name="field">Whose values are counted; null for the whole record.</param>
public sealed class RecordCounter(RecordFilter? filter, JsonPath? field, Measure measure)
{
    private readonly char[] _group = new char[measure is GroupedMeasure ? Grouping.MaxKeyLength : 0];

    public Measure Measure => measure;

    /// <summary>The outcomes of the records.</summary>
    public RecordTally Tally { get; } = new();

    /// <summary>Counts a record.</summary>
    /// <param name="hasTime">False if it lacks a valid time, and so belongs to no window.</param>
    public void Add(ReadOnlySpan<byte> record, bool hasTime = true)
    {
        RecordFate fate = Take(record, hasTime);
        Tally[fate]++;
    }

    private static RecordFate Of(JsonSearch search) => search == JsonSearch.Missing ? RecordFate.NoField : RecordFate.NotJson;

    private RecordFate Take(ReadOnlySpan<byte> record, bool hasTime)
    {
        if (filter is null && field is null && measure is not GroupedMeasure && hasTime)
        {
            return Count(record, group: default);
        }

        ReadOnlySpan<byte> json = JsonRecord.ObjectOf(record, out bool isTruncated);
        if (json.IsEmpty)
        {
            Tally.Truncated += isTruncated ? 1 : 0;
            return RecordFate.NotJson;
        }

        if (filter is not null)
        {
            JsonSearch search = filter.Check(json, out bool isTaken);
            if (!isTaken)
            {
                return search == JsonSearch.Found ? RecordFate.Filtered : Of(search);
            }
        }

        if (!hasTime)
        {
            return RecordFate.NoTime;
        }

        // The group comes first, because a field's value is valid only until the next search.
        int length = 0;
        if (measure is GroupedMeasure grouped && !grouped.Grouping.TryGetKey(json, _group, out length))
        {
            return RecordFate.NotJson;
        }

        ReadOnlySpan<byte> key = record;
        JsonSearch found = field is { } path ? path.FindKey(json, out key) : JsonSearch.Found;
        return found == JsonSearch.Found ? Count(key, _group.AsSpan(0, length)) : Of(found);
    }

    private RecordFate Count(ReadOnlySpan<byte> key, ReadOnlySpan<char> group)
    {
        if (key.Length > measure.MaxKeyBytes)
        {
            return RecordFate.KeyTooLong;
        }

        if (!measure.Accepts(key))
        {
            return RecordFate.NotNumber;
        }

        (group.IsEmpty ? measure : ((GroupedMeasure)measure).Of(group)).Add(key);
        return RecordFate.Counted;
    }
}
