using Grpc.Core;
using Skep.Api;

namespace Skep.Access.Tests.Support;

/// <summary>A call of which handlers know only the caller.</summary>
internal sealed class CallOf : ServerCallContext
{
    public static readonly CallOf ControlSocket = new(Principal.ControlSocket);

    public CallOf(Principal caller) => UserState[Principal.Key] = caller;

    public string Path { get; init; } = "";

    protected override string MethodCore => Path;

    protected override string HostCore => "";

    protected override string PeerCore => "";

    protected override DateTime DeadlineCore => DateTime.MaxValue;

    protected override Metadata RequestHeadersCore => [];

    protected override CancellationToken CancellationTokenCore => default;

    protected override Metadata ResponseTrailersCore => [];

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override AuthContext AuthContextCore => new(null, []);

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException();

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;
}
