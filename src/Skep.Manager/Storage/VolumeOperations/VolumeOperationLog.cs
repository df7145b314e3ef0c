using Microsoft.Extensions.Logging;

namespace Skep.Manager.VolumeOperations;

internal static partial class VolumeOperationLog
{
    [LoggerMessage(8920, LogLevel.Information, "Starting the {Operation}, attempt {Attempt}")]
    public static partial void Started(ILogger logger, string operation, uint attempt);

    [LoggerMessage(8921, LogLevel.Warning, "The {Operation} was interrupted, and starts again: {Reason}")]
    public static partial void Interrupted(ILogger logger, string operation, string reason);

    [LoggerMessage(8922, LogLevel.Information, "The {Operation} succeeded")]
    public static partial void Succeeded(ILogger logger, string operation);

    [LoggerMessage(8923, LogLevel.Warning, "The {Operation} failed: {Reason}")]
    public static partial void Failed(ILogger logger, string operation, string reason);

    [LoggerMessage(8924, LogLevel.Warning, "After the {Operation}: {Warning}")]
    public static partial void Warning(ILogger logger, string operation, string warning);

    [LoggerMessage(8925, LogLevel.Warning, "The backup of {Subject} is overdue")]
    public static partial void Overdue(ILogger logger, string subject);
}
