using Microsoft.Extensions.Logging;

namespace Skep.Node.Services.Router;

internal static partial class RouterLog
{
    [LoggerMessage(8660, LogLevel.Information, "The router is listening: {Addresses}")]
    public static partial void Listening(ILogger logger, string addresses);

    [LoggerMessage(8661, LogLevel.Warning, "The router serves no routes: {Reason}")]
    public static partial void Denied(ILogger logger, string reason);

    [LoggerMessage(8662, LogLevel.Information, "The router is connected to the leader, and has {Count} certificates")]
    public static partial void Connected(ILogger logger, int count);

    [LoggerMessage(8663, LogLevel.Warning, "The router gets no updates of certificates: {Reason}. It keeps serving, and retries")]
    public static partial void WatchFailed(ILogger logger, string reason);

    [LoggerMessage(8664, LogLevel.Warning, "The router has a problem: {Problem}")]
    public static partial void Problem(ILogger logger, string problem);

    [LoggerMessage(8665, LogLevel.Information, "The router's certificates are saved again")]
    public static partial void Saved(ILogger logger);
}
