namespace Skep.Pipelines.Records;

/// <summary>A condition, or several that are joined by <c>and</c> or <c>or</c>.</summary>
internal abstract class FilterExpression
{
    /// <summary>Why it is probably a mistake; null if it is none.</summary>
    public abstract string? Problem { get; }

    /// <summary>Checks a record.</summary>
    /// <returns>Whether the record has the fields that decide.</returns>
    public abstract JsonSearch Check(ReadOnlySpan<byte> record, out bool holds);
}

/// <summary>Expressions joined by <c>and</c>.</summary>
internal sealed class AllOf(FilterExpression[] terms) : FilterExpression
{
    public override string? Problem => terms.Select(static t => t.Problem).FirstOrDefault(static p => p is not null)
        ?? (Conditions.FirstOrDefault(c => Conditions.Any(c.Excludes)) is { } excluding
            ? $"the conditions on {excluding.Field.Text} exclude each other; for one of several values, write status in (500, 502)"
            : null);

    private IEnumerable<FilterCondition> Conditions => terms.OfType<FilterCondition>();

    public override JsonSearch Check(ReadOnlySpan<byte> record, out bool holds)
    {
        holds = true;
        foreach (FilterExpression term in terms)
        {
            JsonSearch search = term.Check(record, out holds);
            if (!holds)
            {
                return search;
            }
        }

        return JsonSearch.Found;
    }
}

/// <summary>Expressions joined by <c>or</c>. A record lacks their fields only if none of them can be decided.</summary>
internal sealed class AnyOf(FilterExpression[] terms) : FilterExpression
{
    public override string? Problem => terms.Select(static t => t.Problem).FirstOrDefault(static p => p is not null);

    public override JsonSearch Check(ReadOnlySpan<byte> record, out bool holds)
    {
        holds = false;
        JsonSearch result = JsonSearch.Missing;
        foreach (FilterExpression term in terms)
        {
            JsonSearch search = term.Check(record, out holds);
            if (holds)
            {
                return JsonSearch.Found;
            }

            result = result == JsonSearch.Missing ? search : result;
        }

        return result;
    }
}
