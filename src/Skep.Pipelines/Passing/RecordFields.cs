using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Skep.Kafka;

namespace Skep.Pipelines.Passing;

/// <summary>Makes a record's key and headers available to paths, as <c>@key</c> and <c>@headers.NAME</c>.</summary>
internal static class RecordFields
{
    private const string Key = "@key", Headers = "@headers";

    public static bool AreUsedIn(string? text) =>
        text is not null && (text.Contains(Key, StringComparison.Ordinal) || text.Contains(Headers, StringComparison.Ordinal));

    /// <summary>Puts them in front of the value's own fields.</summary>
    /// <param name="json">The value's object; empty if it has none.</param>
    public static ReadOnlySpan<byte> Prepend(in KafkaRecord record, ReadOnlySpan<byte> json, ArrayBufferWriter<byte> buffer)
    {
        buffer.ResetWrittenCount();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            writer.WriteString(Key, record.HasKey ? TextOf(record.Key) : null);
            writer.WriteStartObject(Headers);

            // As in Kafka's clients, the last header of a name counts.
            foreach ((string name, byte[]? value) in record.ReadHeaders().AsEnumerable().Reverse().DistinctBy(static header => header.Name))
            {
                writer.WriteString(name, value is null ? null : TextOf(value));
            }

            writer.WriteEndObject();
        }

        ReadOnlySpan<byte> rest = json.IsEmpty ? "}"u8 : json[1..].TrimStart(" \t\r\n"u8);
        buffer.Write(rest is [(byte)'}'] ? [] : ","u8);
        buffer.Write(rest);
        return buffer.WrittenSpan;
    }

    // Replacing invalid bytes would make different binary keys equal.
    private static string TextOf(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : $"0x{Convert.ToHexStringLower(bytes)}";
}
