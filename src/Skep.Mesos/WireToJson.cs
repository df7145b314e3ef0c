using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Skep.Mesos;

/// <summary>
/// Writes a serialized message as Mesos's JSON. The result is one line of ASCII, because clients split at newlines and count characters.
/// </summary>
internal static class WireToJson
{
    private static readonly ConcurrentDictionary<MessageDescriptor, (FieldDescriptor Field, string Json)[]> Defaults = new();

    public static byte[] Convert(MessageDescriptor type, ReadOnlySpan<byte> wire)
    {
        var buffer = new ArrayBufferWriter<byte>((wire.Length * 3) + 256);
        using (var json = new Utf8JsonWriter(buffer, new() { SkipValidation = true }))
        {
            WriteMessage(json, type, wire);
        }
        return buffer.WrittenSpan.ToArray();
    }

    // A serializer writes the elements of a list one after another.
    private static void WriteMessage(Utf8JsonWriter json, MessageDescriptor type, ReadOnlySpan<byte> wire)
    {
        json.WriteStartObject();
        FieldDescriptor? last = null;
        ulong present = 0;
        for (var fields = new WireFields(wire); fields.Next();)
        {
            if (type.FindFieldByNumber(fields.Number) is not { } field
                || (field.FieldType == FieldType.Enum && field.EnumType.FindValueByNumber((int)fields.Value) is null))
            {
                continue;
            }
            if (field != last)
            {
                End(json, last);
                Begin(json, last = field);
                present |= 1UL << field.Index;
            }
            if (field.IsMap)
            {
                WriteEntry(json, field.MessageType, fields.Bytes);
            }
            else
            {
                WriteValue(json, field, fields);
            }
        }
        End(json, last);
        foreach ((FieldDescriptor field, string value) in Defaults.GetOrAdd(type, DefaultsOf))
        {
            if ((present & (1UL << field.Index)) == 0)
            {
                json.WritePropertyName(field.Name);
                json.WriteRawValue(value, skipInputValidation: true);
            }
        }
        json.WriteEndObject();
    }

    private static void Begin(Utf8JsonWriter json, FieldDescriptor field)
    {
        json.WritePropertyName(field.Name);
        if (field.IsMap)
        {
            json.WriteStartObject();
        }
        else if (field.IsRepeated)
        {
            json.WriteStartArray();
        }
    }

    private static void End(Utf8JsonWriter json, FieldDescriptor? field)
    {
        if (field is { IsMap: true })
        {
            json.WriteEndObject();
        }
        else if (field is { IsRepeated: true })
        {
            json.WriteEndArray();
        }
    }

    // All maps have string keys and message values.
    private static void WriteEntry(Utf8JsonWriter json, MessageDescriptor entry, ReadOnlySpan<byte> wire)
    {
        string key = "";
        ReadOnlySpan<byte> value = [];
        for (var fields = new WireFields(wire); fields.Next();)
        {
            key = fields.Number == 1 ? Encoding.UTF8.GetString(fields.Bytes) : key;
            value = fields.Number == 2 ? fields.Bytes : value;
        }
        json.WritePropertyName(key);
        WriteMessage(json, entry.FindFieldByNumber(2).MessageType, value);
    }

    private static void WriteValue(Utf8JsonWriter json, FieldDescriptor field, in WireFields value)
    {
        switch (field.FieldType)
        {
            case FieldType.Message:
                WriteMessage(json, field.MessageType, value.Bytes);
                break;
            case FieldType.String:
                json.WriteStringValue(value.Bytes);
                break;
            case FieldType.Bytes:
                json.WriteBase64StringValue(value.Bytes);
                break;
            case FieldType.Enum:
                json.WriteStringValue(field.EnumType.FindValueByNumber((int)value.Value).Name);
                break;
            case FieldType.Bool:
                json.WriteBooleanValue(value.Value != 0);
                break;
            case FieldType.Double when BitConverter.UInt64BitsToDouble(value.Value) is var number:
                string text = number.ToString(CultureInfo.InvariantCulture);
                json.WriteRawValue(double.IsFinite(number) ? text : $"\"{text}\"", skipInputValidation: true);
                break;
            case FieldType.Int32 or FieldType.Int64:
                json.WriteNumberValue((long)value.Value);
                break;
            default:
                json.WriteNumberValue(value.Value);
                break;
        }
    }

    private static (FieldDescriptor, string)[] DefaultsOf(MessageDescriptor type) =>
    [
        .. from field in type.Fields.InDeclarationOrder()
           let declared = field.ToProto()
           where declared.HasDefaultValue
           select (field, field.FieldType == FieldType.Enum ? $"\"{declared.DefaultValue}\"" : declared.DefaultValue),
    ];
}
