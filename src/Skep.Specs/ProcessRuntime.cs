using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.V1;

namespace Skep.Specs;

/// <summary>Reads and writes the payload of a task that runs as a process of the host.</summary>
public static class ProcessRuntime
{
    /// <summary>The type of the payload.</summary>
    public const string TypeUrl = "type.skep.io" + TypeName;

    private const string TypeName = "/skep.v1.ProcessSpec";

    /// <summary>The process of a spec; null if it has another runtime.</summary>
    public static ProcessSpec? TryUnpack(TaskSpec spec) =>
        spec.RuntimeCase == TaskSpec.RuntimeOneofCase.Generic && spec.Generic.Payload?.TypeUrl == TypeUrl
            ? ProcessSpec.Parser.ParseFrom(spec.Generic.Payload.Value)
            : null;

    /// <summary>The process of a spec; null if it has another runtime or an invalid payload.</summary>
    public static ProcessSpec? Of(TaskSpec? spec)
    {
        try
        {
            // Any.TryUnpack would first load the descriptors of all messages.
            return spec?.Generic is { Kind: NodeTraits.ProcessRuntime, Payload: { } payload }
                && payload.TypeUrl.EndsWith(TypeName, StringComparison.Ordinal)
                ? ProcessSpec.Parser.ParseFrom(payload.Value)
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>The runtime of a spec that runs a process.</summary>
    public static GenericRuntimeSpec Pack(ProcessSpec process) =>
        new() { Kind = NodeTraits.ProcessRuntime, Payload = new Any { TypeUrl = TypeUrl, Value = process.ToByteString() } };
}
