using Microsoft.Extensions.Logging;

namespace Skep.WebConsole;

/// <summary>The console's log messages. Text from users passes <see cref="Printable"/> first.</summary>
internal static partial class ConsoleLog
{
    private const int MaxTextLength = 256;

    /// <summary>Shortens a text, and replaces what would begin another line or steer a terminal.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Take(MaxTextLength).Select(static c => char.IsControl(c) ? ' ' : c)) + (text.Length > MaxTextLength ? "…" : "");

    [LoggerMessage(EventId = 2901, Level = LogLevel.Information, Message = "The console is at {Url}")]
    public static partial void Serving(this ILogger logger, string url);

    [LoggerMessage(
        EventId = 2902,
        Level = LogLevel.Warning,
        Message = "The console has no administrator. This link makes the first one, and works once within a day: {Url}/#setup={Link}")]
    public static partial void FirstLink(this ILogger logger, string url, string link);

    [LoggerMessage(EventId = 2903, Level = LogLevel.Warning, Message = "{Reason}")]
    public static partial void NoPages(this ILogger logger, string reason);

    [LoggerMessage(EventId = 2904, Level = LogLevel.Warning, Message = "The login of '{Name}' from {Address} failed: wrong password")]
    public static partial void WrongPassword(this ILogger logger, string name, string address);

    [LoggerMessage(EventId = 2905, Level = LogLevel.Warning, Message = "Refused {Method} from {Address}: {Reason}")]
    public static partial void Refused(this ILogger logger, string method, string address, string reason);

    [LoggerMessage(EventId = 2906, Level = LogLevel.Information, Message = "Audit {Number}: {Who} {Method} {Target} {Error}")]
    public static partial void Audited(this ILogger logger, ulong number, string who, string method, string target, string error);

    [LoggerMessage(EventId = 2907, Level = LogLevel.Warning, Message = "A login by OpenID Connect failed: {Reason}")]
    public static partial void OpenIdFailed(this ILogger logger, string reason);
}
