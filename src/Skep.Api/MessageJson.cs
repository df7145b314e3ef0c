using System.Collections;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Skep.V1;

namespace Skep.Api;

/// <summary>Protobuf messages as the JSON that users see, with the field names of the .proto files.</summary>
public static class MessageJson
{
    private static readonly TypeRegistry Known = TypeRegistry.FromMessages(ProcessSpec.Descriptor, Struct.Descriptor);

    private static readonly JsonFormatter Formatter = new(
        new JsonFormatter.Settings(formatDefaultValues: false, Known).WithPreserveProtoFieldNames(true));

    /// <summary>Reads such JSON. It rejects unknown fields.</summary>
    public static JsonParser Parser { get; } = new(JsonParser.Settings.Default.WithTypeRegistry(Known));

    /// <summary>Writes a message without the passwords of registries.</summary>
    public static string Format(IMessage message) => Formatter.Format(Redact(message));

    /// <summary>A copy with only what the JSON shows.</summary>
    public static IMessage Redact(IMessage message)
    {
        IMessage shown = message.Descriptor.Parser.ParseFrom(message.ToByteArray());
        Prepare(shown);
        return shown;
    }

    private static void Prepare(object? value)
    {
        switch (value)
        {
            // Only engines need a registry's password; Docker's API does not return it either.
            case ContainerSpec container:
                container.PullOptions = null;
                break;

            // Only its runtime can read the payload of a task of another runtime, so the type and the bytes are shown.
            case Any payload when Known.Find(Any.GetTypeName(payload.TypeUrl)) is null:
                payload.MergeFrom(Any.Pack(new Struct
                {
                    Fields = { ["type_url"] = Value.ForString(payload.TypeUrl), ["value"] = Value.ForString(payload.Value.ToBase64()) },
                }));
                break;
            case IMessage message:
                foreach (FieldDescriptor field in message.Descriptor.Fields.InFieldNumberOrder())
                {
                    if (field.FieldType == FieldType.Message)
                    {
                        Prepare(field.Accessor.GetValue(message));
                    }
                }
                break;
            case IList list:
                foreach (object item in list)
                {
                    Prepare(item);
                }
                break;
            default:
                break;
        }
    }
}
