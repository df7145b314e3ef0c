using Microsoft.Extensions.Logging;
using Skep.Api;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Pings the engine while it has containers of this node. A frozen engine keeps its stream of events open, so nothing else shows that the
/// containers' states are outdated.
/// </summary>
internal sealed class EngineHealth(EngineClient engine, EngineEvents events, DockerExecutorOptions options, ILogger logger)
    : IAsyncDisposable
{
    // A single timeout may come from a pause of this process.
    private const int TimeoutsUntilFrozen = 2;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(3), PingTimeout = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();

    // Canceled while the engine is frozen, and replaced afterward.
    private volatile CancellationTokenSource _frozen = new();
    private volatile bool _isUnresponsive;
    private Task? _running;

    /// <summary>Whether the engine is frozen or stopped.</summary>
    public bool IsUnresponsive => _isUnresponsive;

    private string FrozenReason =>
        TaskErrors.EngineUnresponsive(options.Socket, $"no response within {TimeoutsUntilFrozen * PingTimeout.TotalSeconds} s");

    /// <summary>Sends a request that changes nothing, and abandons it if the engine is frozen. The first one starts the pings.</summary>
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    public async Task<T> UnlessFrozenAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken ct)
    {
        lock (_gate)
        {
            _running ??= Task.Run(RunAsync, CancellationToken.None);
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, _frozen.Token);
        try
        {
            return await read(either.Token);
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new TaskTemporaryException(FrozenReason, e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await (_running ?? Task.CompletedTask);
        _stopping.Dispose();
        _frozen.Dispose();
    }

    private async Task RunAsync()
    {
        CancellationToken ct = _stopping.Token;
        for (int timeouts = 0; !ct.IsCancellationRequested;)
        {
            try
            {
                await Task.Delay(timeouts == 0 ? Period : TimeSpan.Zero, options.Time, ct);
                await (events.IsWatching ? engine.PingAsync(PingTimeout, ct) : Task.CompletedTask);
                timeouts = 0;
                await SetAsync(problem: null, isFrozen: false);
            }
            catch (Exception) when (ct.IsCancellationRequested)
            {
                return;
            }
            catch (TaskTemporaryException e) when (e.InnerException is OperationCanceledException)
            {
                if (++timeouts == TimeoutsUntilFrozen)
                {
                    await SetAsync(FrozenReason, isFrozen: true);
                }
            }
            catch (Exception e)
            {
                // Other requests fail by themselves, with the same reason.
                timeouts = 0;
                await SetAsync(e.Message, isFrozen: false);
            }
        }
    }

    private async Task SetAsync(string? problem, bool isFrozen)
    {
        if (isFrozen)
        {
            await _frozen.CancelAsync();
        }
        else if (_frozen.IsCancellationRequested)
        {
            _frozen = new();
        }

        bool wasUnresponsive = _isUnresponsive;
        _isUnresponsive = problem is not null;
        if (problem is not null && !wasUnresponsive)
        {
            DockerLog.EngineUnresponsive(logger, problem);
            events.CountForAll();
        }
        else if (problem is null && wasUnresponsive && events.IsWatching)
        {
            DockerLog.EngineResponds(logger, options.Socket);
        }
    }
}
