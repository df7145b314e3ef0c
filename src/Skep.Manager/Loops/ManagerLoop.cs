using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Store;

namespace Skep.Manager.Loops;

/// <summary>
/// One concern of the manager, as a loop over the store's commits and timers. It runs only while this manager leads; it can be
/// stopped and started again, and builds what it knows from the store each time it starts.
/// </summary>
public abstract partial class ManagerLoop : IAsyncDisposable
{
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private CancellationTokenSource? _stopping;
    private Task _running = Task.CompletedTask;

    /// <summary>A loop that is not started yet.</summary>
    protected ManagerLoop(TimeProvider time, ILogger logger)
    {
        Time = time;
        Logger = logger;
    }

    /// <summary>The clock of every timer of the loop.</summary>
    protected TimeProvider Time { get; }

    /// <summary>Where the loop says what it does.</summary>
    protected ILogger Logger { get; }

    /// <summary>Starts the loop; nothing happens where it runs already.</summary>
    public void Start()
    {
        lock (_gate)
        {
            if (_stopping is not null)
            {
                return;
            }
            _stopping = new();
            CancellationToken ct = _stopping.Token;
            _running = Task.Run(() => RunAgainAsync(ct), CancellationToken.None);
        }
    }

    /// <summary>Stops the loop and waits until it has ended.</summary>
    public async Task StopAsync()
    {
        Task ending;
        CancellationTokenSource? source;
        lock (_gate)
        {
            (source, _stopping) = (_stopping, null);
            ending = _running;
        }
        if (source is not null)
        {
            await source.CancelAsync();
            await ending;
            source.Dispose();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>
    /// Builds the loop's state from the store and works until it is cancelled. Called again, after a pause that grows, when it
    /// fell behind the store or failed.
    /// </summary>
    protected abstract Task RunAsync(CancellationToken ct);

    private async Task RunAgainAsync(CancellationToken ct)
    {
        TimeSpan backoff = FirstBackoff;
        while (!ct.IsCancellationRequested)
        {
            long started = Time.GetTimestamp();
            try
            {
                await RunAsync(ct);
                return;
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                return;
            }
            catch (StoreLaggedException)
            {
                LogLagged(Logger, GetType().Name);
            }
            catch (Exception e)
            {
                LogFailed(Logger, e, GetType().Name, backoff.TotalMilliseconds);
            }
            backoff = Time.GetElapsedTime(started) > MaxBackoff ? FirstBackoff : backoff;
            try
            {
                await Task.Delay(backoff, Time, ct);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            backoff = Backoff.Next(backoff, MaxBackoff);
        }
    }

    [LoggerMessage(EventId = 1001, Level = LogLevel.Information, Message = "{Loop} fell behind the store and is reloading its state")]
    private static partial void LogLagged(ILogger logger, string loop);

    [LoggerMessage(EventId = 1002, Level = LogLevel.Error, Message = "{Loop} failed and will restart in {DelayMs} ms")]
    private static partial void LogFailed(ILogger logger, Exception e, string loop, double delayMs);
}
