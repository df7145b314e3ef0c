using Microsoft.Extensions.Logging;

namespace Skep.Manager.Stacks;

internal static partial class StackLog
{
    [LoggerMessage(EventId = 8000, Level = LogLevel.Information, Message = "deployment {Number} of stack {Stack} started")]
    public static partial void Started(ILogger logger, ulong number, string stack);

    [LoggerMessage(EventId = 8001, Level = LogLevel.Information, Message = "deployment {Number} of stack {Stack} was superseded")]
    public static partial void Superseded(ILogger logger, ulong number, string stack);

    [LoggerMessage(EventId = 8002, Level = LogLevel.Information, Message = "deployment {Number} of stack {Stack}: {Action} {Service}")]
    public static partial void Applied(ILogger logger, ulong number, string stack, string action, string service);

    [LoggerMessage(EventId = 8003, Level = LogLevel.Information, Message = "deployment {Number} of stack {Stack} succeeded")]
    public static partial void Succeeded(ILogger logger, ulong number, string stack);

    [LoggerMessage(EventId = 8004, Level = LogLevel.Warning, Message = "deployment {Number} of stack {Stack} failed: {Service}: {Cause}")]
    public static partial void Failed(ILogger logger, ulong number, string stack, string service, string cause);

    [LoggerMessage(EventId = 8005, Level = LogLevel.Warning, Message = "deployment {Number} of stack {Stack} is stuck: {Service}: {Cause}")]
    public static partial void Stuck(ILogger logger, ulong number, string stack, string service, string cause);

    [LoggerMessage(EventId = 8006, Level = LogLevel.Information, Message = "stack {Stack} removed")]
    public static partial void Removed(ILogger logger, string stack);

    [LoggerMessage(EventId = 8007, Level = LogLevel.Information, Message = "{Kind} {Name} removed: its stack does not use it")]
    public static partial void Swept(ILogger logger, string kind, string name);
}
