using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Skep.Mesos;

/// <summary>One of the two forms of messages on the wire.</summary>
public sealed class MesosCodec
{
    private MesosCodec(string mediaType) => MediaType = mediaType;

    /// <summary>Mesos's own JSON, which differs from protobuf's: fields keep their names, and 64-bit integers are numbers.</summary>
    public static MesosCodec Json { get; } = new("application/json");

    /// <summary>Protobuf's binary form.</summary>
    public static MesosCodec Protobuf { get; } = new("application/x-protobuf");

    /// <summary>Its name in <c>Content-Type</c> and <c>Accept</c>.</summary>
    public string MediaType { get; }

    public byte[] Write(IMessage message) =>
        this == Json ? WireToJson.Convert(message.Descriptor, message.ToByteArray()) : message.ToByteArray();

    /// <summary>Reads a message. Unknown fields are dropped.</summary>
    /// <exception cref="FormatException">The message is malformed, or a required field is missing.</exception>
    public T Read<T>(byte[] bytes)
        where T : IMessage<T>, new()
    {
        MessageDescriptor type = new T().Descriptor;
        try
        {
            var message = (T)type.Parser.WithDiscardUnknownFields(true).ParseFrom(this == Json ? JsonToWire.Convert(type, bytes) : bytes);
            return FirstMissing(type, message.ToByteArray()) is { } missing
                ? throw new FormatException($"the required field {missing} is missing")
                : message;
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new FormatException($"expected a protobuf message: {e.Message}", e);
        }
    }

    // Protobuf's own check does not name the field.
    private static string? FirstMissing(MessageDescriptor type, ReadOnlySpan<byte> wire)
    {
        ulong present = 0;
        for (var fields = new WireFields(wire); fields.Next();)
        {
            FieldDescriptor field = type.FindFieldByNumber(fields.Number);
            present |= 1UL << field.Index;
            if (field.FieldType == FieldType.Message && FirstMissing(field.MessageType, fields.Bytes) is { } below)
            {
                return $"{field.Name}.{below}";
            }
        }
        return type.Fields.InDeclarationOrder().FirstOrDefault(f => f.IsRequired && (present & (1UL << f.Index)) == 0)?.Name;
    }
}
