using Microsoft.Extensions.Logging;

namespace Skep.Access;

/// <summary>The log messages. Text from users passes through <see cref="LogText"/> first.</summary>
internal static partial class AccessLog
{
    [LoggerMessage(EventId = 2904, Level = LogLevel.Warning, Message = "Login of '{Name}' from {Address} failed: wrong password")]
    public static partial void WrongPassword(this ILogger logger, string name, string address);

    [LoggerMessage(EventId = 2905, Level = LogLevel.Warning, Message = "Denied {Method} from {Address}: {Reason}")]
    public static partial void Denied(this ILogger logger, string method, string address, string reason);

    [LoggerMessage(EventId = 2906, Level = LogLevel.Information, Message = "Audit {Number}: {Who} {Method} {Target} {Error}")]
    public static partial void Audited(this ILogger logger, ulong number, string who, string method, string target, string error);

    [LoggerMessage(EventId = 2908, Level = LogLevel.Debug, Message = "Users are not synchronized with streams yet: {Reason}")]
    public static partial void SyncDelayed(this ILogger logger, string reason);

    [LoggerMessage(EventId = 2909, Level = LogLevel.Warning, Message = "The audit log could not store '{Entry}': {Reason}")]
    public static partial void AuditNotStored(this ILogger logger, string entry, string reason);

    [LoggerMessage(EventId = 2910, Level = LogLevel.Information, Message = "The use of an API token was not recorded: {Reason}")]
    public static partial void TokenUseNotStored(this ILogger logger, string reason);
}
