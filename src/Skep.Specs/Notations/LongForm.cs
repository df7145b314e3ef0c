namespace Skep.Specs.Notations;

/// <summary>Docker's long form of a flag's value: fields separated by commas, such as <c>source=pw,target=token,mode=0400</c>.</summary>
public static class LongForm
{
    /// <summary>The fields of a value; null if it has the short form, whose first part has no <c>=</c>.</summary>
    /// <exception cref="NotationException">A field has a key that is not in <paramref name="keys"/>.</exception>
    public static List<KeyValuePair<string, string>>? TryRead(string value, params string[] keys)
    {
        List<string> fields = CsvLine.Split(value);
        if (fields.Count == 0 || !fields[0].Contains('='))
        {
            return null;
        }
        var read = new List<KeyValuePair<string, string>>();
        foreach (string field in fields)
        {
            string[] parts = field.Split('=', 2);
            string key = parts[0].Trim().ToLowerInvariant();
            read.Add(keys.Contains(key)
                ? new(key, parts.Length == 2 ? parts[1] : "")
                : throw new NotationException(value, $"\"{parts[0]}\" is not one of the fields {string.Join(", ", keys)}"));
        }
        return read;
    }

    /// <summary>The fields of a value by key, without surrounding spaces; none if it has the short form.</summary>
    /// <exception cref="NotationException">A key is unknown or repeated.</exception>
    public static Dictionary<string, string> Read(string value, params string[] keys) => (TryRead(value, keys) ?? [])
        .GroupBy(static field => field.Key)
        .ToDictionary(
            static same => same.Key,
            same => same.Count() == 1 ? same.First().Value.Trim() : throw new NotationException(value, $"{same.Key} is given twice"));

    /// <summary>Formats fields, omitting those without a value.</summary>
    public static string Format(IEnumerable<(string Key, string? Value)> fields) =>
        CsvLine.Join(fields.Where(f => !string.IsNullOrEmpty(f.Value)).Select(f => $"{f.Key}={f.Value}"));
}
