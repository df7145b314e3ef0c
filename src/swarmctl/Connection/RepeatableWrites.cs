using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Swarmctl.Connection;

/// <summary>
/// Sends a write again whose leader was lost, if that cannot apply it twice: a name is unique, and an ID is never reused. Updates have
/// <see cref="VersionedChange"/>.
/// </summary>
internal static class RepeatableWrites
{
    /// <summary>Whether a manager has responded that it has no leader, or has lost it.</summary>
    public static bool MayRepeat(object request, RpcException error) =>
        error.Status is { StatusCode: StatusCode.Unavailable, DebugException: null }
        && (IsCreation(request) || ResponseToRemoval(request) is not null);

    /// <exception cref="RpcException">UNAVAILABLE, because the first attempt may have been applied.</exception>
    public static async Task<object> RepeatAsync(object request, RpcException first, Func<Task<object>> send)
    {
        try
        {
            return await send();
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound && ResponseToRemoval(request) is { } removed)
        {
            return removed;
        }
        catch (RpcException e) when (e.Status.Detail != first.Status.Detail)
        {
            // A conflict may be with what the first attempt has created, or with an object of someone else.
            throw new RpcException(new(StatusCode.Unavailable, $"{first.Status.Detail}. A second attempt failed: {e.Status.Detail}"));
        }
    }

    private static bool IsCreation(object request) =>
        request is CreateServiceRequest or CreateNetworkRequest or CreateSecretRequest or CreateConfigRequest;

    private static object? ResponseToRemoval(object request) => request switch
    {
        RemoveServiceRequest => new RemoveServiceResponse(),
        RemoveNetworkRequest => new RemoveNetworkResponse(),
        RemoveSecretRequest => new RemoveSecretResponse(),
        RemoveConfigRequest => new RemoveConfigResponse(),
        RemoveTaskRequest => new RemoveTaskResponse(),
        RemoveNodeRequest => new RemoveNodeResponse(),
        _ => null,
    };
}
