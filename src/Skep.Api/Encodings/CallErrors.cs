using Grpc.Core;

namespace Skep.Api;

/// <summary>Errors of calls that share their status code with others, because SwarmKit's do.</summary>
public static class CallErrors
{
    /// <summary>The object has changed since the caller read it.</summary>
    public const string OutOfSequence = "update out of sequence";

    private const string StillStopping = "which is still stopping: try again later";

    public static bool IsOutOfSequence(RpcException error) => error.Status.Detail.Contains(OutOfSequence, StringComparison.Ordinal);

    public static string NetworkInUse(string networkId, string taskId, bool isTaskStopping) =>
        $"network {networkId} is in use by task {taskId}{(isTaskStopping ? $", {StillStopping}" : "")}";

    /// <summary>Whether a network can be removed once a task has stopped.</summary>
    public static bool IsNetworkBeingLeft(RpcException error) =>
        error.StatusCode == StatusCode.FailedPrecondition && error.Status.Detail.Contains(StillStopping, StringComparison.Ordinal);

    /// <summary>Whether a Docker Engine refused a call that it does not have. Only gRPC for Go words it like this.</summary>
    public static bool IsUnknownToDocker(RpcException error) =>
        error.StatusCode == StatusCode.Unimplemented && error.Status.Detail.StartsWith("unknown service ", StringComparison.Ordinal);
}
