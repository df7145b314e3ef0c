using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Store;

namespace Skep.Manager;

/// <summary>Creates the errors that clients see; texts and codes are SwarmKit's if it has the same error.</summary>
internal static class Refusal
{
    /// <summary>SwarmKit's text for a request without its main argument.</summary>
    public const string InvalidArgumentWords = "invalid argument";

    /// <summary>The request is invalid.</summary>
    public static RpcException Invalid(string words) => new(new Status(StatusCode.InvalidArgument, words));

    /// <summary>The main argument of the request is missing.</summary>
    public static RpcException Invalid() => Invalid(InvalidArgumentWords);

    /// <summary>The object does not exist.</summary>
    public static RpcException NotFound(string words) => new(new Status(StatusCode.NotFound, words));

    /// <summary>The current state of the cluster does not allow the request.</summary>
    public static RpcException Precondition(string words) => new(new Status(StatusCode.FailedPrecondition, words));

    /// <summary>The cluster does not support the request.</summary>
    public static RpcException Unimplemented(string words) => new(new Status(StatusCode.Unimplemented, words));

    /// <summary>The object exists already.</summary>
    public static RpcException Exists(string words) => new(new Status(StatusCode.AlreadyExists, words));

    /// <summary>The caller has no permission.</summary>
    public static RpcException Denied(string words) => new(new Status(StatusCode.PermissionDenied, words));

    /// <summary>Runs a transaction; an error of the store becomes an error of the call.</summary>
    public static async Task WriteAsync(this ClusterStore store, Action<WriteTransaction> change)
    {
        try
        {
            await store.UpdateAsync(change);
        }
        catch (StoreException e)
        {
            throw From(e);
        }
    }

    /// <summary>Converts an error of the store as SwarmKit's control API does; there, an outdated version has no code of its own.</summary>
    public static RpcException From(StoreException e) => new(new Status(
        e.Kind switch
        {
            StoreErrorKind.NotFound => StatusCode.NotFound,
            StoreErrorKind.AlreadyExists or StoreErrorKind.NameConflict => StatusCode.AlreadyExists,
            StoreErrorKind.OutOfSequence => StatusCode.Unknown,
            StoreErrorKind.TooLarge or StoreErrorKind.Full => StatusCode.ResourceExhausted,
            StoreErrorKind.Stopped or StoreErrorKind.NotLeader or StoreErrorKind.OutcomeUnknown => StatusCode.Unavailable,
            _ => StatusCode.Internal,
        },
        e.Message));
}
