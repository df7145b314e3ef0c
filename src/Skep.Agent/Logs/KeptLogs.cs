using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Logs;

/// <summary>Receives a line of a task's log. It must not block.</summary>
/// <param name="time">Nanoseconds since 1970.</param>
public delegate void LogExport(SwarmTask task, LogStream stream, long time, ReadOnlyMemory<byte> line);

/// <summary>Runs a <see cref="LogCollector"/> for each task of a service that has started.</summary>
internal sealed class KeptLogs : IAsyncDisposable
{
    private const int MaxUnmarkedLosses = 1_000;

    // A frozen engine must not keep a task from being removed.
    private static readonly TimeSpan FinishTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SearchDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MarkInterval = TimeSpan.FromSeconds(10);

    // The lines that say which removed tasks lack their end. They wait until the disk takes them.
    private readonly ConcurrentQueue<(LogSource Source, byte[] Record)> _losses = new();
    private readonly ConcurrentDictionary<string, Collecting> _tasks = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _starting = new();
    private readonly LogExport? _export;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Task _maintaining;

    /// <param name="onFailure">As <see cref="LogArchive.OnFailure"/>.</param>
    public KeptLogs(
        string directory, LogRetention retention, LogExport? export, Action<string?> onFailure, TimeProvider time, ILogger logger)
    {
        (_export, _time, _logger) = (export, time, logger);
        Archive = new(directory, retention, time, logger) { OnFailure = onFailure };
        _maintaining = Task.WhenAll(Archive.MaintainAsync(_stopping.Token), MarkLossesAsync(_stopping.Token));
    }

    public LogArchive Archive { get; }

    /// <inheritdoc cref="LogCollector.IsCurrent"/>
    public bool IsCurrent(string taskId) => _tasks.GetValueOrDefault(taskId)?.Collector.IsCurrent == true;

    /// <summary>Takes a task's first status, and each later one.</summary>
    public void Observe(SwarmTask task, IController? controller)
    {
        var source = new LogSource(task.ServiceId, task.Id, task.Slot);

        // The output of a one-off command, such as the dump of a database, is for its user alone.
        bool isKept = source.IsValid && Archive.Retention.Age > TimeSpan.Zero && SkepLabels.Of(task)[SkepLabels.Run] is null
            && task.LogDriver?.Name != "none";
        if (controller is null || !isKept || task.Status.State is < TaskState.Starting or TaskState.Rejected)
        {
            return;
        }
        lock (_starting)
        {
            if (!_tasks.TryGetValue(task.Id, out Collecting? collecting))
            {
                var collector = new LogCollector(source, controller, Archive, line => Export(task, line), _time, _logger);
                var cancellation = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
                CancellationToken ct = cancellation.Token;
                _tasks[task.Id] = collecting = new(collector, cancellation, Task.Run(() => collector.RunAsync(ct), CancellationToken.None));
            }
            if (task.Status.State > TaskState.Running)
            {
                collecting.Collector.NoteEnd();
            }
        }
    }

    /// <summary>Reads the rest of a task's log, before its runtime deletes that.</summary>
    public async Task FinishAsync(string taskId)
    {
        if (!_tasks.TryGetValue(taskId, out Collecting? collecting))
        {
            return;
        }
        using CancellationTokenSource cancellation = collecting.Cancellation;
        collecting.Collector.NoteRemoval();
        await collecting.Running.WaitAsync(FinishTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if ((!collecting.Running.IsCompletedSuccessfully || collecting.Collector.LacksEnd) && !_stopping.IsCancellationRequested)
        {
            ArchiveLog.Unfinished(_logger, taskId);
            NoteLoss(collecting.Collector.Source);
        }
        await cancellation.CancelAsync();
        await collecting.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _tasks.TryRemove(taskId, out _);
    }

    /// <summary>Waits a moment for the last lines of tasks that have just ended. They are what a reader looks for.</summary>
    public async Task UntilFinishedAsync(Func<LogSource, bool> counts, CancellationToken ct)
    {
        IEnumerable<Collecting> ended = _tasks.Values.Where(task => task.Collector.HasEnded && counts(task.Collector.Source));
        await Task.WhenAll(ended.Select(static task => task.Running)).WaitAsync(SearchDelay, _time, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Stops reading. The next run of the daemon continues.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_tasks.Values.Select(static task => task.Running).Append(_maintaining))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Archive.Dispose();
        _stopping.Dispose();
    }

    private void NoteLoss(LogSource source)
    {
        byte[] text = "skep: the last lines of this task may be missing, because it was removed before they were kept\n"u8.ToArray();
        byte[] record = new byte[LogRecords.HeaderBytes + text.Length];
        LogRecords.Write(record, new(LogFilter.NanosOf(_time.GetUtcNow().ToTimestamp()), LineKind.Gap, text));
        if (_losses.Count < MaxUnmarkedLosses)
        {
            _losses.Enqueue((source, record));
        }
    }

    private async Task MarkLossesAsync(CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(MarkInterval, _time, ct);
            foreach ((LogSource source, byte[] record) in _losses)
            {
                if (!await Archive.TryAppendAsync(source, record, ct))
                {
                    break;
                }
                _losses.TryDequeue(out _);
            }
        }
    }

    private void Export(SwarmTask task, LogLine line) =>
        _export?.Invoke(task, line.Kind == LineKind.Stdout ? LogStream.Stdout : LogStream.Stderr, line.Time, line.Text);

    private sealed record Collecting(LogCollector Collector, CancellationTokenSource Cancellation, Task Running);
}
