using Microsoft.Extensions.Logging;

namespace Skep.Streams.Tests.Cluster;

/// <summary>What all machines log, and what is done to them.</summary>
internal sealed class SimulationLog(Scheduler scheduler)
{
    public List<string> Lines { get; } = [];

    /// <summary>The first unexpected exception that a process logged; null if there was none.</summary>
    public Exception? Unexpected { get; private set; }

    public void Note(string line) => Lines.Add($"{scheduler.Now.TotalSeconds,8:0.000} {line}");

    public ILoggerFactory For(string machine) => new Logger(this, machine);

    private sealed class Logger(SimulationLog log, string machine) : ILogger, ILoggerFactory
    {
        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            log.Note($"{machine}: {formatter(state, exception)}");
            log.Unexpected ??= exception?.GetBaseException() is Skep.Simulation.SimulatedCrashException ? null : exception;
        }

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
