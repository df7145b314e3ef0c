using Microsoft.Extensions.Logging;

namespace Skep.Manager.Routing.Certificates;

internal static partial class SiteCertificateLog
{
    [LoggerMessage(EventId = 8550, Level = LogLevel.Information, Message = "ACME account {Url} created")]
    public static partial void AccountCreated(ILogger logger, string url);

    [LoggerMessage(
        EventId = 8551,
        Level = LogLevel.Information,
        Message = "certificate for {Host} issued by {Issuer}: serial {Serial}, valid until {NotAfter:u}")]
    public static partial void Issued(ILogger logger, string host, string issuer, string serial, DateTimeOffset notAfter);

    [LoggerMessage(
        EventId = 8552, Level = LogLevel.Warning, Message = "certificate order for {Host} failed: {Problem}; next attempt at {Next:u}")]
    public static partial void OrderFailed(ILogger logger, string host, string problem, DateTimeOffset next);

    [LoggerMessage(EventId = 8553, Level = LogLevel.Warning, Message = "certificate for {Host} is not ordered: {Problem}")]
    public static partial void NotOrdered(ILogger logger, string host, string problem);

    [LoggerMessage(
        EventId = 8554, Level = LogLevel.Information, Message = "{Name} created; `swarmctl route ca` prints its certificate")]
    public static partial void PrivateCaCreated(ILogger logger, string name);

    [LoggerMessage(
        EventId = 8555,
        Level = LogLevel.Warning,
        Message = "the certificate in secret {Name} is valid only from {NotBefore:u} to {NotAfter:u}; its hosts need another")]
    public static partial void SecretLapsed(ILogger logger, string name, DateTimeOffset notBefore, DateTimeOffset notAfter);

    [LoggerMessage(EventId = 8556, Level = LogLevel.Information, Message = "the authority did not say when to renew {Host}: {Problem}")]
    public static partial void RenewalUnknown(ILogger logger, string host, string problem);
}
