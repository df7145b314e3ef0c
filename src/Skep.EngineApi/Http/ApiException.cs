using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Skep.EngineApi.Http;

/// <summary>An error that the client receives as <c>{"message": …}</c>.</summary>
internal sealed class ApiException(HttpStatusCode status, string message) : Exception(message)
{
    public HttpStatusCode Status => status;

    public static ApiException Invalid(string message) => new(HttpStatusCode.BadRequest, message);

    public static ApiException NotFound(string message) => new(HttpStatusCode.NotFound, message);

    public static ApiException PageNotFound() => NotFound("page not found");

    public static ApiException Unsupported(string message) => new(HttpStatusCode.NotImplemented, message);

    // Scripts look for the first sentence.
    public static ApiException NotManager() => new(
        HttpStatusCode.ServiceUnavailable,
        "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a "
        + "manager node or promote the current node to a manager.");

    /// <summary>The response for an exception; null if the exception is unexpected.</summary>
    public static ApiException? From(Exception e) => e switch
    {
        ApiException error => error,
        BadHttpRequestException bad => new((HttpStatusCode)bad.StatusCode, bad.Message),
        OperationCanceledException or RpcException { StatusCode: StatusCode.DeadlineExceeded or StatusCode.Cancelled } => new(
            HttpStatusCode.ServiceUnavailable, "the request timed out; check the managers with `swarmctl cluster status`"),
        RpcException { StatusCode: StatusCode.Unavailable, Status.DebugException: HttpRequestException } => new(
            HttpStatusCode.ServiceUnavailable, "this node's manager is starting or has stopped; try again, or see the log of swarmd"),
        RpcException rpc => new(StatusOf(rpc.StatusCode), rpc.Status.Detail),
        _ => null,
    };

    private static HttpStatusCode StatusOf(StatusCode code) => code switch
    {
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => HttpStatusCode.BadRequest,
        StatusCode.Unauthenticated => HttpStatusCode.Unauthorized,
        StatusCode.PermissionDenied => HttpStatusCode.Forbidden,
        StatusCode.NotFound => HttpStatusCode.NotFound,
        StatusCode.AlreadyExists => HttpStatusCode.Conflict,
        StatusCode.Unimplemented => HttpStatusCode.NotImplemented,
        StatusCode.Unavailable => HttpStatusCode.ServiceUnavailable,
        _ => HttpStatusCode.InternalServerError,
    };
}
