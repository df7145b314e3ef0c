using Grpc.Core;
using Skep.Store;

namespace Skep.Access;

/// <summary>Creates the errors that callers see.</summary>
public static class Refusal
{
    public static RpcException Of(StatusCode code, string message) => new(new Status(code, message));

    public static RpcException Invalid(string message) => Of(StatusCode.InvalidArgument, message);

    public static RpcException Denied(string message) => Of(StatusCode.PermissionDenied, message);

    public static RpcException NotLoggedIn(string message) => Of(StatusCode.Unauthenticated, message);

    public static RpcException TooMuch(string message) => Of(StatusCode.ResourceExhausted, message);

    /// <summary>Runs a transaction; an error of the store becomes an error of the call.</summary>
    internal static async Task WriteAsync(this ClusterStore store, Action<WriteTransaction> change)
    {
        try
        {
            await store.UpdateAsync(change);
        }
        catch (StoreException e)
        {
            throw Of(e.Kind == StoreErrorKind.Full ? StatusCode.ResourceExhausted : StatusCode.Unavailable, e.Message);
        }
    }
}
