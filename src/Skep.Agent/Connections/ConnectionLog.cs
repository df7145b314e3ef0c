using Microsoft.Extensions.Logging;

namespace Skep.Agent.Connections;

internal static partial class ConnectionLog
{
    [LoggerMessage(
        5301,
        LogLevel.Warning,
        "rejected a connection to task {TaskId}: {Max} are already open on this node")]
    public static partial void TooMany(ILogger logger, string taskId, int max);

    [LoggerMessage(5302, LogLevel.Debug, "lost a connection to task {TaskId}: {Reason}")]
    public static partial void ConnectionLost(ILogger logger, string taskId, string reason);
}
