using Grpc.Core;
using Skep.Identity.Authorization;

namespace Skep.Node.Proxy;

/// <summary>A proxied call as a service sees it. It has a caller, but no headers or deadline.</summary>
internal sealed class ProxiedCallContext : ServerCallContext
{
    public ProxiedCallContext(AgentCall call, CancellationToken ct)
    {
        (Call, CancellationTokenCore) = (call, ct);
        this.SetCaller(call.Caller);
    }

    public AgentCall Call { get; }

    protected override CancellationToken CancellationTokenCore { get; }

    protected override string MethodCore => Call.Method.ToString();

    protected override string HostCore => "";

    protected override string PeerCore => Call.Caller.RemoteAddress ?? "";

    protected override DateTime DeadlineCore => DateTime.MaxValue;

    protected override Metadata RequestHeadersCore => Metadata.Empty;

    protected override Metadata ResponseTrailersCore => throw new NotSupportedException();

    protected override AuthContext AuthContextCore => throw new NotSupportedException();

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException();

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => throw new NotSupportedException();
}
