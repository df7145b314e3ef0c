using System.Text.Json;
using System.Text.RegularExpressions;

namespace Skep.Pipelines.Records;

/// <summary>A condition on one field: <c>status &gt;= 500</c>.</summary>
internal sealed partial class FilterCondition : FilterExpression
{
    private readonly string _comparison;

    // The field is compared with each: it must match one, or with != none.
    private readonly FilterValue[] _values;

    public FilterCondition(JsonPath field, string comparison, FilterValue[] values, string? unquoted)
    {
        (Field, _values) = (field, values);
        _comparison = comparison switch { "==" => "=", "<>" => "!=", _ => comparison };
        if (IsOrder && values is not [{ Number: not null }])
        {
            throw new FormatException($"{field.Text} {comparison} {unquoted ?? "\"…\""}: expected a number after {comparison}");
        }

        Problem = field.Problem ?? values.Where(static v => !v.IsQuoted).Select(v => ProblemOf(v.Text)).FirstOrDefault(
            static p => p is not null);
    }

    public JsonPath Field { get; }

    public override string? Problem { get; }

    /// <summary>Whether Skep 0.2.0 refuses it, or selects other records with it.</summary>
    public bool IsNewSyntax => Field.IsNewSyntax || _values.Length > 1 || ComparesWithNull
        || (IsEquality && _values[0] is { IsBoolean: true, Bytes: var word } && word.AsSpan().ContainsAnyInRange((byte)'A', (byte)'Z'));

    private bool IsOrder => _comparison[0] is '<' or '>';

    private bool IsEquality => _comparison is "=" or "!=";

    private bool ComparesWithNull => IsEquality && Array.Exists(_values, static v => v.IsNull);

    public override JsonSearch Check(ReadOnlySpan<byte> record, out bool holds)
    {
        JsonSearch search = Field.Find(record, out ReadOnlySpan<byte> value, out JsonTokenType type);
        if (search == JsonSearch.Missing && ComparesWithNull)
        {
            holds = (type is JsonTokenType.None or JsonTokenType.Null) == (_comparison == "=");
            return JsonSearch.Found;
        }

        holds = search == JsonSearch.Found && Holds(value);
        return search;
    }

    /// <summary>Whether the other condition fails for every value for which this one holds.</summary>
    public bool Excludes(FilterCondition other) => Field.Text == other.Field.Text && _comparison switch
    {
        "=" => (other.IsEquality || other.IsOrder) && !_values.Any(v => v.IsBoolean || other.Holds(v.Bytes)),
        ">" or ">=" when other._comparison is "<" or "<=" => _values[0].Number > other._values[0].Number
            || (_values[0].Number == other._values[0].Number && (_comparison, other._comparison) is not (">=", "<=")),
        _ => false,
    };

    [GeneratedRegex(@"^[\[(]?[0-9]+(\s*[,|]\s*[0-9]+)+[\])]?$")]
    private static partial Regex OtherList();

    [GeneratedRegex(@"^[0-9]+\.\.[0-9]+$|^[0-9](xx|XX)$")]
    private static partial Regex RangeOrWildcard();

    private string? ProblemOf(string value)
    {
        string? advice = IsEquality && OtherList().IsMatch(value) ? "write a list as 500, 502 or as \"GET\", \"POST\""
            : IsEquality && RangeOrWildcard().IsMatch(value) ? "there are no ranges or wildcards: use <, >, starts with or ends with"
            : value.EndsWith(" or", StringComparison.Ordinal) ? "a condition is missing after \"or\""
            : null;
        return advice is null ? null : $"{value} would be compared as one string; {advice}. To match it literally, write \"{value}\"";
    }

    private bool Holds(ReadOnlySpan<byte> value)
    {
        foreach (FilterValue wanted in _values)
        {
            if (Matches(value, wanted))
            {
                return _comparison != "!=";
            }
        }

        return _comparison == "!=";
    }

    private bool Matches(ReadOnlySpan<byte> value, FilterValue wanted) => _comparison switch
    {
        "=" or "!=" => wanted.IsEqualTo(value),
        "starts with" => value.StartsWith(wanted.Bytes),
        "ends with" => value.EndsWith(wanted.Bytes),
        "contains" => value.IndexOf(wanted.Bytes) >= 0,
        ">=" => FilterValue.NumberOf(value) >= wanted.Number,
        "<=" => FilterValue.NumberOf(value) <= wanted.Number,
        ">" => FilterValue.NumberOf(value) > wanted.Number,
        _ => FilterValue.NumberOf(value) < wanted.Number,
    };
}
