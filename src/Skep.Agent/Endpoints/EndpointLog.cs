using Microsoft.Extensions.Logging;

namespace Skep.Agent.Endpoints;

internal static partial class EndpointLog
{
    [LoggerMessage(7200, LogLevel.Warning, "watching the endpoint table failed: {Reason}; retrying")]
    public static partial void WatchFailed(ILogger logger, string reason);

    [LoggerMessage(7201, LogLevel.Information, "the managers do not serve an endpoint table, so overlay networks are unavailable")]
    public static partial void NotServed(ILogger logger);

    [LoggerMessage(7202, LogLevel.Warning, "withdrawing task {TaskId} from the endpoint table failed: {Reason}; stopping it anyway")]
    public static partial void WithdrawFailed(ILogger logger, string taskId, string reason);

    [LoggerMessage(7203, LogLevel.Information, "task {TaskId} is stopping, but {Count} nodes have not confirmed its withdrawal")]
    public static partial void WithdrawUnconfirmed(ILogger logger, string taskId, uint count);

    [LoggerMessage(8680, LogLevel.Warning, "waiting for the routers' requests to task {TaskId} failed: {Reason}; stopping it anyway")]
    public static partial void DrainFailed(ILogger logger, string taskId, string reason);

    [LoggerMessage(
        8681,
        LogLevel.Warning,
        "task {TaskId} is stopping, but {Count} routers may have requests in flight to it: they do not respond, or the requests take "
        + "longer than the service's --stop-grace-period")]
    public static partial void DrainUnconfirmed(ILogger logger, string taskId, uint count);
}
