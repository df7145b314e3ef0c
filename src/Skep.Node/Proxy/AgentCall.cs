using Google.Protobuf;
using Grpc.Core;
using Skep.Identity.Authorization;
using Skep.V1;
using Method = Skep.V1.ProxiedCall.Types.Method;

namespace Skep.Node.Proxy;

/// <summary>Executes a call at the leader, and returns its last response.</summary>
/// <param name="respond">Receives the messages of a stream.</param>
internal delegate Task<ProxiedResponse> Uplink(AgentCall call, Func<ByteString, Task> respond, CancellationToken ct);

/// <summary>An agent's call, with its request still encoded.</summary>
internal sealed record AgentCall(Method Method, CallerIdentity Caller, ByteString Request)
{
    /// <summary>Whether the proxy makes the call on its own. The agent may have frozen since it made the original.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>The address at which the agent has reached this manager, if it is connected to this one.</summary>
    public string? LocalAddress { get; init; }

    public static ProxiedResponse End(StatusCode code, string detail = "") => new() { StatusCode = (int)code, StatusDetail = detail };
}
