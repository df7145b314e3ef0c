using System.Text;
using System.Text.Json;

namespace Skep.Pipelines.Records;

/// <summary>The result of searching for a field.</summary>
public enum JsonSearch
{
    /// <summary>The record has the field.</summary>
    Found,

    /// <summary>The record has no such field, or it is null, an object or an array.</summary>
    Missing,

    /// <summary>The record is not a JSON object.</summary>
    NotJson,

    /// <summary>The objects in the record are nested too deeply.</summary>
    TooDeep,
}

/// <summary>
/// The place of a field in a JSON object: its name, or a path of names with dots between them for nested objects. A name that itself
/// contains dots (<c>service.name</c>) takes precedence over the path, and both over the forms of <see cref="PathSteps"/>. The value is
/// the text of a string, or a number, true or false as written.
/// </summary>
public readonly struct JsonPath
{
    /// <summary>The most levels of objects in a record.</summary>
    public const int MaxLevels = 512;

    private const int MaxNames = 32;

    // The text of a string with escapes, without an allocation for each. It is read before the thread searches again.
    [ThreadStatic]
    private static byte[]? _plain;

    // Names joined by dots, by the index of the first one and by their number.
    private readonly byte[][][] _joined;
    private readonly PathSteps? _steps;

    /// <summary>Reads a path.</summary>
    /// <exception cref="FormatException">The path is invalid.</exception>
    public JsonPath(string path)
    {
        // As jq writes it.
        string[] names = (path.StartsWith('.') ? path[1..] : path).Split('.');
        if (names.Length > MaxNames)
        {
            throw new FormatException($"a field has a path of at most {MaxNames} names, not {names.Length}");
        }

        if (path.Length > 0 && names.Contains(""))
        {
            throw new FormatException($"\"{path}\" has an empty segment: expected names separated by dots, as in user.id");
        }

        Text = path;
        _steps = PathSteps.Parse(path, out string? problem);
        Problem = problem is null ? null : $"{path} selects no value: {problem}. For a field with exactly this name, write [\"{path}\"]";
        _joined = [.. Enumerable.Range(0, names.Length).Select(i =>
            (byte[][])[.. Enumerable.Range(1, names.Length - i).Select(
                n => Encoding.UTF8.GetBytes(string.Join('.', names.Skip(i).Take(n))))])];
    }

    /// <summary>The path as it was written.</summary>
    public string Text { get; }

    /// <summary>Why the path is probably a mistake, which only a field with exactly this name would match; null if it is none.</summary>
    public string? Problem { get; }

    /// <summary>Whether Skep 0.2.0 finds other values by it.</summary>
    internal bool IsNewSyntax => _steps is not null;

    /// <summary>Reads a path, and also refuses one that has a <see cref="Problem"/>.</summary>
    /// <exception cref="FormatException">The path is invalid.</exception>
    internal static JsonPath ParseStrictly(string text)
    {
        var path = new JsonPath(text);
        return path.Problem is { } problem ? throw new FormatException(problem) : path;
    }

    /// <summary>Finds the field without a number's trailing zeros, so that 1.0 and 1 are one key, as they are equal in a filter.</summary>
    internal JsonSearch FindKey(ReadOnlySpan<byte> record, out ReadOnlySpan<byte> key)
    {
        JsonSearch search = Find(record, out key, out JsonTokenType type);
        if (type == JsonTokenType.Number && key.Contains((byte)'.') && !key.ContainsAny("eE"u8))
        {
            key = key.TrimEnd((byte)'0').TrimEnd((byte)'.');
        }

        return search;
    }

    /// <summary>Finds the field in a record.</summary>
    /// <param name="value">Its value, until this thread searches again.</param>
    public JsonSearch Find(ReadOnlySpan<byte> record, out ReadOnlySpan<byte> value) => Find(record, out value, out _);

    /// <summary>Finds the field, and also returns its type: <see cref="JsonTokenType.None"/> if the record lacks it.</summary>
    internal JsonSearch Find(ReadOnlySpan<byte> record, out ReadOnlySpan<byte> value, out JsonTokenType type)
    {
        value = default;
        type = JsonTokenType.None;
        if (record.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..])
        {
            // Logs often contain lines that are not JSON. This check costs almost nothing; an exception from the reader would cost
            // microseconds.
            return JsonSearch.NotJson;
        }

        var reader = new Utf8JsonReader(record, new JsonReaderOptions { MaxDepth = MaxLevels });
        try
        {
            if (!TryMoveTo(record, ref reader))
            {
                return JsonSearch.Missing;
            }

            type = reader.TokenType;
            value = reader.ValueSpan;
            if (reader.TokenType == JsonTokenType.String && reader.ValueIsEscaped)
            {
                byte[] plain = _plain = _plain?.Length >= value.Length ? _plain : new byte[Math.Max(1024, value.Length)];
                value = plain.AsSpan(0, reader.CopyString(plain));
            }

            return reader.TokenType is JsonTokenType.String or JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False
                ? JsonSearch.Found
                : JsonSearch.Missing;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The record is not JSON, or its text is not valid, such as half of a surrogate pair.
            value = default;
            return reader.CurrentDepth >= MaxLevels ? JsonSearch.TooDeep : JsonSearch.NotJson;
        }
    }

    /// <summary>Finds the field's JSON text, also if it is null, an object or an array.</summary>
    internal JsonSearch FindRaw(ReadOnlySpan<byte> record, out ReadOnlySpan<byte> json)
    {
        json = default;
        if (record is not [(byte)'{', ..])
        {
            return JsonSearch.NotJson;
        }

        var reader = new Utf8JsonReader(record, new JsonReaderOptions { MaxDepth = MaxLevels });
        try
        {
            if (!TryMoveTo(record, ref reader))
            {
                return JsonSearch.Missing;
            }

            int start = (int)reader.TokenStartIndex;
            reader.Skip();
            json = record[start..(int)reader.BytesConsumed];
            return JsonSearch.Found;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return JsonSearch.NotJson;
        }
    }

    private bool TryMoveTo(ReadOnlySpan<byte> record, ref Utf8JsonReader reader)
    {
        Utf8JsonReader atStart = reader;
        reader.Read();
        bool isFound = MayHaveDots(record) ? TryFindLongest(ref reader) : TryFind(ref reader);
        if (isFound || _steps is null)
        {
            return isFound;
        }

        reader = atStart;
        return reader.Read() && _steps.TryFind(ref reader);
    }

    // Whether a name in the record may consist of several names of the path. Usually none does, and the first match is right.
    private bool MayHaveDots(ReadOnlySpan<byte> record)
    {
        for (int i = 0; i + 1 < _joined.Length; i++)
        {
            if (record.IndexOf(_joined[i][1]) >= 0)
            {
                return true;
            }
        }

        return false;
    }

    private bool TryFind(ref Utf8JsonReader reader)
    {
        int depth = 0;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool wanted = reader.ValueTextEquals(_joined[depth][0]);
            reader.Read();
            if (!wanted)
            {
                reader.Skip();
            }
            else if (++depth == _joined.Length)
            {
                return true;
            }
            else if (reader.TokenType != JsonTokenType.StartObject)
            {
                return false;
            }
        }

        return false;
    }

    // In each object, finds the field whose name covers the longest part of the path.
    private bool TryFindLongest(ref Utf8JsonReader reader)
    {
        int at = 0;
        while (reader.TokenType == JsonTokenType.StartObject)
        {
            int longest = 0;
            Utf8JsonReader best = reader;
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                int names = _joined[at].Length;
                while (names > longest && !reader.ValueTextEquals(_joined[at][names - 1]))
                {
                    names--;
                }

                reader.Read();
                if (names == _joined[at].Length)
                {
                    return true;
                }

                if (names > longest)
                {
                    longest = names;
                    best = reader;
                }

                reader.Skip();
            }

            if (longest == 0)
            {
                return false;
            }

            at += longest;
            reader = best;
        }

        return false;
    }
}
