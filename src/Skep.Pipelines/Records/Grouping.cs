using System.Text;
using System.Text.Json;

namespace Skep.Pipelines.Records;

/// <summary>
/// The fields of <c>group by</c>. A group's key has, for each field, one character with the value's length plus one, and then the value;
/// or a zero for null. So keys sort by length first, which puts whole numbers in their natural order.
/// </summary>
public sealed class Grouping
{
    /// <summary>The size of a buffer for any key.</summary>
    public const int MaxKeyLength = MaxValueBytes + MaxFields;

    private const int MaxFields = 4, MaxValueBytes = 256;

    private readonly JsonPath[] _fields;

    private Grouping(JsonPath[] fields) => _fields = fields;

    public string Text => string.Join(", ", _fields.Select(static f => f.Text));

    /// <summary>Reads a list of paths.</summary>
    /// <exception cref="FormatException">It is invalid.</exception>
    public static Grouping Parse(string text)
    {
        string[] paths = [.. text.Split(',', StringSplitOptions.TrimEntries).Select(QuoteMarks.Strip)];
        return paths.Length <= MaxFields && !paths.Contains("") && paths.Distinct().Count() == paths.Length
            ? new Grouping([.. paths.Select(JsonPath.ParseStrictly)])
            : throw new FormatException($"expected 1 to {MaxFields} different fields with commas between them, such as method, status");
    }

    /// <summary>Writes a record's key. A missing field is null, as in SQL.</summary>
    /// <param name="length">The key's length; 0 if the values are too long.</param>
    /// <returns>False if the record is not a JSON object.</returns>
    public bool TryGetKey(ReadOnlySpan<byte> json, Span<char> key, out int length)
    {
        length = 0;
        int bytes = 0;
        foreach (JsonPath path in _fields)
        {
            JsonSearch search = path.FindKey(json, out ReadOnlySpan<byte> value);
            if (search == JsonSearch.Missing)
            {
                key[length++] = '\0';
                continue;
            }

            bytes += value.Length;
            if (search != JsonSearch.Found || bytes > MaxValueBytes)
            {
                length = 0;
                return search == JsonSearch.Found;
            }

            key[length] = (char)(1 + Encoding.UTF8.GetChars(value, key[(length + 1)..]));
            length += key[length];
        }

        return true;
    }

    /// <summary>Writes the values in a key as fields of the JSON object that is open.</summary>
    public void Write(Utf8JsonWriter writer, ReadOnlySpan<char> key)
    {
        foreach (JsonPath path in _fields)
        {
            int length = key[0];
            writer.WriteString(path.Text, length == 0 ? null : key[1..length].ToString());
            key = key[Math.Max(1, length)..];
        }
    }
}
