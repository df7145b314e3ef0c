using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Router.Monitoring;

namespace Skep.Router.Serving;

/// <summary>
/// Takes the logs and metrics of Kestrel and YARP. Kestrel's refusals are counted and its errors pass the rate limit; the rest would
/// let any client write to the daemon's log, and would mix with the metrics of the daemon's other listeners.
/// </summary>
internal sealed class KestrelDiagnostics(RouterMetrics metrics, RouterLog log) : ILoggerFactory, IMeterFactory
{
    private readonly Meter _unobserved = new("Skep.Router.Kestrel");

    public Meter Create(MeterOptions options) => _unobserved;

    public ILogger CreateLogger(string categoryName) => categoryName.Split('.') switch
    {
        ["Yarp", ..] => NullLogger.Instance,
        [.., "BadRequests" or "HttpsConnectionMiddleware"] => new Logger(LogLevel.Debug, metrics, log),
        _ => new Logger(LogLevel.Error, metrics, log),
    };

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => _unobserved.Dispose();

    private sealed class Logger(LogLevel minLevel, RouterMetrics metrics, RouterLog log) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= minLevel;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel >= LogLevel.Error)
            {
                log.Unexpected(formatter(state, exception), exception);
            }
            else if (eventId.Name is "AuthenticationFailed" or "AuthenticationTimedOut")
            {
                metrics.Refused(Refusal.TlsHandshake);
            }
            else if (exception is BadHttpRequestException bad)
            {
                metrics.Refused(bad.StatusCode switch
                {
                    StatusCodes.Status408RequestTimeout => Refusal.SlowRequest,
                    StatusCodes.Status414UriTooLong or StatusCodes.Status431RequestHeaderFieldsTooLarge => Refusal.HeadersTooLarge,
                    _ => Refusal.BadRequest,
                });
            }
        }
    }
}
