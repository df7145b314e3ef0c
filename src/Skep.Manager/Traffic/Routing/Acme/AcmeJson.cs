using System.Buffers;
using System.Text.Json;

namespace Skep.Manager.Routing.Acme;

/// <summary>Reads and writes JSON without reflection. A member of the wrong type counts as absent.</summary>
internal static class AcmeJson
{
    private const int MaxUrlLength = 2048;

    public static byte[] Object(Action<Utf8JsonWriter> writeMembers)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            writeMembers(json);
            json.WriteEndObject();
        }
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Returns an undefined value if the bytes are not JSON.</summary>
    public static JsonElement Parse(byte[] bytes)
    {
        try
        {
            return JsonElement.Parse(bytes);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    public static JsonElement Member(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement member) ? member : default;

    public static IEnumerable<JsonElement> Items(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Array } array ? array.EnumerateArray() : [];

    public static string? Text(this JsonElement json, string name) => json.Member(name).Text();

    public static string? Text(this JsonElement json)
    {
        try
        {
            return json.ValueKind == JsonValueKind.String ? json.GetString() : null;
        }
        catch (InvalidOperationException)
        {
            return null; // not valid Unicode
        }
    }

    /// <exception cref="AcmeException">The member is not an https URL.</exception>
    public static string Url(this JsonElement json, string name) => HttpsUrl(json.Text(name), name);

    /// <exception cref="AcmeException">The text is not an https URL.</exception>
    public static string HttpsUrl(string? text, string name) =>
        text?.Length <= MaxUrlLength && Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme == Uri.UriSchemeHttps
            ? text
            : throw AcmeException.Malformed($"expected an https URL for {name}, got \"{PrintableText.Of(text ?? "")}\"");
}
