using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Skep.V1;

namespace Skep.Node.Locking;

/// <summary>The one service of a locked manager.</summary>
internal sealed class UnlockingService(UnlockAttempts attempts) : Unlocking.UnlockingBase
{
    private readonly TaskCompletionSource _callerDisconnected = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a caller that has sent the correct key closes its connection.</summary>
    public Task CallerDisconnected => _callerDisconnected.Task;

    public override Task<UnlockResponse> Unlock(UnlockRequest request, ServerCallContext context) => attempts.Try(request.Key) switch
    {
        UnlockOutcome.Unlocked => Task.FromResult(Accept(context)),
        UnlockOutcome.WrongKey => throw Refusal(
            StatusCode.PermissionDenied,
            "wrong unlock key; the manager is still locked. If it was offline during a key rotation, "
            + "use the previous key"),
        UnlockOutcome.NoKey =>
            throw Refusal(StatusCode.InvalidArgument, "invalid unlock key: expected SWMKEY-1- followed by 43 base64 characters"),
        _ => throw Refusal(StatusCode.ResourceExhausted, "too many failed attempts; try again in one second"),
    };

    private static RpcException Refusal(StatusCode code, string message) => new(new Status(code, message));

    private UnlockResponse Accept(ServerCallContext context)
    {
        IConnectionLifetimeFeature connection = context.GetHttpContext().Features.GetRequiredFeature<IConnectionLifetimeFeature>();
        connection.ConnectionClosed.Register(() => _callerDisconnected.TrySetResult());
        return new();
    }
}
