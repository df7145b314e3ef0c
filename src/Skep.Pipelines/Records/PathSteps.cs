using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Skep.Pipelines.Records;

/// <summary>
/// A path as JSONPath, jq or JSON Pointer write it: <c>$.user.id</c>, <c>tags[0]</c>, <c>tags.0</c>, <c>user["id"]</c>, <c>/user/id</c>.
/// </summary>
internal sealed class PathSteps
{
    // Each step is a name in an object. One that is a number is also an index in an array; the others have the index -1.
    private readonly (byte[] Name, int Index)[] _steps;

    private PathSteps(IEnumerable<string> names) => _steps = [.. names.Select(static n => (Encoding.UTF8.GetBytes(n), IndexOf(n)))];

    /// <summary>Parses a path.</summary>
    /// <param name="problem">Why it selects no single value; null if it does.</param>
    /// <returns>null if it has a problem, or is only names with dots between them.</returns>
    public static PathSteps? Parse(string path, out string? problem)
    {
        problem = null;
        if (path.StartsWith('/'))
        {
            return new PathSteps(path[1..].Split('/').Select(
                static n => n.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal)));
        }

        ReadOnlySpan<char> rest = path is ['$'] or ['$', '.' or '[', ..] ? path.AsSpan(1) : path;
        bool isPlain = rest.Length == path.Length && !path.Contains('[', StringComparison.Ordinal);
        problem = rest.IsEmpty && !isPlain ? "it is the whole record: leave the field out to count whole records"
            : rest is ['[', >= '0' and <= '9', ..] or ['.', '[', >= '0' and <= '9', ..] ? "a record must be a JSON object, not an array"
            : null;
        var names = new List<string>();
        while (problem is null && !rest.IsEmpty)
        {
            rest = rest[0] == '.' ? rest[1..] : rest;
            names.Add(rest is ['[', ..] ? InBrackets(ref rest, out problem) : Name(ref rest, out problem));
        }

        return problem is not null || (isPlain && names.Skip(1).All(static n => IndexOf(n) < 0)) ? null : new PathSteps(names);
    }

    /// <summary>Moves a reader from the start of an object to the value, if there is one.</summary>
    public bool TryFind(ref Utf8JsonReader reader)
    {
        foreach ((byte[] name, int index) in _steps)
        {
            bool isFound = reader.TokenType == JsonTokenType.StartObject ? TryFindProperty(ref reader, name)
                : reader.TokenType == JsonTokenType.StartArray && index >= 0 && TryFindElement(ref reader, index);
            if (!isFound)
            {
                return false;
            }
        }

        return true;
    }

    private static int IndexOf(string name) =>
        int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int index) ? index : -1;

    private static string Name(ref ReadOnlySpan<char> rest, out string? problem)
    {
        int end = rest.IndexOfAny('.', '[') is >= 0 and int at ? at : rest.Length;
        string name = rest[..end].ToString();
        rest = rest[end..];
        problem = name == "*" ? "a path has no wildcards: name one field, as in user.id"
            : name.Contains("->", StringComparison.Ordinal) ? "a path has dots between its names, as in user.id"
            : null;
        return name;
    }

    private static string InBrackets(ref ReadOnlySpan<char> rest, out string? problem)
    {
        string closers = rest.Length > 1 ? QuoteMarks.ClosersOf(rest[1]) : "";
        int start = closers.Length > 0 ? 2 : 1;
        int end = start + rest[start..].IndexOfAny(closers.Length > 0 ? closers : "]");
        int bracket = closers.Length > 0 ? end + 1 : end;
        if (end < start || rest[bracket..] is not [']', ..])
        {
            problem = "its bracket is never closed";
            return "";
        }

        string name = rest[start..end].ToString();
        rest = rest[(bracket + 1)..];
        problem = closers.Length == 0 && (name is "" or ['-', ..] || name.AsSpan().ContainsAny("*?:,("))
            ? "brackets select one element, counted from the start, as in tags[0]"
            : null;
        return name;
    }

    private static bool TryFindProperty(ref Utf8JsonReader reader, byte[] name)
    {
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isWanted = reader.ValueTextEquals(name);
            reader.Read();
            if (isWanted)
            {
                return true;
            }

            reader.Skip();
        }

        return false;
    }

    private static bool TryFindElement(ref Utf8JsonReader reader, int index)
    {
        for (int at = 0; reader.Read() && reader.TokenType != JsonTokenType.EndArray; at++)
        {
            if (at == index)
            {
                return true;
            }

            reader.Skip();
        }

        return false;
    }
}
