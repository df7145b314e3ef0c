using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Skep.Networking;
using Skep.V1;

namespace Skep.Node.Traffic;

/// <summary>
/// Runs the process that has the DNS server, the relay and the router, while the node needs one, and keeps it up to date. It adopts the
/// process of the previous daemon, and replaces one that has ended, is frozen, or has another build or other settings. Thread-safe.
/// </summary>
internal sealed partial class TrafficProcess(TrafficProcessOptions options, ILogger logger) : IDisposable
{
    private const int SlowSeconds = 3;

    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(1), MaxRestartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly TrafficTable _table = new();
    private readonly TrafficListeners _listeners = new();
    private readonly TimeProvider _time = options.Time;
    private readonly Channel<bool> _wake = System.Threading.Channels.Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private TaskCompletionSource _nextSync = NewSignal();
    private Task _currentSync = Task.CompletedTask;
    private Task<SafeFileHandle>? _openingAccessLog;
    private volatile RunningProcess? _process, _draining;
    private Task _drained = Task.CompletedTask;
    private long? _startedAt;
    private volatile string? _notListening, _failure;
    private volatile bool _isWaitingForRouter = options.Settings.Router is not null;
    private bool _hasWaitedForTable;
    private int _failuresInARow;
    private long _restarts;

    /// <summary>The connection to the process; null while there is none.</summary>
    public TrafficChannel? Channel => _process?.Channel;

    public long Restarts => Interlocked.Read(ref _restarts);

    /// <summary>Why DNS, the relay or the router do not work; null if they do.</summary>
    public string? Problem => _notListening ?? (Trouble is { } trouble
        ? $"the traffic process, which serves DNS, built-in services and HTTP routes, {trouble}; swarmd restarts it, and logs the cause"
        : null);

    /// <summary>The connections to the process, and to its predecessor while that drains.</summary>
    public IEnumerable<TrafficChannel> Channels => new[] { _process?.Channel, _draining?.Channel }.OfType<TrafficChannel>();

    private string? Trouble
    {
        get
        {
            if (_process?.SilentSeconds >= SlowSeconds)
            {
                return "does not respond";
            }
            return _failure ?? (_startedAt is { } started && _time.GetElapsedTime(started) >= StableAfter ? "does not start" : null);
        }
    }

    /// <summary>Changes the table. The process gets the change at once.</summary>
    public void Change(Action<TrafficTable> change)
    {
        lock (_gate)
        {
            change(_table);
            if (_table.HasChanges)
            {
                _wake.Writer.TryWrite(true);
            }
        }
    }

    public bool NeedsRelay()
    {
        lock (_gate)
        {
            return _table.NeedsRelay;
        }
    }

    /// <summary>
    /// Call it when the table has the saved certificates, so that no client gets a failed handshake for a site that exists.
    /// </summary>
    public void StartRouter()
    {
        _isWaitingForRouter = false;
        _wake.Writer.TryWrite(true);
    }

    /// <summary>Waits until a process has applied all changes so far.</summary>
    public Task UntilAppliedAsync(CancellationToken ct)
    {
        lock (_gate)
        {
            return (_table.HasChanges ? _nextSync.Task : _currentSync).WaitAsync(ct);
        }
    }

    /// <inheritdoc cref="NodeNetworkOptions.ServeTraffic"/>
    public async Task<string?> ServeAsync(TrafficChanges changes)
    {
        Change(table => table.Apply(changes));
        if (Problem is null)
        {
            // The kernel must follow the table even while the process does not.
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(SlowSeconds + 1), _time);
            await UntilAppliedAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return Problem;
    }

