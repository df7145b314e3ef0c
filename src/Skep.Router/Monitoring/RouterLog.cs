using Microsoft.Extensions.Logging;

namespace Skep.Router.Monitoring;

/// <summary>The router's log. Clients can cause most messages, so each kind is limited per minute.</summary>
internal sealed partial class RouterLog(ILogger logger, TimeProvider time)
{
    public const int MessagesPerMinute = 20;

    private readonly Dictionary<string, Window> _windows = [];

    public void Problem(string text)
    {
        if (Admits("problems"))
        {
            LogProblem(logger, text);
        }
    }

    public void TaskFailing(string task, int port, string problem)
    {
        if (Admits("failing tasks"))
        {
            LogTaskFailing(logger, task, port, problem);
        }
    }

    public void TaskRecovered(string task, int port)
    {
        if (Admits("recovered tasks"))
        {
            LogTaskRecovered(logger, task, port);
        }
    }

    public void RequestFailed(RouteCounters route, string reason)
    {
        if (Admits("failed requests"))
        {
            LogRequestFailed(logger, route.Name, route.ServiceName, reason);
        }
    }

    public void AuthFailed(string server, string reason)
    {
        if (Admits("failed authentications"))
        {
            LogProblem(logger, $"the authentication server {server} failed: {reason}");
        }
    }

    /// <summary>Logs one refusal per reason and minute. Those that scanners cause all day are debug messages.</summary>
    public void Refused(Refusal refusal, string reason, long total)
    {
        LogLevel level = refusal is Refusal.NoRoute or Refusal.BadRequest or Refusal.TlsHandshake ? LogLevel.Debug : LogLevel.Warning;
        if (logger.IsEnabled(level) && Admits(reason, perMinute: 1))
        {
            LogRefused(logger, level, reason, total);
        }
    }

    public void Unexpected(string text, Exception? exception)
    {
        if (Admits("unexpected errors"))
        {
            LogUnexpected(logger, text, exception);
        }
    }

    private bool Admits(string kind, int perMinute = MessagesPerMinute)
    {
        int omitted = 0;
        lock (_windows)
        {
            bool isKnown = _windows.TryGetValue(kind, out Window window);
            if (!isKnown || time.GetElapsedTime(window.StartedAt) >= TimeSpan.FromMinutes(1))
            {
                omitted = window.Count - perMinute;
                window = new Window(time.GetTimestamp(), 0);
            }
            _windows[kind] = window with { Count = window.Count + 1 };
            if (window.Count >= perMinute)
            {
                return false;
            }
        }
        if (omitted > 0 && perMinute > 1)
        {
            LogOmitted(logger, omitted, kind);
        }
        return true;
    }

    [LoggerMessage(8700, LogLevel.Warning, "Router problem: {Text}")]
    private static partial void LogProblem(ILogger logger, string text);

    [LoggerMessage(8701, LogLevel.Warning, "The router avoids task {Task} on port {Port}: {Problem}")]
    private static partial void LogTaskFailing(ILogger logger, string task, int port, string problem);

    [LoggerMessage(8702, LogLevel.Information, "The router reaches task {Task} on port {Port} again")]
    private static partial void LogTaskRecovered(ILogger logger, string task, int port);

    [LoggerMessage(8703, LogLevel.Warning, "A request to route {Route} of service {Service} failed: {Reason}")]
    private static partial void LogRequestFailed(ILogger logger, string route, string service, string reason);

    [LoggerMessage(EventId = 8704, Message = "The router refused a connection or request: {Reason} ({Total} since its start)")]
    private static partial void LogRefused(ILogger logger, LogLevel level, string reason, long total);

    [LoggerMessage(8705, LogLevel.Error, "The router failed unexpectedly: {Text}")]
    private static partial void LogUnexpected(ILogger logger, string text, Exception? exception);

    [LoggerMessage(8706, LogLevel.Warning, "The router omitted {Count} messages about {Kind}")]
    private static partial void LogOmitted(ILogger logger, int count, string kind);

    private readonly record struct Window(long StartedAt, int Count);
}
