using System.Buffers;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Skep.Pipelines.Records;

/// <summary>A condition on one field: <c>status &gt;= 500</c>.</summary>
internal sealed partial class FilterCondition
{
    private const string And = " and ";

    // The longer ones first, since each is compared with the beginning of the text.
    private static readonly string[] Comparisons = [">=", "<=", "!=", "<>", "==", ">", "<", "=", "starts with ", "ends with ", "contains "];

    private static readonly SearchValues<char> EndOfName = SearchValues.Create(" \t<>=!");

    // Users try these operators, and rarely mean them literally.
    private static readonly string[] Unknown = [" or ", "&&", "||"];

    private readonly string _comparison;

    // The field is compared with each: it must match one, or with != none.
    private readonly FilterValue[] _values;

    private FilterCondition(JsonPath field, string comparison, FilterValue[] values, string? unquoted)
    {
        (Field, _values) = (field, values);
        _comparison = comparison switch { "==" => "=", "<>" => "!=", _ => comparison };
        if (IsOrder && values is not [{ Number: not null }])
        {
            throw new FormatException($"{field.Text} {comparison} {unquoted ?? "\"…\""}: expected a number after {comparison}");
        }

        Problem = field.Problem ?? (values.Length == 1 && unquoted is not null ? ProblemOf(unquoted) : null);
    }

    public JsonPath Field { get; }

    /// <summary>Why the condition is probably a mistake; null if it is none.</summary>
    public string? Problem { get; }

    /// <summary>Whether Skep 0.2.0 refuses it, or selects other records with it.</summary>
    public bool IsNewSyntax => Field.IsNewSyntax || _values.Length > 1 || ComparesWithNull
        || (IsEquality && _values[0] is { IsBoolean: true, Bytes: var word } && word.AsSpan().ContainsAnyInRange((byte)'A', (byte)'Z'));

    private bool IsOrder => _comparison[0] is '<' or '>';

    private bool IsEquality => _comparison is "=" or "!=";

    private bool ComparesWithNull => IsEquality && _values[0].IsNull;

    /// <summary>Reads a condition, and the "and" after it.</summary>
    /// <exception cref="FormatException">The text does not begin with one.</exception>
    public static FilterCondition Read(ref ReadOnlySpan<char> text)
    {
        string whole = text.ToString();
        string field = FieldName(ref text);
        ReadOnlySpan<char> rest = text.TrimStart();
        string comparison = "";
        foreach (string known in Comparisons)
        {
            if (rest.StartsWith(known, StringComparison.OrdinalIgnoreCase))
            {
                comparison = known;
                break;
            }
        }

        if (field.Length == 0 || comparison.Length == 0)
        {
            throw new FormatException(
                $"\"{whole}\" is not a condition: expected a field, a comparison (= != < <= > >=, starts with, ends with, contains) and a "
                + "value, for instance status >= 500 and path starts with /shop");
        }

        text = rest[comparison.Length..].TrimStart();
        if (QuotedValues(ref text, whole) is { } quoted)
        {
            return new FilterCondition(new JsonPath(field), comparison.TrimEnd(), quoted, null);
        }

        string value = UnquotedValue(ref text, whole);
        string[] items = comparison[0] is '=' or '!' or '<' or '>' && NumberList().IsMatch(value)
            ? value.Split(',', StringSplitOptions.TrimEntries)
            : [value];
        return new FilterCondition(
            new JsonPath(field), comparison.TrimEnd(), [.. items.Select(static i => new FilterValue(i, isQuoted: false))], value);
    }

    /// <summary>Checks a record.</summary>
    /// <returns>Whether the record has the field.</returns>
    public JsonSearch Check(ReadOnlySpan<byte> record, out bool holds)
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

    // With a space after each comma, since 1,000 and 1,5 are single numbers to some.
    [GeneratedRegex(@"^-?[0-9]+(\.[0-9]+)?(\s*,\s+-?[0-9]+(\.[0-9]+)?)+$")]
    private static partial Regex NumberList();

    [GeneratedRegex(@"^[\[(]?[0-9]+(\s*[,|]\s*[0-9]+)+[\])]?$")]
    private static partial Regex OtherList();

    [GeneratedRegex(@"^[0-9]+\.\.[0-9]+$|^[0-9](xx|XX)$")]
    private static partial Regex RangeOrWildcard();

    private string? ProblemOf(string value)
    {
        string? advice = IsEquality && OtherList().IsMatch(value) ? "write a list as 500, 502 or as \"GET\", \"POST\""
            : IsEquality && RangeOrWildcard().IsMatch(value) ? "there are no ranges or wildcards: use <, >, starts with or ends with"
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

    // A name ends at a space or a comparison, unless it is in quotes.
    private static string FieldName(ref ReadOnlySpan<char> text)
    {
        if (Quoted(ref text) is { } quoted)
        {
            return quoted;
        }

        int end = text.IndexOfAny(EndOfName);
        string name = (end < 0 ? text : text[..end]).ToString();
        text = end < 0 ? default : text[end..];
        return name;
    }

    // One value in quotes, or several with commas between them; null if the text begins with no quote.
    private static FilterValue[]? QuotedValues(ref ReadOnlySpan<char> text, string whole)
    {
        var values = new List<FilterValue>();
        while (Quoted(ref text) is { } quoted)
        {
            values.Add(new FilterValue(quoted, isQuoted: true));
            ReadOnlySpan<char> behind = text.TrimStart();
            if (behind is not [',', ..])
            {
                text = behind.IsEmpty ? default
                    : behind.StartsWith(And.AsSpan(1), StringComparison.OrdinalIgnoreCase) ? behind[(And.Length - 1)..].TrimStart()
                    : throw new FormatException($"\"{whole}\": expected \"and\" or the end after the quotes, not \"{behind}\"");
                return [.. values];
            }

            text = behind[1..].TrimStart();
        }

        return values.Count == 0 ? null : throw new FormatException($"\"{whole}\": expected a value in quotes after the comma");
    }

    // The value extends to the next "and".
    private static string UnquotedValue(ref ReadOnlySpan<char> text, string whole)
    {
        int end = text.IndexOf(And, StringComparison.OrdinalIgnoreCase);
        string value = (end < 0 ? text : text[..end]).Trim().ToString();
        text = end < 0 ? default : text[(end + And.Length)..].TrimStart();
        if (value.EndsWith(And.TrimEnd(), StringComparison.OrdinalIgnoreCase))
        {
            throw new FormatException($"\"{whole}\": expected a condition after \"and\"");
        }

        if (value.Length == 0)
        {
            throw new FormatException($"\"{whole}\": a value is missing; write \"\" for an empty string");
        }

        string? unknown = value[0] is '=' or '<' or '>' or '!' or '~'
            ? value[..1]
            : Array.Find(Unknown, u => value.Contains(u, StringComparison.OrdinalIgnoreCase))?.Trim();
        return unknown is null ? value : throw new FormatException(
            $"\"{whole}\": a filter has no \"{unknown}\" here: join conditions with \"and\", compare with = != < <= > >=, starts with, "
            + $"ends with or contains, and put a value that contains \"{unknown}\" in quotes");
    }

    private static string? Quoted(ref ReadOnlySpan<char> text)
    {
        string closers = text.IsEmpty ? "" : QuoteMarks.ClosersOf(text[0]);
        if (closers.Length == 0)
        {
            return null;
        }

        int end = text[1..].IndexOfAny(closers);
        if (end < 0)
        {
            throw new FormatException($"the quote before {text[1..]} is never closed");
        }

        string inside = text[1..(end + 1)].ToString();
        text = text[(end + 2)..];
        return inside;
    }
}
