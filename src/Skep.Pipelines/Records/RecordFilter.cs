namespace Skep.Pipelines.Records;

/// <summary>
/// Which records are counted: conditions on fields of JSON objects, all of which must hold, such as
/// <c>status &gt;= 500 and path starts with /shop</c>.
/// </summary>
public sealed class RecordFilter
{
    private const int MaxConditions = 16;

    private readonly FilterCondition[] _conditions;

    private RecordFilter(string text, FilterCondition[] conditions) => (Text, _conditions) = (text, conditions);

    /// <summary>The filter as it was written.</summary>
    public string Text { get; }

    /// <summary>Why the filter is probably a mistake that matches no record; null if it is none.</summary>
    public string? Problem => _conditions.Select(static c => c.Problem).FirstOrDefault(static p => p is not null)
        ?? (Array.Find(_conditions, c => _conditions.Any(c.Excludes)) is { } excluding
            ? $"the conditions on {excluding.Field.Text} exclude each other; for one of several values, write status = 500, 502"
            : null);

    /// <summary>Whether Skep 0.2.0 refuses it, or selects other records with it.</summary>
    internal bool IsNewSyntax => _conditions.Any(static c => c.IsNewSyntax);

    /// <summary>Reads a filter.</summary>
    /// <exception cref="FormatException">It is invalid; the message says what was expected.</exception>
    public static RecordFilter Parse(string text)
    {
        var conditions = new List<FilterCondition>();
        ReadOnlySpan<char> rest = text.AsSpan().Trim();
        do
        {
            conditions.Add(FilterCondition.Read(ref rest));
        }
        while (!rest.IsEmpty);
        return conditions.Count <= MaxConditions
            ? new RecordFilter(text, [.. conditions])
            : throw new FormatException($"a filter has at most {MaxConditions} conditions, not {conditions.Count}");
    }

    /// <summary>Whether a record is to be counted.</summary>
    /// <param name="isTaken">Whether all conditions hold.</param>
    /// <returns>Whether the record has the fields that decide.</returns>
    public JsonSearch Check(ReadOnlySpan<byte> record, out bool isTaken)
    {
        isTaken = false;
        foreach (FilterCondition condition in _conditions)
        {
            JsonSearch search = condition.Check(record, out bool holds);
            if (!holds)
            {
                return search;
            }
        }

        isTaken = true;
        return JsonSearch.Found;
    }
}
