using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.Specs;
using Skep.V1;

namespace Skep.Agent.Logs;

/// <summary>A task that the node still has.</summary>
/// <param name="IsKept">Whether the archive has its log up to the last moments.</param>
internal sealed record LiveLog(LogSource Source, IController Controller, bool IsKept);

/// <summary>Carries out one search of the node's logs. Its memory is one segment, one tail and one batch.</summary>
/// <param name="send">Waits while the client is slow.</param>
internal sealed class LogSearch(LogQuery query, Func<TaskLines, Task> send, TimeProvider time, CancellationToken ct)
{
    private const int MaxBatchBytes = 256 * 1024;
    private const int LineCostBytes = 32;
    private const int CheckIntervalBytes = 16 * 1024;

    private static readonly TimeSpan MaxScanTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxTurnTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RuntimeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    // A file's time is coarser than that of its lines.
    private static readonly TimeSpan FileTimeSlack = TimeSpan.FromSeconds(2);

    // Searches take turns, so that together they take one core and one thread.
    private static readonly SemaphoreSlim Turn = new(1, 1);

    private readonly LogFilter _filter = new(query);
    private readonly List<LogLine> _found = [];
    private byte[] _buffer = [];
    private TaskLines _batch = new();
    private int _batchBytes;
    private long _sentAt = time.GetTimestamp();
    private TimeSpan _scanTime;
    private string? _problem;

    private bool IsFiltered => _filter.HasPattern || query.Until is not null;

    /// <param name="segments">Of the selected tasks, the oldest first.</param>
    /// <param name="live">Those of these tasks that the node has.</param>
    /// <returns>Why the result is incomplete, or null.</returns>
    /// <exception cref="TimeoutException">The search is too expensive.</exception>
    public async Task<string?> RunAsync(IReadOnlyList<LogSegment> segments, IReadOnlyList<LiveLog> live)
    {
        ILookup<string, LogSegment> byTask = segments.ToLookup(static segment => segment.Source.TaskId);
        HashSet<string> liveIds = [.. live.Select(static task => task.Source.TaskId)];
        try
        {
            foreach (IGrouping<string, LogSegment> removed in
                segments.Where(segment => !liveIds.Contains(segment.Source.TaskId)).GroupBy(static segment => segment.Source.ServiceId))
            {
                await SendKeptAsync(removed, before: long.MaxValue);
            }
            foreach (LiveLog task in query.OnlyRemovedTasks ? [] : live)
            {
                await SendLiveAsync(task, [.. byTask[task.Source.TaskId]]);
            }
            return _problem;
        }
        finally
        {
            await (ct.IsCancellationRequested || _batch.Messages.Count == 0 ? Task.CompletedTask : FlushAsync());
        }
    }

    // The archive is much faster to search. The runtime has the newest lines, and none is missing between them.
    private async Task SendLiveAsync(LiveLog task, List<LogSegment> segments)
    {
        if ((IsFiltered && task.IsKept) || !await TrySendFromRuntimeAsync(task, query.HasTail ? [] : segments))
        {
            await SendKeptAsync(segments, before: long.MaxValue);
        }
    }

