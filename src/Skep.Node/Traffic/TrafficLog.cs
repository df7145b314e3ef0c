using Microsoft.Extensions.Logging;

namespace Skep.Node.Traffic;

internal static partial class TrafficLog
{
    [LoggerMessage(7260, LogLevel.Information, "Started the traffic process, pid {Pid}")]
    public static partial void Started(ILogger logger, int pid);

    [LoggerMessage(7261, LogLevel.Information, "The traffic process, pid {Pid}, has been serving since before this start")]
    public static partial void Found(ILogger logger, int pid);

    [LoggerMessage(7262, LogLevel.Warning, "The traffic process has failed, and is restarted: {Reason}")]
    public static partial void Failed(ILogger logger, string reason);

    [LoggerMessage(
        7263, LogLevel.Information, "The traffic process, pid {Pid}, keeps serving. To stop it: swarmd stop-traffic -d {StateDirectory}")]
    public static partial void KeepsServing(ILogger logger, int pid, string stateDirectory);

    [LoggerMessage(7264, LogLevel.Warning, "The traffic process keeps running as root, and could read the node's key: {Reason}")]
    public static partial void StaysRoot(ILogger logger, string reason);

    [LoggerMessage(7265, LogLevel.Information, "The traffic process, pid {Pid}, is ending: {Reason}")]
    public static partial void Ending(ILogger logger, int pid, string reason);

    [LoggerMessage(7266, LogLevel.Warning, "Containers cannot open connections to built-in services while swarmd is stopped: {Reason}")]
    public static partial void RelayNotPrepared(ILogger logger, string reason);

    [LoggerMessage(
        7267,
        LogLevel.Warning,
        "Stopping the previous traffic process, pid {Pid}, although it has no successor: this node may no longer route")]
    public static partial void StopsRevoked(ILogger logger, int pid);

    [LoggerMessage(
        7268, LogLevel.Information, "The previous traffic process keeps serving until the managers have sent the endpoint table")]
    public static partial void WaitsForTable(ILogger logger);

    [LoggerMessage(7269, LogLevel.Warning, "The previous traffic process, pid {Pid}, was ended with its open connections: {Reason}")]
    public static partial void NotDrained(ILogger logger, int pid, string reason);

    [LoggerMessage(8750, LogLevel.Error, "The router failed to apply a change of the endpoint table")]
    public static partial void RoutesNotApplied(ILogger logger, Exception exception);

    [LoggerMessage(
        8666,
        LogLevel.Warning,
        "swarmd may open only {Limit} files, so the router accepts fewer than 10,000 connections. Raise the hard limit to at least "
        + "{Recommended}: LimitNOFILE in the systemd unit, or ulimit -n")]
    public static partial void FewFiles(ILogger logger, long limit, long recommended);
}
