using System.Buffers;
using System.Text;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.Linux;
using Skep.Specs;

namespace Skep.Agent.Logs;

/// <summary>Copies one task's log from its runtime into the archive, from where an earlier run of the daemon has stopped.</summary>
/// <param name="export">Receives each line once it is in the archive.</param>
internal sealed class LogCollector(
    LogSource source, IController controller, LogArchive archive, Action<LogLine> export, TimeProvider time, ILogger logger)
{
    private const int TailLines = 1_000;
    private const int QueueLength = 32;
    private const int MaxBatchBytes = 256 * 1024;
    private const int MaxAttemptsAtRemoval = 2;

    // Some runtimes treat the start of a read as exclusive.
    private const long OverlapNanos = 1_000_000;

    // A full disk can tear a record in Docker's file, and every read then ends there as if the log did. Only a short tail starts after it.
    private static readonly int[] TailsAfterTear = [100, 10, 1];

    // It keeps the read out of the way of the task's start.
    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SkipTime = TimeSpan.FromSeconds(10);

    // A runtime does not say where the lines that it had already end. It returns those without such a pause.
    private static readonly TimeSpan BacklogPause = TimeSpan.FromSeconds(1);

    // A runtime ends a read when the task exits, but not if it never started.
    private static readonly TimeSpan EndGrace = TimeSpan.FromMilliseconds(250);

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _removed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ReadBudget _budget = new();
    private readonly long _began = time.GetTimestamp();
    private LogPosition _position;
    private bool _wasTooFast;
    private bool _hasLogged;
    private volatile bool _isComplete;
    private volatile bool _isFollowing;
    private long _followedSinceNanos;
    private long _backlogSeenAt;

    // A line has the time of its first piece, so this can be later than the position.
    private long _newestPieceNanos;

    private enum Outcome
    {
        None,
        ReachedEnd,
        TooFast,
        Failed,
    }

    public LogSource Source => source;

    public bool HasEnded => _ended.Task.IsCompleted;

    /// <summary>Whether the archive has the log up to the last moments.</summary>
    public bool IsCurrent => _isComplete || (_isFollowing && time.GetElapsedTime(Volatile.Read(ref _backlogSeenAt)) >= BacklogPause);

    /// <summary>Whether the task has logged, and the archive lacks the end. Valid after <see cref="RunAsync"/>.</summary>
    public bool LacksEnd => !_isComplete && (_hasLogged || !_position.IsStart);

    /// <summary>Makes <see cref="RunAsync"/> read the rest and end.</summary>
    public void NoteEnd() => _ended.TrySetResult();

    /// <summary>Like <see cref="NoteEnd"/>, but it makes at most two more attempts, without a delay.</summary>
    public void NoteRemoval()
    {
        _ended.TrySetResult();
        _removed.TrySetResult();
    }

    public async Task RunAsync(CancellationToken ct)
    {
        await PauseAsync(StartDelay, _ended.Task, ct);
        if (await FindPositionAsync(ct))
        {
            _isComplete = true;
            return;
        }
        Outcome outcome = Outcome.None;
        for ((int failures, int stalls) = (0, 0); !_ended.Task.IsCompleted;)
        {
            // One stall proves nothing: the line may have been written just after the read.
            int? tail = stalls > 1 ? TailsAfterTear[Math.Min(stalls - 2, TailsAfterTear.Length - 1)] : null;
            LogPosition before = _position;
            outcome = await ReadAsync(follows: true, outcome == Outcome.TooFast ? TailLines : tail, ct);
            bool hasStalled = outcome == Outcome.ReachedEnd && _position == before && await HasNewerLineAsync(ct);

            // The tear stays until the file is rotated, so a tail that has passed it is followed by another.
            int stallsAfterProgress = tail is not null && _position != before ? 2 : 0;
            stalls = hasStalled ? stalls + 1 : stallsAfterProgress;
            bool hasAnotherTail = hasStalled && stalls <= TailsAfterTear.Length + 1;
            failures = _position == before && !hasAnotherTail ? failures + 1 : 1;
            await PauseAsync(outcome == Outcome.TooFast ? SkipTime : Backoff.After(failures, RetryDelay, MaxRetryDelay), _ended.Task, ct);
        }
        await ReadRestAsync(outcome, ct);
    }

    private static long NanosOf(LogMessage message) => message.Timestamp is { } written ? LogFilter.NanosOf(written) : 0;

    // Engines may drop the last lines of a log that is followed. With a tail, they do not scan the whole log for them.
    private async Task ReadRestAsync(Outcome outcome, CancellationToken ct)
    {
        for (int failures = 1, attemptsLeft = MaxAttemptsAtRemoval; attemptsLeft > 0; failures++)
        {
            attemptsLeft -= _removed.Task.IsCompleted ? 1 : 0;
            outcome = await ReadAsync(follows: false, outcome is Outcome.ReachedEnd or Outcome.TooFast ? TailLines : null, ct);
            for (int next = 0; outcome == Outcome.ReachedEnd && next < TailsAfterTear.Length && await HasNewerLineAsync(ct); next++)
            {
                outcome = await ReadAsync(follows: false, TailsAfterTear[next], ct);
            }
            if (outcome == Outcome.ReachedEnd)
            {
                _isComplete = _position.IsStart || await TryWriteAsync([new(_position.Time, LineKind.End, default)], ct);
                return;
            }
            if (outcome == Outcome.Failed)
            {
                await PauseAsync(Backoff.After(failures, RetryDelay, MaxRetryDelay), _removed.Task, ct);
            }
        }
    }

    private async Task<bool> HasNewerLineAsync(CancellationToken ct)
    {
        if (_position.IsStart)
        {
            return false;
        }
        long newest = 0;
        try
        {
            await controller.LogsAsync(LogFilter.OptionsOf(new() { Tail = 1 }), NoteAsync, ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            ArchiveLog.NotRead(logger, source.TaskId, e.Message);
        }
        return newest > Math.Max(_position.Time, _newestPieceNanos);

        ValueTask NoteAsync(LogMessage message, CancellationToken _)
        {
            newest = NanosOf(message);
            return default;
        }
    }

    private async Task PauseAsync(TimeSpan delay, Task interruption, CancellationToken ct)
    {
        await interruption.WaitAsync(delay, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
    }

    // Returns whether the log is complete.
    private async Task<bool> FindPositionAsync(CancellationToken ct)
    {
        byte[] buffer = [];
        bool isComplete = false;
        try
        {
            IEnumerable<LogSegment> own = (await archive.ListAsync([source.ServiceId], ct)).Where(s => s.Source.TaskId == source.TaskId);
            foreach (LogSegment segment in own.Reverse().TakeWhile(_ => _position.IsStart && !isComplete))
            {
                foreach (LogLine line in segment.Read(ref buffer))
                {
                    (_position, isComplete) = (_position.After(line), line.Kind == LineKind.End);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            ArchiveLog.NotRead(logger, source.TaskId, e.Message);
        }
        return isComplete;
    }

    // A failed write ends the read, and the next one fetches those lines again.
    private async Task<Outcome> ReadAsync(bool follows, int? tail, CancellationToken ct)
    {
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var lines = Channel.CreateBounded<LogLine>(QueueLength);
        Task<Outcome> fetching = FetchAsync(OptionsFor(follows, tail), lines.Writer, reading.Token);
        Task ending = follows ? CancelAfterEndAsync(reading) : Task.CompletedTask;
        try
        {
            _followedSinceNanos = LogFilter.NanosOf(time.GetUtcNow().ToTimestamp());
            Volatile.Write(ref _backlogSeenAt, time.GetTimestamp());
            _isFollowing = follows && !_wasTooFast;
            return await TryStoreAsync(lines.Reader, ct) ? await fetching : Outcome.Failed;
        }
        finally
        {
            _isFollowing = false;
            await reading.CancelAsync();
            await Task.WhenAll(fetching, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private LogSubscriptionOptions OptionsFor(bool follows, int? tail) => new()
    {
        Follow = follows,
        Since = _position.IsStart
            ? (time.GetUtcNow() - archive.Retention.Age).ToTimestamp()
            : LogFilter.TimeOf(Math.Max(0, _position.Time - OverlapNanos)),
        Tail = tail is { } lines && !_position.IsStart ? -lines - 1 : 0,
    };

    private async Task CancelAfterEndAsync(CancellationTokenSource reading)
    {
        await _ended.Task.WaitAsync(reading.Token);
        await Task.Delay(EndGrace, time, reading.Token);
        await reading.CancelAsync();
    }

    private async Task<Outcome> FetchAsync(LogSubscriptionOptions options, ChannelWriter<LogLine> lines, CancellationToken ct)
    {
        LogPosition from = _position;
        var joiner = new LineJoiner();
        var overlap = new LogOverlap(from);
        bool isLimited = options.Follow || options.Tail == 0;
        try
        {
            await controller.LogsAsync(options, JoinAsync, ct);
            foreach (LogLine line in joiner.Rest())
            {
                await PassAsync(line);
            }
            return Outcome.ReachedEnd;
        }
        catch (TooFastException)
        {
            _wasTooFast = true;
            return Outcome.TooFast;
        }
        catch (Exception e)
        {
            // Whatever the runtime's failure is, the task itself must not notice it.
            ArchiveLog.NotRead(logger, source.TaskId, e.Message);
            return Outcome.Failed;
        }
        finally
        {
            lines.Complete();
        }

        ValueTask JoinAsync(LogMessage message, CancellationToken _)
        {
            _newestPieceNanos = Math.Max(_newestPieceNanos, NanosOf(message));
            return joiner.Add(message) is { } line ? PassAsync(line) : default;
        }

        async ValueTask PassAsync(LogLine line)
        {
            _hasLogged = true;
            if (!overlap.IsNew(line))
            {
                return;
            }
            if (overlap.HasGap)
            {
                await lines.WriteAsync(GapBetween(from.Time, line.Time), ct);
            }
            await lines.WriteAsync(line, ct);
            if (isLimited && !_budget.TrySpend(line.Text.Length, time.GetElapsedTime(_began)))
            {
                throw new TooFastException();
            }
        }
    }

    private LogLine GapBetween(long from, long to)
    {
        string why = _wasTooFast
            ? $"the task logs more than {ByteSizes.Format(ReadBudget.BytesPerSecond)} per second"
            : "its runtime had deleted them before they were read, or cannot read them";
        string text = $"skep: lines since {LogFilter.TimeOf(from).ToDateTimeOffset():u} may be missing here, because {why}\n";
        return new(to, LineKind.Gap, Encoding.UTF8.GetBytes(text));
    }

    private async Task<bool> TryStoreAsync(ChannelReader<LogLine> lines, CancellationToken ct)
    {
        List<LogLine> batch = [];
        while (await lines.WaitToReadAsync(ct))
        {
            for (int bytes = 0; bytes < MaxBatchBytes
                && lines.TryRead(out LogLine line); bytes += LogRecords.HeaderBytes + line.Text.Length)
            {
                batch.Add(line);
            }
            if (!await TryWriteAsync(batch, ct))
            {
                return false;
            }
            foreach (LogLine line in batch)
            {
                _position = _position.After(line);
                export(line);
            }
            if (_position.Time < _followedSinceNanos)
            {
                Volatile.Write(ref _backlogSeenAt, time.GetTimestamp());
            }
            batch.Clear();
        }
        return true;
    }

    private async Task<bool> TryWriteAsync(List<LogLine> lines, CancellationToken ct)
    {
        byte[] records = ArrayPool<byte>.Shared.Rent(lines.Sum(static line => LogRecords.HeaderBytes + line.Text.Length));
        try
        {
            int size = 0;
            foreach (LogLine line in lines)
            {
                size += LogRecords.Write(records.AsSpan(size), line);
            }
            return await archive.TryAppendAsync(source, records.AsMemory(0, size), ct);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(records);
        }
    }

    private sealed class TooFastException() : Exception("the task logs too fast");
}
