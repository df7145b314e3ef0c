using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;
using static Google.Protobuf.WireFormat;

namespace Skep.Mesos;

/// <summary>Translates Mesos's JSON to protobuf's binary form. Unknown fields, unknown enum names and nulls count as unset.</summary>
internal sealed class JsonToWire
{
    // A message's length is known only after its fields, so it gets a varint of a fixed size.
    private const int LengthBytes = 5;

    private readonly List<byte> _wire = [];

    /// <exception cref="FormatException">The text is not JSON, or a field has a value of another type.</exception>
    public static byte[] Convert(MessageDescriptor type, ReadOnlyMemory<byte> text)
    {
        try
        {
            using var document = JsonDocument.Parse(text.Span.StartsWith(Encoding.UTF8.Preamble) ? text[3..] : text);
            var converter = new JsonToWire();
            converter.AddFields(type, Expect(document.RootElement, JsonValueKind.Object, "the body"));
            return [.. converter._wire];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new FormatException($"expected JSON in UTF-8: {e.Message}", e);
        }
    }

    private static JsonElement Expect(JsonElement value, JsonValueKind kind, string name) =>
        value.ValueKind == kind ? value : throw Wrong(name, $"a JSON {kind.ToString().ToLowerInvariant()}");

    private static FormatException Wrong(string name, string expected) => new($"{name}: expected {expected}");

    // Go's clients send 64-bit integers as strings, and limits may be "Infinity".
    private static string NumberText(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();

    private static ulong Integer(FieldDescriptor field, JsonElement value)
    {
        (decimal min, decimal max) = field.FieldType switch
        {
            FieldType.Int32 => (int.MinValue, int.MaxValue),
            FieldType.UInt32 => (0, uint.MaxValue),
            FieldType.Int64 => (long.MinValue, long.MaxValue),
            _ => (0m, (decimal)ulong.MaxValue),
        };
        return decimal.TryParse(NumberText(value), NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number)
            && decimal.IsInteger(number) && number >= min && number <= max
            ? number < 0 ? (ulong)(long)number : (ulong)number
            : throw Wrong(field.Name, $"an integer from {min} to {max}");
    }

    private void AddFields(MessageDescriptor type, JsonElement message)
    {
        foreach (JsonProperty property in message.EnumerateObject())
        {
            JsonElement value = property.Value;
            if (value.ValueKind == JsonValueKind.Null || type.FindFieldByName(property.Name) is not { } field)
            {
                continue;
            }
            if (field.IsMap)
            {
                AddEntries(field, Expect(value, JsonValueKind.Object, field.Name));
            }
            else if (field.IsRepeated)
            {
                foreach (JsonElement element in Expect(value, JsonValueKind.Array, field.Name).EnumerateArray())
                {
                    Add(field, element);
                }
            }
            else
            {
                Add(field, value);
            }
        }
    }

    private void AddEntries(FieldDescriptor map, JsonElement entries)
    {
        foreach (JsonProperty entry in entries.EnumerateObject())
        {
            int start = BeginMessage(map.FieldNumber);
            AddBytes(1, Encoding.UTF8.GetBytes(entry.Name));
            Add(map.MessageType.FindFieldByNumber(2), entry.Value);
            EndMessage(start);
        }
    }

    private void Add(FieldDescriptor field, JsonElement value)
    {
        switch (field.FieldType)
        {
            case FieldType.Message:
                int start = BeginMessage(field.FieldNumber);
                AddFields(field.MessageType, Expect(value, JsonValueKind.Object, field.Name));
                EndMessage(start);
                break;
            case FieldType.String:
                AddBytes(field.FieldNumber, Encoding.UTF8.GetBytes(Expect(value, JsonValueKind.String, field.Name).GetString()!));
                break;
            case FieldType.Bytes:
                bool isBase64 = Expect(value, JsonValueKind.String, field.Name).TryGetBytesFromBase64(out byte[]? bytes);
                AddBytes(field.FieldNumber, isBase64 ? bytes! : throw Wrong(field.Name, "base64"));
                break;
            case FieldType.Enum when value.ValueKind == JsonValueKind.String:
                if (field.EnumType.FindValueByName(value.GetString()!) is { } known)
                {
                    AddInteger(field.FieldNumber, (ulong)known.Number);
                }
                break;
            case FieldType.Bool:
                AddInteger(field.FieldNumber, value.ValueKind switch
                {
                    JsonValueKind.True => 1,
                    JsonValueKind.False => 0,
                    JsonValueKind.String when bool.TryParse(value.GetString(), out bool isTrue) => isTrue ? 1u : 0,
                    _ => throw Wrong(field.Name, "true or false"),
                });
                break;
            case FieldType.Double:
                AddVarint(MakeTag(field.FieldNumber, WireType.Fixed64));
                _wire.AddRange(double.TryParse(NumberText(value), NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
                    ? BitConverter.GetBytes(number)
                    : throw Wrong(field.Name, "a number"));
                break;
            default:
                AddInteger(field.FieldNumber, Integer(field, value));
                break;
        }
    }

    private int BeginMessage(int number)
    {
        AddVarint(MakeTag(number, WireType.LengthDelimited));
        _wire.AddRange(stackalloc byte[LengthBytes]);
        return _wire.Count;
    }

    private void EndMessage(int start)
    {
        int length = _wire.Count - start;
        for (int i = 0; i < LengthBytes; i++)
        {
            _wire[start - LengthBytes + i] = (byte)(((length >> (7 * i)) & 0x7f) | (i < LengthBytes - 1 ? 0x80 : 0));
        }
    }

    private void AddBytes(int number, byte[] bytes)
    {
        AddVarint(MakeTag(number, WireType.LengthDelimited));
        AddVarint((ulong)bytes.Length);
        _wire.AddRange(bytes);
    }

    private void AddInteger(int number, ulong value)
    {
        AddVarint(MakeTag(number, WireType.Varint));
        AddVarint(value);
    }

    private void AddVarint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            _wire.Add((byte)(value | 0x80));
        }
        _wire.Add((byte)value);
    }
}
