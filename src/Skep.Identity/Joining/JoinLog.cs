using Microsoft.Extensions.Logging;

namespace Skep.Identity.Joining;

internal static partial class JoinLog
{
    [LoggerMessage(
        2101, LogLevel.Warning, "failed to retrieve remote root CA certificate from {Address}: {Reason}; retrying in {DelayMs} ms")]
    public static partial void RootNotFetched(ILogger logger, string address, string reason, double delayMs);

    [LoggerMessage(2102, LogLevel.Warning, "requesting a certificate from {Address} failed: {Reason}; retrying in {DelayMs} ms")]
    public static partial void RequestFailed(ILogger logger, string address, string reason, double delayMs);

    [LoggerMessage(2103, LogLevel.Information, "received a certificate for node {NodeId} as {Role}, valid until {NotAfter:u}")]
    public static partial void Received(ILogger logger, string nodeId, string role, DateTimeOffset notAfter);

    [LoggerMessage(2104, LogLevel.Debug, "certificate of node {NodeId} is not issued yet ({Reason}); retrying in {DelayMs} ms")]
    public static partial void NotIssuedYet(ILogger logger, string nodeId, string reason, double delayMs);

    [LoggerMessage(2105, LogLevel.Error, "failed to renew the certificate: {Reason}; retrying in {DelayMs} ms")]
    public static partial void RenewalFailed(ILogger logger, string reason, double delayMs);

    [LoggerMessage(2106, LogLevel.Information, "the cluster's root CA changed; it was verified with the previous one")]
    public static partial void RootChanged(ILogger logger);

    [LoggerMessage(
        2107,
        LogLevel.Warning,
        "clock skew: the local time is {Own:u}, but the manager at {Address} has {Manager:u}; synchronize the clocks (timedatectl set-ntp "
        + "true), or certificates will be rejected as expired or not yet valid")]
    public static partial void ClocksDiffer(ILogger logger, DateTimeOffset own, string address, DateTimeOffset manager);
}
