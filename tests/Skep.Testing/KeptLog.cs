using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Skep.Testing;

/// <summary>A log that a test reads. It is also the factory of loggers that all write to it.</summary>
public sealed class KeptLog(LogLevel minimum = LogLevel.Trace) : ILogger, ILoggerFactory
{
    private readonly ConcurrentQueue<Entry> _entries = [];
    private int _taken;

    /// <summary>The messages so far.</summary>
    public IReadOnlyList<string> Lines => [.. _entries.Select(static entry => entry.Message)];

    /// <summary>The messages so far, each after its level and before its exception.</summary>
    public IReadOnlyList<string> FullLines =>
        [.. _entries.Select(static entry => $"{entry.Level}: {entry.Message}{entry.Exception}")];

    /// <summary>Whether there is an entry that <see cref="NextAsync"/> has not returned.</summary>
    public bool HasNext => _entries.Count > _taken;

    /// <summary>Is called with each message, on the thread that logs it.</summary>
    public Action<string>? OnLine { get; set; }

    public ILogger<T> For<T>() => new Logger<T>(this);

    public IEnumerable<string> Of(int eventId) =>
        _entries.Where(entry => entry.EventId == eventId).Select(static entry => entry.Message);

    public Task UntilLoggedAsync(int eventId) => Poll.UntilAsync($"event {eventId} is logged", () => Of(eventId).Any());

    /// <summary>Returns the entries one by one, and waits for those that are still to come.</summary>
    public async Task<Entry> NextAsync()
    {
        await Poll.UntilAsync("another line is logged", () => HasNext);
        return _entries.ElementAt(_taken++);
    }

    public bool IsEnabled(LogLevel logLevel) => logLevel >= minimum;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            string message = formatter(state, exception);
            _entries.Enqueue(new(logLevel, eventId.Id, message, exception));
            OnLine?.Invoke(message);
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => provider.Dispose();

    // It holds no resource, and a test may read it after its writer has disposed of it.
    public void Dispose()
    {
    }

    public sealed record Entry(LogLevel Level, int EventId, string Message, Exception? Exception);
}
