using Microsoft.Extensions.Logging;

namespace Skep.Agent.Connections;

internal static partial class ConnectionLog
{
    [LoggerMessage(
        5301,
        LogLevel.Warning,
        "a connection to task {TaskId} is not taken: {Max} are open on this node already")]
    public static partial void TooMany(ILogger logger, string taskId, int max);

    [LoggerMessage(5302, LogLevel.Debug, "a connection to task {TaskId} broke off: {Reason}")]
    public static partial void BrokeOff(ILogger logger, string taskId, string reason);
}
