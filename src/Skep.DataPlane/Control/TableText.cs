using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Skep.Api;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Engine;
using Skep.V1;

namespace Skep.DataPlane.Control;

/// <summary>
/// Parses a table in the form that users write: JSON with comments and trailing commas, words such as <c>nat</c> and <c>tcp</c> in upper
/// or lower case, and times such as <c>500ms</c>.
/// </summary>
public static class TableText
{
    /// <summary>The maximum length in characters, which is more than the largest valid table needs.</summary>
    public const int MaxLength = 32 * 1024 * 1024;

    private static readonly JsonDocumentOptions Lenient = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <summary>Parses a table.</summary>
    /// <exception cref="FormatException">The text is not a table; the message names the place and what was expected.</exception>
    public static DataPlaneTable Parse(string text)
    {
        if (text.Length > MaxLength)
        {
            throw new FormatException($"it has {text.Length} characters: the maximum is {MaxLength}");
        }
        try
        {
            JsonObject table = JsonNode.Parse(text, documentOptions: Lenient) as JsonObject
                ?? throw new FormatException("expected an object such as { \"services\": [ … ] }");
            foreach (JsonObject service in Objects(table, "services"))
            {
                Upper(service, "protocol");
                Upper(service, "mode");
                if ((service["health_check"] ?? service["healthCheck"]) is JsonObject check)
                {
                    Upper(check, "kind");
                    Time(check, "interval", service);
                    Time(check, "timeout", service);
                }
            }
            return JsonParser.Default.Parse<DataPlaneTable>(table.ToJsonString());
        }
        catch (Exception e) when (e is JsonException or InvalidProtocolBufferException or InvalidJsonException or ArgumentException)
        {
            // If a name occurs twice in an object, the exception is an ArgumentException.
            throw new FormatException(e.Message, e);
        }
    }

    /// <summary>Whether two tables of the same version have the same content, whether or not they spell out the defaults.</summary>
    /// <exception cref="BalancerConfigException">One of the tables is invalid.</exception>
    public static bool AreSame(DataPlaneTable one, DataPlaneTable other) =>
        TableToApi.Of(TableFromApi.Of(one)).Equals(TableToApi.Of(TableFromApi.Of(other)));

    private static IEnumerable<JsonObject> Objects(JsonObject of, string name) => (of[name] as JsonArray)?.OfType<JsonObject>() ?? [];

    private static void Upper(JsonObject of, string name)
    {
        if (of[name] is JsonValue value && value.TryGetValue(out string? word))
        {
            of[name] = word.ToUpperInvariant();
        }
    }

    private static void Time(JsonObject check, string name, JsonObject service)
    {
        if (check[name] is not { } given)
        {
            return;
        }
        check[name] = given is JsonValue value && value.TryGetValue(out string? text)
            && GoDuration.TryParse(text, out Google.Protobuf.WellKnownTypes.Duration? time)
            ? JsonFormatter.ToDiagnosticString(time).Trim('"')
            : throw new FormatException(
                $"the health check of service {service["name"]?.ToJsonString() ?? "without a name"} has {name} {given.ToJsonString()}: "
                + "expected a time such as \"500ms\" or \"2s\"");
    }
}
