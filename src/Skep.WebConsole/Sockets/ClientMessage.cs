using System.Text.Json;
using System.Text.Json.Serialization;
using Skep.Access;

namespace Skep.WebConsole.Sockets;

/// <summary>A frame from a client; docs/reference/rest-api.md explains its members.</summary>
internal sealed partial record ClientMessage(
    string? Token, int Id, string? Watch, string? Call, JsonElement? Request, JsonElement? Send, int Ack, bool Cancel)
{
    public static ClientMessage Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, Format.Default.ClientMessage) ?? throw new JsonException("it is null");
        }
        catch (JsonException e)
        {
            throw Refusal.Invalid($"expected a frame of the API as a JSON object: {LogText.Printable(e.Message)}");
        }
    }

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
    [JsonSerializable(typeof(ClientMessage))]
    private sealed partial class Format : JsonSerializerContext;
}
