using Microsoft.Extensions.Logging;

namespace Skep.WebConsole;

/// <summary>The console's log messages.</summary>
internal static partial class ConsoleLog
{
    [LoggerMessage(EventId = 2901, Level = LogLevel.Information, Message = "The console is at {Url}")]
    public static partial void Serving(this ILogger logger, string url);

    [LoggerMessage(
        EventId = 2902,
        Level = LogLevel.Warning,
        Message = "The console has no administrator. Create one with this single-use link, valid for 24 hours: {Url}/#setup={Link}")]
    public static partial void FirstLink(this ILogger logger, string url, string link);

    [LoggerMessage(EventId = 2903, Level = LogLevel.Warning, Message = "{Reason}")]
    public static partial void NoPages(this ILogger logger, string reason);

    [LoggerMessage(EventId = 2907, Level = LogLevel.Warning, Message = "OpenID Connect login failed: {Reason}")]
    public static partial void OpenIdFailed(this ILogger logger, string reason);
}
