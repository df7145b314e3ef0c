using System.Text.Json;

namespace Skep.Pipelines.Counting;

/// <summary>The outcome of a record.</summary>
public enum RecordFate
{
    Counted,

    /// <summary>The filter leaves it out.</summary>
    Filtered,

    /// <summary>It is not a JSON object, though the filter or the field needs one.</summary>
    NotJson,

    /// <summary>It lacks the field that is counted, or one that the filter needs.</summary>
    NoField,

    /// <summary>Its key is longer than the sketch's limit.</summary>
    KeyTooLong,

    /// <summary>It is compressed by a codec that is not known.</summary>
    UnknownCodec,

    /// <summary>Its batch is corrupt.</summary>
    Corrupt,

    /// <summary>The topic had deleted it before it was counted.</summary>
    Deleted,

    /// <summary>Its field is not a number, though the statistics need one.</summary>
    NotNumber,

    /// <summary>Its time field is missing or invalid.</summary>
    NoTime,

    /// <summary>Its window had closed.</summary>
    Late,

    /// <summary>Its time is far ahead of the clock, or of the records around it.</summary>
    Early,
}

/// <summary>The number of records read, by outcome.</summary>
public sealed class RecordTally
{
    private static readonly (RecordFate Fate, string Name, string Text)[] Reasons =
    [
        (RecordFate.NotJson, "not_json", "no JSON object"),
        (RecordFate.NoField, "no_field", "without the field"),
        (RecordFate.KeyTooLong, "key_too_long", "with a value that is too long"),
        (RecordFate.UnknownCodec, "unknown_codec", "compressed by an unknown codec"),
        (RecordFate.Corrupt, "damaged", "in a corrupt batch"),
        (RecordFate.Deleted, "deleted", "deleted before they were counted"),
        (RecordFate.NotNumber, "not_number", "with a value that is not a number"),
        (RecordFate.NoTime, "no_time", "without a valid time"),
        (RecordFate.Late, "late", "late"),
        (RecordFate.Early, "early", "far ahead of the others or of the clock"),
    ];

    private readonly long[] _counts = new long[(int)RecordFate.Early + 1];

    public long Records => Sum(_counts);

    /// <summary>The records that were left out because something is wrong with them.</summary>
    public long Skipped => Sum(_counts.AsSpan((int)RecordFate.NotJson));

    /// <summary>The records whose time was before the window that they were counted in.</summary>
    public long Late { get; set; }

    /// <summary>The records whose time was after it, since their producer's clock is ahead.</summary>
    public long Early { get; set; }

    /// <summary>Those among <see cref="RecordFate.NotJson"/> whose object begins but does not end.</summary>
    public long Truncated { get; set; }

    /// <summary>The counts of the outcomes that Skep 0.2.0 knows, to save them.</summary>
    internal Span<long> Counts => _counts.AsSpan(0, (int)RecordFate.Deleted + 1);

    /// <summary>The number of records with an outcome.</summary>
    public long this[RecordFate fate] { get => _counts[(int)fate]; set => _counts[(int)fate] = value; }

    /// <summary>Adds the counts of another one.</summary>
    public void Add(RecordTally other)
    {
        (Late, Early, Truncated) = (Late + other.Late, Early + other.Early, Truncated + other.Truncated);
        for (int i = 0; i < _counts.Length; i++)
        {
            _counts[i] += other._counts[i];
        }
    }

    /// <summary>Writes the counts as fields of the JSON object that is open.</summary>
    public void Write(Utf8JsonWriter writer)
    {
        writer.WriteNumber("records", Records);
        writer.WriteNumber("counted", this[RecordFate.Counted]);
        writer.WriteNumber("filtered", this[RecordFate.Filtered]);
        writer.WriteStartObject("skipped");
        foreach ((RecordFate fate, string name, _) in Reasons.Where(r => r.Fate <= RecordFate.Deleted || this[r.Fate] > 0))
        {
            writer.WriteNumber(name, this[fate]);
        }

        writer.WriteEndObject();
        if (Truncated > 0)
        {
            writer.WriteNumber("truncated", Truncated);
        }
    }

    /// <summary>Describes the skipped records: each reason with its count.</summary>
    public IEnumerable<string> Explain() =>
        Reasons.Where(r => this[r.Fate] > 0).Select(r => FormattableString.Invariant($"{this[r.Fate]:N0} {r.Text}")
            + (r.Fate == RecordFate.NotJson && Truncated > 0 ? FormattableString.Invariant($" ({Truncated:N0} truncated)") : ""));

    private static long Sum(ReadOnlySpan<long> counts)
    {
        long sum = 0;
        foreach (long count in counts)
        {
            sum += count;
        }

        return sum;
    }
}
