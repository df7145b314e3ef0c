using System.Text.Json;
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
    public Measure Measure => measure;

    /// <summary>The outcomes of the records.</summary>
    public RecordTally Tally { get; } = new();

    /// <summary>Counts a record.</summary>
    public void Add(ReadOnlySpan<byte> record)
    {
        RecordFate fate = Take(record);
        Tally[fate]++;
    }

    private static RecordFate Of(JsonSearch search) => search == JsonSearch.Missing ? RecordFate.NoField : RecordFate.NotJson;

    // So that 1.0 and 1 are one key, as they are equal in a filter.
    private static ReadOnlySpan<byte> WithoutTrailingZeros(ReadOnlySpan<byte> number) =>
        number.Contains((byte)'.') && !number.ContainsAny("eE"u8) ? number.TrimEnd((byte)'0').TrimEnd((byte)'.') : number;

    private RecordFate Take(ReadOnlySpan<byte> record)
    {
        if (filter is null && field is null)
        {
            return Count(record);
        }

        ReadOnlySpan<byte> json = JsonRecord.ObjectOf(record);
        if (filter is not null)
        {
            JsonSearch search = filter.Check(json, out bool isTaken);
            if (!isTaken)
            {
                return search == JsonSearch.Found ? RecordFate.Filtered : Of(search);
            }
        }

        if (field is not { } path)
        {
            return Count(record);
        }

        JsonSearch found = path.Find(json, out ReadOnlySpan<byte> key, out JsonTokenType type);
        return found == JsonSearch.Found ? Count(type == JsonTokenType.Number ? WithoutTrailingZeros(key) : key) : Of(found);
    }

    private RecordFate Count(ReadOnlySpan<byte> key)
    {
        if (key.Length > measure.MaxKeyBytes)
        {
            return RecordFate.KeyTooLong;
        }

        measure.Add(key);
        return RecordFate.Counted;
    }
}
