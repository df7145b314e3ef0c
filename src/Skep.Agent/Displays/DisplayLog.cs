using Microsoft.Extensions.Logging;

namespace Skep.Agent.Displays;

internal static partial class DisplayLog
{
    [LoggerMessage(5311, LogLevel.Warning, "rejected an X client of the display in {Directory}: wrong cookie")]
    public static partial void WrongCookie(ILogger logger, string directory);

    [LoggerMessage(5312, LogLevel.Debug, "a connection to the display in {Directory} was closed: {Reason}")]
    public static partial void NoClient(ILogger logger, string directory, string reason);

    [LoggerMessage(5313, LogLevel.Warning, "the display in {Directory} cannot accept connections: {Reason}; retrying in 1 s")]
    public static partial void NotAccepted(ILogger logger, string directory, string reason);
}
