using System.Buffers;
using System.Text.RegularExpressions;

namespace Skep.Pipelines.Records;

/// <summary>Parses a filter by recursive descent. <c>and</c> binds more tightly than <c>or</c>.</summary>
/// <param name="hasBrackets">Whether a bracket before a condition opens a group.</param>
internal sealed partial class FilterParser(string text, bool hasBrackets)
{
    private const int MaxConditions = 64, MaxDepth = 16, MaxValues = 1000;
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    // The longer ones first, since each is compared with the beginning of the text.
    private static readonly string[] Comparisons = [">=", "<=", "!=", "<>", "==", ">", "<", "=", "starts with ", "ends with ", "contains "];

    private static readonly SearchValues<char> EndOfName = SearchValues.Create(" \t<>=!");

    // Users try these operators, and rarely mean them literally.
    private static readonly string[] Unknown = ["&&", "||"];

    private string _rest = text.Trim();
    private string _condition = "";
    private int _conditions;
    private int _depth;
    private bool _hasOperators;
    private bool _hasStrayBracket;

    /// <summary>Whether Skep 0.2.0 refuses what was parsed, or selects other records with it.</summary>
    public bool IsNewSyntax { get => field || _hasOperators || _conditions > 16; private set; }

    /// <exception cref="FormatException">The filter is invalid.</exception>
    public FilterExpression Parse()
    {
        FilterExpression expression = Alternatives();
        return _rest.Length > 0 ? throw Wrong($"expected \"and\", \"or\" or the end, not \"{_rest}\"")
            : _hasStrayBracket && _hasOperators
                ? throw new FormatException("a \")\" has no \"(\": remove it, or put the value that contains it in quotes")
            : expression;
    }

    // With a space after each comma, since 1,000 and 1,5 are single numbers to some.
    [GeneratedRegex(@"^-?[0-9]+(\.[0-9]+)?(\s*,\s+-?[0-9]+(\.[0-9]+)?)+$")]
    private static partial Regex NumberList();

    [GeneratedRegex(@"^(?<not>not\s+)?in\s*(?<open>[(\[])", RegexOptions.IgnoreCase)]
    private static partial Regex ListStart();

    // "or(" joins only before a condition, so that a value such as "gold or(ange)" stays one.
    [GeneratedRegex(@" or | (or|and)(?=\([^)]*([<>=]| (in|with|contains)\b))", RegexOptions.IgnoreCase)]
    private static partial Regex Joiner();

    private static int IndexOfUnmatchedBracket(string value)
    {
        for (int i = 0, open = 0; i < value.Length; i++)
        {
            open += value[i] switch { '(' => 1, ')' => -1, _ => 0 };
            if (open < 0)
            {
                return i;
            }
        }

        return -1;
    }

    private FilterExpression Alternatives()
    {
        FilterExpression[] terms = Joined("or", () => new AllOf(Joined("and", Term)));
        _hasOperators |= terms.Length > 1;
        return terms is [var only] ? only : new AnyOf(terms);
    }

    private FilterExpression[] Joined(string word, Func<FilterExpression> read)
    {
        List<FilterExpression> terms = [read()];
        while (_rest.StartsWith(word, AnyCase) && _rest.AsSpan(word.Length) is [] or [' ' or '\t' or '(', ..])
        {
            Take(word.Length);
            terms.Add(_rest.Length > 0 ? read() : throw Wrong($"expected a condition after \"{word}\""));
        }

        return [.. terms];
    }

    private FilterExpression Term()
    {
        // A name such as (none) closes its own bracket.
        ReadOnlySpan<char> name = _rest.AsSpan(0, NameLength());
        if (!hasBrackets || name is not ['(', ..] || name.Count('(') == name.Count(')'))
        {
            FilterCondition condition = ++_conditions <= MaxConditions
                ? Condition()
                : throw new FormatException($"a filter has at most {MaxConditions} conditions; list values with in (a, b)");
            IsNewSyntax |= condition.IsNewSyntax;
            return condition;
        }

        if (++_depth > MaxDepth)
        {
            throw new FormatException($"a filter has at most {MaxDepth} levels of brackets");
        }

        Take(1);
        FilterExpression inner = Alternatives();
        (_depth, _hasOperators) = (_depth - 1, true);
        return TryTake(')') ? inner : throw Wrong("a bracket is never closed: expected \")\"");
    }

