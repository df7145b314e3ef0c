using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;

namespace Skep.WebConsole;

/// <summary>Writes the JSON objects around protobuf's messages.</summary>
internal static class ApiJson
{
    /// <summary>The largest request or frame; a manager takes no larger message.</summary>
    public const int LargestRequestBytes = 4 * 1024 * 1024;

    /// <summary>The same for a client that has not logged in.</summary>
    public const int LargestLoginBytes = 16 * 1024;

    // Users read these errors in curl, and no page takes them as markup.
    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static ReadOnlyMemory<byte> Object(Action<Utf8JsonWriter> writeMembers)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, Readable))
        {
            json.WriteStartObject();
            writeMembers(json);
            json.WriteEndObject();
        }
        return bytes.WrittenMemory;
    }

    public static void WriteMessage(this Utf8JsonWriter json, string name, IMessage message)
    {
        json.WritePropertyName(name);
        json.WriteRawValue(MessageJson.Format(message), skipInputValidation: true);
    }

    public static void WriteStatus(this Utf8JsonWriter json, Status status)
    {
        json.WriteString("code", status.StatusCode.ToString());
        json.WriteString("message", status.Detail);
    }

    public static void WriteError(this Utf8JsonWriter json, Status status)
    {
        json.WriteStartObject("error");
        json.WriteStatus(status);
        json.WriteEndObject();
    }
}
