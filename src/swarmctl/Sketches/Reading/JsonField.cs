using System.Text.Json;
using Skep.Pipelines.Records;

namespace Swarmctl.Sketches.Reading;

/// <summary>A field of JSON objects. A line has no key if it is not a JSON object, or if the field is missing or null.</summary>
internal readonly struct JsonField : IField
{
    private const int MaxNamed = 30;

    private readonly JsonPath _path;

    public JsonField(string path) => _path = PathOf(path);

    /// <summary>The path that a user gives with <c>--json</c>.</summary>
    /// <exception cref="UserException">The path is invalid.</exception>
    public static JsonPath PathOf(string path)
    {
        try
        {
            return new JsonPath(path);
        }
        catch (FormatException e)
        {
            throw new UserException($"--json {path}: {e.Message}");
        }
    }

    public bool TryRead(ReadOnlySpan<byte> line, out ReadOnlySpan<byte> key) => _path.Find(line, out key) switch
    {
        JsonSearch.Found => true,
        JsonSearch.TooDeep => throw new UserException(
            $"a JSON object is nested deeper than {JsonPath.MaxLevels} levels: {KeyText.Shown(line)}"),
        _ => false,
    };

    public string Missing(ReadOnlySpan<byte> line)
    {
        var found = new List<string>();
        try
        {
            var reader = new Utf8JsonReader(line, new JsonReaderOptions { MaxDepth = JsonPath.MaxLevels });
            for (bool inside = reader.Read() && reader.TokenType == JsonTokenType.StartObject; inside
                && reader.Read() && reader.TokenType == JsonTokenType.PropertyName;)
            {
                found.Add(KeyText.Shown(reader.GetString()!));
                reader.Skip();
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            found.Clear();
        }
        return found.Count == 0
            ? $"the first line is not a JSON object with fields: {KeyText.Shown(line)}"
            : $"no string, number or boolean field is named \"{_path.Text}\"; the first object has the fields "
            + $"{string.Join(", ", found.Take(MaxNamed))}{(found.Count > MaxNamed ? ", …" : "")}";
    }
}
