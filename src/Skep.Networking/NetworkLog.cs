using Microsoft.Extensions.Logging;

namespace Skep.Networking;

internal static partial class NetworkLog
{
    [LoggerMessage(7001, LogLevel.Warning, "Network problem: {Text}")]
    public static partial void Problem(ILogger logger, string text);

    [LoggerMessage(7002, LogLevel.Information, "Network problem resolved: {Text}")]
    public static partial void Resolved(ILogger logger, string text);

    [LoggerMessage(7003, LogLevel.Warning, "Repaired {What}, which another program had changed or removed")]
    public static partial void Repaired(ILogger logger, string what);

    [LoggerMessage(7004, LogLevel.Warning, "Cannot read the saved endpoint table, and waiting for the managers' one: {Reason}")]
    public static partial void NotLoaded(ILogger logger, string reason);

    [LoggerMessage(7005, LogLevel.Error, "Updating the node's networking failed unexpectedly")]
    public static partial void Failed(ILogger logger, Exception exception);

    [LoggerMessage(7010, LogLevel.Information, "Encryption of traffic: applied the phase {Phase}")]
    public static partial void EncryptionApplied(ILogger logger, V1.EncryptionPhase phase);

    [LoggerMessage(
        7011, LogLevel.Warning, "Started wireguard-go, because the kernel lacks WireGuard. It is much slower; install the kernel's module")]
    public static partial void UserspaceStarted(ILogger logger);

    [LoggerMessage(7012, LogLevel.Warning, "Cannot read {Path}, and continuing without it: {Reason}")]
    public static partial void FileIgnored(ILogger logger, string path, string reason);

    [LoggerMessage(
        EventId = 7410,
        Message = "Cannot mark sockets (SO_MARK), so swarmd cannot connect to tasks on overlay networks; it needs CAP_NET_ADMIN: {Reason}")]
    public static partial void NotMarked(ILogger logger, LogLevel level, string reason);

    [LoggerMessage(7411, LogLevel.Warning, "Cannot list the network links, so those of an earlier data path are not removed: {Reason}")]
    public static partial void LinksUnknown(ILogger logger, string reason);
}
