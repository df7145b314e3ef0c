using Grpc.Core;

namespace Skep.Identity.Authorization;

/// <summary>Stores and returns the caller of a gRPC call.</summary>
public static class CallerExtensions
{
    /// <summary>Returns the caller of this call.</summary>
    /// <exception cref="RpcException">The call was not authorized: a listener without authorization must not serve it.</exception>
    public static CallerIdentity Caller(this ServerCallContext context)
    {
        return context.UserState.TryGetValue(CallerIdentity.UserStateKey, out object? value) && value is CallerIdentity caller
            ? caller
            : throw new RpcException(new Status(StatusCode.PermissionDenied, "Permission denied: the caller was not authorized"));
    }

    /// <summary>Stores the caller of this call.</summary>
    public static void SetCaller(this ServerCallContext context, CallerIdentity caller)
    {
        context.UserState[CallerIdentity.UserStateKey] = caller;
    }
}
