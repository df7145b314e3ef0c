using System.Net.Sockets;
using Skep.V1;

namespace Skep.Node.Traffic;

// How the listeners pass from one process to the next.
internal sealed partial class TrafficProcess
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30), StartCheckPeriod = TimeSpan.FromMilliseconds(10);

    /// <summary>Stops the process of a state directory whose daemon has stopped.</summary>
    /// <returns>Whether there was one.</returns>
    public static async Task<bool> StopAsync(string stateDirectory, TimeProvider time, CancellationToken ct)
    {
        var options = new TrafficProcessOptions(stateDirectory, new(), time);
        using RunningProcess? process = await RunningProcess.TryConnectAsync(options, TrafficSocket.FileName, ct);
        await (process?.StopAsync(ct) ?? Task.CompletedTask);
        File.Delete(Path.Combine(stateDirectory, TrafficSocket.FileName));
        File.Delete(Path.Combine(stateDirectory, TrafficSocket.NextFileName));
        return process is not null;
    }

    /// <summary>Connects to the process of the previous daemon, and opens those of the router's listeners that it does not have.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public async Task OpenAsync(CancellationToken ct)
    {
        await AdoptAsync(ct);
        try
        {
            OpenRouter();
        }
        catch (IOException e) when (IsAddressInUse(e) && HasPortAtOtherAddress())
        {
            await StopAsync(ct);
            OpenRouter();
        }
    }

    private static bool IsAddressInUse(IOException e) =>
        e.InnerException is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse };

    private void OpenRouter()
    {
        _listeners.OpenRouter(TrafficFiles.Http, options.Settings.Router?.Http ?? "");
        _listeners.OpenRouter(TrafficFiles.Https, options.Settings.Router?.Https ?? "");
    }

    // As after a change from :80 to 192.0.2.1:80.
    private bool HasPortAtOtherAddress()
    {
        if (_process?.Settings?.Router is not { } had || options.Settings.Router is not { } wanted)
        {
            return false;
        }
        static IEnumerable<string> ChangedPorts(TrafficSettings.Types.Router router, TrafficSettings.Types.Router other) =>
            new[] { (Own: router.Http, Other: other.Http), (Own: router.Https, Other: other.Https) }
                .Where(static pair => pair.Own.Length > 0 && pair.Own != pair.Other).Select(static pair => pair.Own.Split(':')[^1]);
        return ChangedPorts(had, wanted).Intersect(ChangedPorts(wanted, had)).Any();
    }

    private async Task AdoptAsync(CancellationToken ct)
    {
        try
        {
            // That ends a process whose daemon has died in the middle of a handover.
            File.Delete(PathOf(TrafficSocket.NextFileName));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A running process can still be adopted. If a new one is needed, its start fails in the same way, and the status says so.
            TrafficLog.Failed(logger, e.Message);
        }
        _process = await RunningProcess.TryConnectAsync(options, TrafficSocket.FileName, ct);
        if (_process is not { } process)
        {
            return;
        }
        try
        {
            using var request = new Envelope(new TrafficMessage { Hello = new() });
            using Envelope hello = await process.CallAsync(request, ct);
            (process.Settings, process.IsAdopted) = (hello.Message.Hello ?? new(), true);
            process.Listeners.UnionWith(hello.Files.Keys);
            (TrafficSettings.Types.Router? had, TrafficSettings.Types.Router? wanted) = (process.Settings.Router, options.Settings.Router);
            _listeners.Adopt(hello, TrafficFiles.Listeners.Where(name => name switch
            {
                TrafficFiles.Http => had?.Http == wanted?.Http,
                TrafficFiles.Https => had?.Https == wanted?.Https,
                _ => true,
            }));
            TrafficLog.Found(logger, process.Channel.PeerProcessId);
        }
        catch (IOException e)
        {
            TrafficLog.Failed(logger, e.Message);
            await process.KillAsync(ct);
            _process = null;
            process.Dispose();
        }
    }

    // Both processes accept for a moment. Until it serves, the new one ends with this daemon.
    private async Task ReplaceAsync(List<TrafficUpdate> wholeTable, CancellationToken ct)
    {
        _startedAt ??= _time.GetTimestamp();
        RunningProcess next = await StartAsync(ct);
        try
        {
            // It has clients before it has responded, so a daemon that stops now completes the handover. Each call has a timeout.
            await SendAsync(next, wholeTable, outlivesDaemon: false, CancellationToken.None);
            await SendAsync(next, [new()], options.OutlivesDaemon(), CancellationToken.None);
            File.Move(PathOf(TrafficSocket.NextFileName), PathOf(TrafficSocket.FileName), overwrite: true);
        }
        catch
        {
            await next.KillAsync(CancellationToken.None);
            next.Dispose();
            throw;
        }
        RunningProcess? previous = _process;
        (_process, _startedAt) = (next, null);
        TrafficLog.Started(logger, next.Channel.PeerProcessId);
        if (previous is not null)
        {
            _draining = previous;
            if (await previous.RetireAsync(CancellationToken.None) is { } failure)
            {
                TrafficLog.NotDrained(logger, previous.Channel.PeerProcessId, failure);
            }
            _drained = previous.UntilDrainedAsync(ct);
        }
    }

    private async Task<RunningProcess> StartAsync(CancellationToken ct)
    {
        File.Delete(PathOf(TrafficSocket.NextFileName));
        using var abandoned = new CancellationTokenSource();
        Task<int> exit = options.Run(options.StateDirectory, abandoned.Token);
        for (long began = _time.GetTimestamp(); _time.GetElapsedTime(began) < StartTimeout; await Task.Delay(StartCheckPeriod, _time, ct))
        {
            if (exit.IsCompleted)
            {
                throw new IOException($"it exited with code {await exit} at its start");
            }
            if (await RunningProcess.TryConnectAsync(options, TrafficSocket.NextFileName, ct) is { } next)
            {
                return next;
            }
        }
        await abandoned.CancelAsync();
        throw new IOException($"it did not start within {StartTimeout.TotalSeconds} s");
    }

    private bool HasMissedRevocation(RunningProcess process)
    {
        lock (_gate)
        {
            return !_table.ServesRoutes && process is { MayHaveRoutes: true, Settings.Router: not null };
        }
    }

    // The previous daemon's process gets no updates while it waits for its successor. It may be outdated, but must not keep the routes and
    // keys of a node that may no longer route. The daemon keeps the listeners.
    private async Task StopRevokedPredecessorAsync(CancellationToken ct)
    {
        if (_process is { IsUpdated: false } process && HasMissedRevocation(process)
            && _time.GetElapsedTime(process.ConnectedAt) >= StableAfter)
        {
            TrafficLog.StopsRevoked(logger, process.Channel.PeerProcessId);
            await process.StopAsync(ct);
            _process = null;
            process.Dispose();
        }
    }

    private async Task StopAsync(CancellationToken ct)
    {
        if (_process is { } process)
        {
            await process.StopAsync(ct);
            _process = null;
            process.Dispose();
            File.Delete(PathOf(TrafficSocket.FileName));
        }
        _listeners.Dispose();
        (_failuresInARow, _failure) = (0, null);
    }

    private string PathOf(string socket) => Path.Combine(options.StateDirectory, socket);
}