    private FilterCondition Condition()
    {
        _condition = _rest;
        string name = Quoted() ?? Take(NameLength());
        if (name.Length > 0 && ListStart().Match(_rest) is { Success: true } list)
        {
            Take(list.Length);
            _hasOperators = true;
            return new FilterCondition(
                new JsonPath(name), list.Groups["not"].Success ? "!=" : "=", ListItems(list.Groups["open"].Value == "(" ? ')' : ']'), null);
        }

        if (name.Length == 0 || Array.Find(Comparisons, c => _rest.StartsWith(c, AnyCase)) is not { } comparison)
        {
            throw new FormatException(
                $"\"{_condition}\" is not a condition: expected a field, a comparison (= != < <= > >=, in, starts with, ends with, "
                + "contains) and a value, for instance status >= 500 and method in (GET, POST)");
        }

        Take(comparison.Length);
        if (Quoted() is { } first)
        {
            List<FilterValue> values = [new(first, isQuoted: true)];
            while (TryTake(','))
            {
                values.Add(new FilterValue(Quoted() ?? throw Wrong("expected a value in quotes after the comma"), isQuoted: true));
            }

            return new FilterCondition(new JsonPath(name), comparison.TrimEnd(), [.. values], null);
        }

        string value = Unquoted();
        string[] items = comparison[0] is '=' or '!' or '<' or '>' && NumberList().IsMatch(value)
            ? value.Split(',', StringSplitOptions.TrimEntries)
            : [value];
        return new FilterCondition(
            new JsonPath(name), comparison.TrimEnd(), [.. items.Select(static i => new FilterValue(i, isQuoted: false))], value);
    }

    private FilterValue[] ListItems(char closer)
    {
        var values = new List<FilterValue>();
        do
        {
            values.Add(Quoted() is { } quoted ? new FilterValue(quoted, isQuoted: true)
                : _rest.AsSpan().IndexOfAny(',', closer) is > 0 and int end ? new FilterValue(Take(end).TrimEnd(), isQuoted: false)
                : throw Wrong($"expected a value and then a comma or \"{closer}\""));
        }
        while (values.Count <= MaxValues && TryTake(','));
        return values.Count > MaxValues ? throw new FormatException($"a list has at most {MaxValues} values")
            : TryTake(closer) ? [.. values]
            : throw Wrong($"expected a comma or \"{closer}\" after each value");
    }

    // The value extends to the next "and" or "or", or to the bracket that closes its group.
    private string Unquoted()
    {
        string value = (_rest.IndexOf(" and ", AnyCase) is >= 0 and int end ? _rest[..end] : _rest).TrimEnd();
        value = Joiner().Match(value) is { Success: true } joiner ? value[..joiner.Index] : value;
        int bracket = IndexOfUnmatchedBracket(value);
        _hasStrayBracket |= bracket >= 0 && _depth == 0;
        value = Take(bracket >= 0 && _depth > 0 ? bracket : value.Length).TrimEnd();
        if (value.EndsWith(" and", AnyCase))
        {
            throw Wrong("expected a condition after \"and\"");
        }

        if (value.Length == 0)
        {
            throw Wrong("a value is missing; write \"\" for an empty string");
        }

        string? unknown = value[0] is '=' or '<' or '>' or '!' or '~' ? value[..1] : Array.Find(Unknown, u => value.Contains(u, AnyCase));
        return unknown is null ? value : throw Wrong(
            $"a filter has no \"{unknown}\" here: join conditions with \"and\" or \"or\", compare with = != < <= > >=, in, starts with, "
            + $"ends with or contains, and put a value that contains \"{unknown}\" in quotes");
    }

    private string? Quoted()
    {
        string closers = _rest.Length == 0 ? "" : QuoteMarks.ClosersOf(_rest[0]);
        return closers.Length == 0 ? null
            : _rest.AsSpan(1).IndexOfAny(closers) is >= 0 and int length ? Take(length + 2)[1..^1]
            : throw new FormatException($"the quote before {_rest[1..]} is never closed");
    }

    private int NameLength() => _rest.AsSpan().IndexOfAny(EndOfName) is >= 0 and int end ? end : _rest.Length;

    private bool TryTake(char wanted) => _rest.StartsWith(wanted) && Take(1).Length > 0;

    // Also skips the spaces that follow.
    private string Take(int length)
    {
        string taken = _rest[..length];
        _rest = _rest[length..].TrimStart();
        return taken;
    }

    private FormatException Wrong(string what) => new($"\"{_condition}\": {what}");
}
