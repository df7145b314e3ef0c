using Microsoft.Extensions.Logging;

namespace Skep.Agent.Displays;

internal static partial class DisplayLog
{
    [LoggerMessage(5311, LogLevel.Warning, "a program connected to the display in {Directory} with a wrong cookie, and was refused")]
    public static partial void WrongCookie(ILogger logger, string directory);

    [LoggerMessage(5312, LogLevel.Debug, "a connection to the display in {Directory} was closed: {Reason}")]
    public static partial void NoClient(ILogger logger, string directory, string reason);

    [LoggerMessage(5313, LogLevel.Warning, "no program can connect to the display in {Directory}: {Reason}; tried again in a second")]
    public static partial void NotAccepted(ILogger logger, string directory, string reason);
}
