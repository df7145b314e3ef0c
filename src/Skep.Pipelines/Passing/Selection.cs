using System.Buffers;
using System.Text.Json;
using System.Text.RegularExpressions;
using Skep.Pipelines.Records;

namespace Skep.Pipelines.Passing;

/// <summary>The fields of <c>select</c>, such as <c>user.id as user, path</c>; or <c>*</c> for the record as it is.</summary>
public sealed partial class Selection
{
    private const int MaxFields = 64;

    private readonly (JsonPath Path, string Name)[] _fields;

    private Selection(string text, (JsonPath Path, string Name)[] fields) => (Text, _fields) = (text, fields);

    public string Text { get; }

    public bool IsWholeRecord => _fields.Length == 0;

    /// <exception cref="FormatException">It is invalid.</exception>
    public static Selection Parse(string text)
    {
        if (text == "*")
        {
            return new(text, []);
        }

        (JsonPath Path, string Name)[] fields = [.. text.Split(',', StringSplitOptions.TrimEntries).Select(ParseField)];
        return fields.Length <= MaxFields && fields.DistinctBy(static field => field.Name).Count() == fields.Length
            ? new(text, fields)
            : throw new FormatException($"expected up to {MaxFields} fields with different names; rename one, as in user.id as user");
    }

    /// <summary>A JSON object with the fields. One that the record lacks is null. Returns null if the record is not valid JSON.</summary>
    internal byte[]? Apply(ReadOnlySpan<byte> json)
    {
        var output = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(output);
        writer.WriteStartObject();
        foreach ((JsonPath path, string name) in _fields)
        {
            JsonSearch search = path.FindRaw(json, out ReadOnlySpan<byte> value);
            if (search is not (JsonSearch.Found or JsonSearch.Missing))
            {
                return null;
            }

            writer.WritePropertyName(name);
            writer.WriteRawValue(search == JsonSearch.Found ? value : "null"u8, skipInputValidation: true);
        }

        writer.WriteEndObject();
        writer.Flush();
        return output.WrittenSpan.ToArray();
    }

    private static (JsonPath, string) ParseField(string text) => As().Split(text).Select(QuoteMarks.Strip).ToArray() switch
    {
        [{ Length: > 0 } path and not "*"] => (JsonPath.ParseStrictly(path), path),
        [{ Length: > 0 } path and not "*", { Length: > 0 } name] => (JsonPath.ParseStrictly(path), name),
        _ => throw new FormatException("expected * alone, or fields with commas between them, such as user.id as user, path"),
    };

    [GeneratedRegex(@"\s+as\s+", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex As();
}
