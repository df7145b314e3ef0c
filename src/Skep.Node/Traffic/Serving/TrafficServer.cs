using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;
using Skep.V1;
using Case = Skep.V1.TrafficMessage.KindOneofCase;

namespace Skep.Node.Traffic.Serving;

/// <summary>The traffic process: serves its daemon's requests, and decides when to end.</summary>
internal sealed class TrafficServer : IDisposable
{
    /// <summary>How long open connections may last once another process has the listeners.</summary>
    public static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The process is gone by then, even if it hangs.</summary>
    public static readonly TimeSpan ExitTimeout = DrainTimeout + TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CheckPeriod = TimeSpan.FromSeconds(1), FirstUpdateTimeout = TimeSpan.FromMinutes(1);

    private readonly Socket _listener;
    private readonly SafeFileHandle _socketFile;
    private readonly Func<LogLevel, ILoggerFactory> _createLogs;
    private readonly TimeProvider _time;
    private readonly TaskCompletionSource<string> _retired = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _updating = new(1);
    private Func<TrafficSettings, TrafficServices>? _createServices;
    private volatile TrafficServices? _services;
    private volatile TrafficChannel? _daemon;
    private volatile bool _outlivesDaemon;
    private ILoggerFactory? _logs;

    /// <summary>Listens in the state directory. Nothing later needs access to it.</summary>
    public TrafficServer(string stateDirectory, Func<LogLevel, ILoggerFactory> createLogs, TimeProvider time)
    {
        (_listener, _socketFile) = TrafficSocket.Listen(stateDirectory);
        (_createLogs, _time) = (createLogs, time);
    }

    /// <summary>Completes when the process begins to end.</summary>
    public Task Retired => _retired.Task;

    /// <param name="withCapability">Runs an action on a thread that may set the mark of a socket.</param>
    /// <param name="whyRoot">Why the process could not give up root; null if it has.</param>
    public async Task RunAsync(Func<Action, Task> withCapability, string? whyRoot)
    {
        _createServices = settings =>
        {
            _logs = _createLogs((LogLevel)settings.LogLevel);
            if (whyRoot is not null)
            {
                TrafficLog.StaysRoot(_logs.CreateLogger<TrafficServer>(), whyRoot);
            }
            return new(settings, () => _daemon, withCapability, _time, _logs);
        };
        using var ending = new CancellationTokenSource();
        Task[] loops = [AcceptAsync(ending.Token), WatchAsync(ending.Token)];
        await await Task.WhenAny([_retired.Task, .. loops]);
        await _updating.WaitAsync();
        if (_services is { } services)
        {
            TrafficLog.Ending(_logs!.CreateLogger<TrafficServer>(), Environment.ProcessId, await _retired.Task);
            using var timeout = new CancellationTokenSource(DrainTimeout, _time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping.Token);
            await services.DrainAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await services.DisposeAsync();
        }
        await ending.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Ends the process within a few seconds.</summary>
    public void Stop(string reason)
    {
        _stopping.Cancel();
        _retired.TrySetResult(reason);
    }

    public void Dispose()
    {
        _listener.Dispose();
        _daemon?.Dispose();
        _socketFile.Dispose();
        _logs?.Dispose();
        _stopping.Dispose();
        _updating.Dispose();
    }

    // Only one daemon holds the state directory, so a new connection replaces the previous one.
    private async Task AcceptAsync(CancellationToken ct)
    {
        while (true)
        {
            try
            {
                var daemon = new TrafficChannel(await _listener.AcceptAsync(ct), ServeAsync);
                Interlocked.Exchange(ref _daemon, daemon)?.Dispose();
                _ = EndWithDaemonAsync(daemon);
            }
            catch (SocketException)
            {
                // Out of file descriptors. The daemon's connection waits in the backlog.
                await Task.Delay(CheckPeriod, _time, ct);
            }
        }
    }

    private async Task EndWithDaemonAsync(TrafficChannel daemon)
    {
        await daemon.Closed;
        if (!_outlivesDaemon && !_retired.Task.IsCompleted)
        {
            Stop("its daemon has stopped");
        }
    }

    private async Task WatchAsync(CancellationToken ct)
    {
        long began = _time.GetTimestamp();
        using var timer = new PeriodicTimer(CheckPeriod, _time);
        while (await timer.WaitForNextTickAsync(ct))
        {
            if (Descriptors.IsUnlinked(_socketFile))
            {
                _retired.TrySetResult("its socket in the state directory was replaced or deleted");
            }
            else if (_services is null && _time.GetElapsedTime(began) > FirstUpdateTimeout)
            {
                Stop("no daemon has connected");
            }
        }
    }

    private async Task<Envelope> ServeAsync(Envelope request, CancellationToken ct)
    {
        switch (request.Message.KindCase)
        {
            case Case.Retire:
                _retired.TrySetResult("another process has taken over");
                return new(new TrafficMessage());
            case Case.Stop:
                Stop("it was told to stop");
                return new(new TrafficMessage());
            case Case.Hello or Case.Update when _retired.Task.IsCompleted:
                throw new IOException("it is ending");
            case Case.Hello or Case.Update:
                return await UpdateAsync(request, ct);
            default:
                return new(await (_services ?? throw new IOException("it has had no update")).ServeAsync(request.Message, ct));
        }
    }

    private async Task<Envelope> UpdateAsync(Envelope request, CancellationToken ct)
    {
        await _updating.WaitAsync(ct);
        try
        {
            if (request.Message.Update is not { } update)
            {
                return _services?.Hello() ?? new(new TrafficMessage { Hello = new() });
            }
            _outlivesDaemon = update.OutlivesDaemon;
            _services ??= _createServices!(update.Settings);
            await _services.ApplyAsync(request);
            return new(new TrafficMessage());
        }
        finally
        {
            _updating.Release();
        }
    }
}