    // Returns false if the runtime has returned no line.
    private async Task<bool> TrySendFromRuntimeAsync(LiveLog task, List<LogSegment> earlier)
    {
        // Each message renews the timeout, and the time that it takes to pass it on does not count.
        using var timeout = new CancellationTokenSource(RuntimeTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        var joiner = new LineJoiner();
        LogSubscriptionOptions options = LogFilter.OptionsOf(query);

        // A runtime would apply the tail before the filter.
        LastLines? tail = IsFiltered && query.HasTail ? new(query.Tail) : null;
        options.Tail = tail is null ? options.Tail : 0;
        (bool hasLines, bool isPassing, long newest) = (false, false, long.MinValue);
        try
        {
            await FlushIfDueAsync();
            await task.Controller.LogsAsync(
                options, (message, _) => joiner.Add(message) is { } line ? PassAsync(line) : default, either.Token);
            foreach (LogLine line in joiner.Rest())
            {
                await PassAsync(line);
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested && !isPassing)
        {
            // An engine refuses if the container has just been removed, or its log driver cannot be read.
            bool isRefusal = e is Executors.Docker.EngineException && !hasLines;
            string reason = timeout.IsCancellationRequested ? "its runtime does not respond" : e.Message;
            _problem ??= isRefusal ? null : $"the newest lines of task {task.Source.TaskId} may be missing: {reason}";
        }
        foreach (LogLine line in tail?.Lines ?? [])
        {
            await AddAsync(task.Source, line);
        }
        _problem ??= tail?.IsCut == true ? $"the tail of task {task.Source.TaskId} is too large: ask for fewer lines" : null;

        // A read of Docker's ends at a torn record, and the archive has what follows.
        await (hasLines ? SendKeptAsync(earlier, before: long.MaxValue, after: newest) : Task.CompletedTask);
        return hasLines;

        async ValueTask PassAsync(LogLine line)
        {
            (isPassing, newest) = (true, Math.Max(newest, line.Time));
            timeout.CancelAfter(Timeout.InfiniteTimeSpan);
            if (!hasLines)
            {
                hasLines = true;
                await SendKeptAsync(earlier, before: line.Time);
            }
            long began = time.GetTimestamp();
            bool isSelected = IsSelected(line);
            Spend(time.GetElapsedTime(began));
            if (isSelected)
            {
                tail?.Add(line);
            }
            await (isSelected && tail is null ? AddAsync(task.Source, line) : FlushIfDueAsync());
            timeout.CancelAfter(RuntimeTimeout);
            isPassing = false;
        }
    }

    private async Task SendKeptAsync(IEnumerable<LogSegment> all, long before, long after = long.MinValue)
    {
        long since = Math.Max(_filter.Since, after);
        List<LogSegment> segments = [.. all.Where(s => LogFilter.NanosOf((s.WrittenAt + FileTimeSlack).ToTimestamp()) >= since)];
        (int first, long skipped) = query.HasTail ? await FindTailAsync(segments, before) : (0, 0);
        foreach (LogSegment segment in segments.Skip(first))
        {
            await ScanAsync(segment, before);
            foreach (LogLine line in _found.Skip((int)skipped).Where(line => line.Time > after))
            {
                await AddAsync(segment.Source, line);
            }
            skipped = 0;
        }
    }

    // The segment in which the tail begins, and the number of its matches before that.
    private async Task<(int Segment, long Skipped)> FindTailAsync(List<LogSegment> segments, long before)
    {
        (int first, long count) = (segments.Count, 0);
        while (first > 0 && count < query.Tail)
        {
            await ScanAsync(segments[--first], before);
            count += _found.Count;
        }
        return (first, Math.Max(0, count - query.Tail));
    }

    // The lines that it finds are valid until the next scan.
    private async Task ScanAsync(LogSegment segment, long before)
    {
        await FlushIfDueAsync();
        await WaitForTurnAsync();
        try
        {
            _found.Clear();
            LogRecords records = segment.Read(ref _buffer);
            long began = time.GetTimestamp();
            TimeSpan endOfTurn = _scanTime + MaxTurnTime;
            int bytesSinceCheck = 0;
            foreach (LogLine line in records)
            {
                if (line.Time < before && IsSelected(line))
                {
                    _found.Add(line);
                }
                bytesSinceCheck += line.Text.Length + LineCostBytes;
                if (bytesSinceCheck > CheckIntervalBytes)
                {
                    Spend(time.GetElapsedTime(began));
                    if (_scanTime > endOfTurn)
                    {
                        throw new TimeoutException("the pattern is too expensive");
                    }
                    (began, bytesSinceCheck) = (time.GetTimestamp(), 0);
                }
            }
            Spend(time.GetElapsedTime(began));
        }
        finally
        {
            Turn.Release();
        }
    }

    // The leader gives up on a node that is silent.
    private async Task WaitForTurnAsync()
    {
        while (!await Turn.WaitAsync(HeartbeatInterval, ct).ConfigureAwait(ConfigureAwaitOptions.ForceYielding))
        {
            await FlushAsync();
        }
    }

    private bool IsSelected(in LogLine line) =>
        line.Kind != LineKind.End && _filter.IsInRange(line.Time) && (line.Kind == LineKind.Gap || _filter.Matches(line.Text.Span));

    private void Spend(TimeSpan elapsed)
    {
        ct.ThrowIfCancellationRequested();
        _scanTime += elapsed;
        if (_scanTime > MaxScanTime)
        {
            throw new TimeoutException($"the search was ended after {GoDuration.Format(MaxScanTime)}");
        }
    }

    private async Task AddAsync(LogSource source, LogLine line)
    {
        if (_batch.Messages.Count > 0 && (_batch.TaskId != source.TaskId || _batchBytes >= MaxBatchBytes))
        {
            await FlushAsync();
        }
        (_batch.ServiceId, _batch.TaskId, _batch.Slot) = (source.ServiceId, source.TaskId, source.Slot);
        _batch.Messages.Add(new LogMessage
        {
            Timestamp = LogFilter.TimeOf(line.Time),
            Stream = line.Kind == LineKind.Stdout ? LogStream.Stdout : LogStream.Stderr,
            Data = _filter.Copy(line.Text.Span),
        });
        _batchBytes += line.Text.Length + LineCostBytes;
    }

    private Task FlushIfDueAsync() => time.GetElapsedTime(_sentAt) >= HeartbeatInterval ? FlushAsync() : Task.CompletedTask;

    private async Task FlushAsync()
    {
        TaskLines batch = _batch;
        (_batch, _batchBytes) = (new(), 0);
        await send(batch);
        _sentAt = time.GetTimestamp();
    }
}