    /// <summary>Runs until it is canceled, and leaves the process running. Call <see cref="OpenAsync"/> first.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            await StopRevokedPredecessorAsync(ct);
            if (await TrySyncAsync(ct) is { } reason)
            {
                await RecoverAsync(reason, ct);
                continue;
            }
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct);
            Task woken = _wake.Reader.WaitToReadAsync(waiting.Token).AsTask();
            bool isIdle = _process is null && _notListening is null;
            await Task.WhenAny(woken, _process?.Channel.Closed ?? woken, isIdle ? woken : Task.Delay(Heartbeat, _time, waiting.Token));
            await waiting.CancelAsync();
            ct.ThrowIfCancellationRequested();
            _wake.Reader.TryRead(out _);
        }
    }

    /// <summary>Call it after <see cref="RunAsync"/> has ended. It stops the process, unless that must outlive the daemon.</summary>
    public async Task LeaveAsync()
    {
        await _drained;
        if (_process is not { } process)
        {
            return;
        }
        if (!options.OutlivesDaemon() || HasMissedRevocation(process))
        {
            await (_draining?.StopAsync(CancellationToken.None) ?? Task.CompletedTask);
            await process.StopAsync(CancellationToken.None);
            return;
        }
        using var timeout = new CancellationTokenSource(Heartbeat, _time);
        Task told = process.Channel.CallAsync(new TrafficMessage { Update = new() { OutlivesDaemon = true } }, timeout.Token);

        // A frozen process is left to the next daemon.
        await told.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (told.IsCompletedSuccessfully)
        {
            TrafficLog.KeepsServing(logger, process.Channel.PeerProcessId, options.StateDirectory);
        }
    }

    public void Dispose()
    {
        _process?.Dispose();
        _draining?.Dispose();
        _listeners.Dispose();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Returns why the process is not up to date, or null.
    private async Task<string?> TrySyncAsync(CancellationToken ct)
    {
        bool needsDns, needsRelay, hasTable, servesRoutes;
        TaskCompletionSource sync;
        List<TrafficUpdate> parts;
        bool isReplaced = !options.Settings.Equals(_process?.Settings);
        lock (_gate)
        {
            if (!_table.IsLoaded || _isWaitingForRouter)
            {
                return _process is { Channel.Closed: { IsCompleted: true } closed } ? closed.Result : null;
            }
            (needsDns, needsRelay, hasTable) = (_table.NeedsDns, _table.NeedsRelay, _table.HasEndpointTable);
            servesRoutes = _table.ServesRoutes;
            bool isNeeded = needsDns || needsRelay || options.Settings.Router is not null;
            parts = _table.Take(isFirst: isNeeded && (isReplaced || !_process!.IsUpdated));
            (sync, _nextSync, _currentSync) = (_nextSync, NewSignal(), _nextSync.Task);
        }
        try
        {
            _notListening = (needsDns ? _listeners.TryOpenDns() : null) ?? (needsRelay ? _listeners.TryOpenRelay() : null);

            // If the saved table is lost, as on a full disk, a successor would know no name and no route until the managers respond.
            bool mustWaitForTable = isReplaced && !hasTable && _process is { Channel.Closed.IsCompleted: false };
            if (!needsDns && !needsRelay && options.Settings.Router is null)
            {
                await StopAsync(ct);
            }
            else if (mustWaitForTable)
            {
                NoteWaitForTable();
            }
            else
            {
                await (isReplaced ? ReplaceAsync(parts, ct) : SendAsync(_process!, parts, options.OutlivesDaemon(), ct));
                _process!.MayHaveRoutes = servesRoutes;
                NoteSuccess();
            }
            sync.SetResult();
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Its callers wait for the next attempt.
            _ = _nextSync.Task.ContinueWith(_ => sync.SetResult(), TaskScheduler.Default);
            return e.Message;
        }
    }

    private void NoteWaitForTable()
    {
        if (!_hasWaitedForTable)
        {
            TrafficLog.WaitsForTable(logger);
        }
        _hasWaitedForTable = true;
    }

    private void NoteSuccess()
    {
        if (_time.GetElapsedTime(_process!.ConnectedAt) >= StableAfter)
        {
            (_failuresInARow, _failure) = (0, null);
        }
    }

    private async Task RecoverAsync(string reason, CancellationToken ct)
    {
        string? failure = ++_failuresInARow > 1 ? $"keeps failing: {reason.TrimEnd('.')}" : null;
        if (failure is null || failure != _failure)
        {
            TrafficLog.Failed(logger, reason);
        }
        _failure = failure;
        Interlocked.Increment(ref _restarts);

        // A process with other settings keeps serving while its successor cannot start.
        if (_process is { } process && (options.Settings.Equals(process.Settings) || process.Channel.Closed.IsCompleted))
        {
            await process.KillAsync(ct);
            _process = null;
            process.Dispose();
        }
        await Task.Delay(_failuresInARow > 1 ? MaxRestartDelay : TimeSpan.Zero, _time, ct);
    }

    private async Task SendAsync(RunningProcess process, List<TrafficUpdate> parts, bool outlivesDaemon, CancellationToken ct)
    {
        parts[0].Settings = process.Settings is null ? options.Settings : null;
        foreach (TrafficUpdate part in parts)
        {
            part.OutlivesDaemon = outlivesDaemon;
            using var request = new Envelope(new TrafficMessage { Update = part });
            if (!part.More)
            {
                // Last, so that a new process accepts nothing before it has the whole table.
                _listeners.AttachTo(request, process.Listeners);
                await AttachAccessLogAsync(request, waits: !process.IsUpdated, ct);
            }
            (await process.CallAsync(request, ct)).Dispose();
        }
        (process.Settings, process.IsUpdated) = (options.Settings, true);
    }

    // The process may not open the file. It is opened again for each update, so that it can be rotated, and a slow disk delays none.
    private async Task AttachAccessLogAsync(Envelope request, bool waits, CancellationToken ct)
    {
        if (options.Settings.Router is not { AccessLog: { Length: > 0 } path })
        {
            return;
        }
        _openingAccessLog ??= Task.Run(() => Skep.Router.HttpRouter.OpenAccessLog(path), CancellationToken.None);
        TimeSpan timeout = waits ? Heartbeat : Heartbeat / 100;
        await ((Task)_openingAccessLog).WaitAsync(timeout, _time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_openingAccessLog is not { IsCompleted: true } opened)
        {
            return;
        }
        _openingAccessLog = null;
        try
        {
            request.Files[TrafficFiles.AccessLog] = await opened;
        }
        catch (IOException e)
        {
            request.Message.Update.AccessLogError = e.Message;
        }
    }
}
