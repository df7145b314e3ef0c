using Microsoft.Extensions.Logging;

namespace Skep.Manager.Certificates;

internal static partial class CertificateLog
{
    [LoggerMessage(3101, LogLevel.Information, "node {NodeId} requested to join as {Role}")]
    public static partial void JoinRequested(ILogger logger, string nodeId, string role);

    [LoggerMessage(3102, LogLevel.Warning, "rejected a certificate request from {Address}: {Reason}")]
    public static partial void Refused(ILogger logger, string address, string reason);

    [LoggerMessage(3103, LogLevel.Information, "issued a certificate for node {NodeId} as {Role}")]
    public static partial void Issued(ILogger logger, string nodeId, string role);

    [LoggerMessage(3104, LogLevel.Error, "failed to sign the certificate request of node {NodeId}: {Reason}")]
    public static partial void NotSigned(ILogger logger, string nodeId, string reason);

    [LoggerMessage(3105, LogLevel.Error, "{Waiting} certificate requests are pending: the cluster has no root CA that can sign ({Reason})")]
    public static partial void NoSigner(ILogger logger, int waiting, string reason);

    [LoggerMessage(3106, LogLevel.Information, "closed {Streams} open streams of removed nodes")]
    public static partial void StreamsClosed(ILogger logger, int streams);

    [LoggerMessage(3107, LogLevel.Information, "rotated the network keys; the newest has lamport time {LamportTime}")]
    public static partial void NetworkKeysRotated(ILogger logger, ulong lamportTime);

    [LoggerMessage(3108, LogLevel.Information, "this manager's key file is now {State}")]
    public static partial void KeyFileLocked(ILogger logger, string state);

    [LoggerMessage(3109, LogLevel.Warning, "node {NodeId} at {Address} uses a join token to renew a certificate valid until {NotAfter:u}")]
    public static partial void ExpiredRenewed(ILogger logger, string nodeId, string address, DateTimeOffset notAfter);

    [LoggerMessage(3110, LogLevel.Warning, "replaced the root CA with {Digest}, and the join tokens. Earlier backups have the old one")]
    public static partial void RootReplaced(ILogger logger, string digest);
}
