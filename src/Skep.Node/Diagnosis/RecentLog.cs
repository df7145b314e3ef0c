using Microsoft.Extensions.Logging;

namespace Skep.Node.Diagnosis;

/// <summary>Keeps the end of the daemon's log in memory, because the daemon cannot read back what it writes to standard error.</summary>
internal sealed class RecentLog(TimeProvider time) : ILoggerProvider
{
    private readonly Lock _gate = new();
    private readonly Queue<string> _lines = new();
    private int _chars;

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public string Read()
    {
        lock (_gate)
        {
            return string.Concat(_lines);
        }
    }

    public void Dispose()
    {
    }

    private void Add(string entry)
    {
        string line = $"{time.GetUtcNow().UtcDateTime:O} {entry}\n";
        lock (_gate)
        {
            _lines.Enqueue(line);
            _chars += line.Length;
            while (_chars > NodeDiagnostics.MaxFileBytes)
            {
                _chars -= _lines.Dequeue().Length;
            }
        }
    }

    private sealed class Logger(RecentLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                log.Add($"{logLevel} {category}[{eventId.Id}] {formatter(state, exception)} {exception}".TrimEnd());
            }
        }
    }
}
