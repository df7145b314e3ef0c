using Microsoft.Extensions.Logging;

namespace Skep.Agent.Ingress;

internal static partial class IngressLog
{
    [LoggerMessage(5331, LogLevel.Information, "published port {Port}/{Protocol} is open")]
    public static partial void Opened(ILogger logger, int port, string protocol);

    [LoggerMessage(5332, LogLevel.Information, "published port {Port}/{Protocol} is closed: no task of the service runs on this node")]
    public static partial void Closed(ILogger logger, int port, string protocol);

    [LoggerMessage(
        5333,
        LogLevel.Warning,
        "published port {Port}/{Protocol} cannot be opened on this machine: {Reason}; retrying in {DelayMs} ms")]
    public static partial void NotOpened(ILogger logger, int port, string protocol, string reason, double delayMs);

    [LoggerMessage(5334, LogLevel.Debug, "relaying from port {Port}/{Protocol} to {Backend} failed: {Reason}")]
    public static partial void RelayFailed(ILogger logger, int port, string protocol, string backend, string reason);

    [LoggerMessage(
        5335,
        LogLevel.Warning,
        "published port {Port}/{Protocol} has reached its limit of {Count} connections or sessions; new ones wait or are dropped")]
    public static partial void Full(ILogger logger, int port, string protocol, int count);
}
