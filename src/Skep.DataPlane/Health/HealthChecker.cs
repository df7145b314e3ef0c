using System.Net;
using Skep.DataPlane.Balancing.Configuration;

namespace Skep.DataPlane.Health;

/// <summary>Runs the health checks of all backends, each at its own interval, and keeps the results.</summary>
internal sealed class HealthChecker(TimeProvider time) : IAsyncDisposable
{
    // The maximum number of checks at the same time, so that the process does not run out of file descriptors.
    private const int MaxLooks = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<BackendKey, Watched> _watched = [];
    private readonly SemaphoreSlim _looks = new(MaxLooks);
    private readonly HealthProbe _probe = new();

    /// <summary>Raised when a backend goes down or comes up.</summary>
    public event Action<BackendKey, BackendHealth>? Changed;

    /// <summary>Replaces the set of backends to check. A backend that stays, with the same check, keeps its result.</summary>
    /// <returns>Whether a backend that was down lost its result.</returns>
    public bool Watch(IReadOnlyDictionary<BackendKey, HealthCheckConfig> wanted)
    {
        lock (_gate)
        {
            bool forgot = false;
            foreach ((BackendKey key, Watched gone) in _watched.Where(w => wanted.GetValueOrDefault(w.Key) != w.Value.Check).ToList())
            {
                gone.Stop.Cancel();
                _watched.Remove(key);
                forgot |= !gone.Health.IsUp;
            }
            foreach ((BackendKey key, HealthCheckConfig check) in wanted.Where(w => !_watched.ContainsKey(w.Key)))
            {
                var watched = new Watched(check, new BackendHealth(check), new CancellationTokenSource());
                _watched.Add(key, watched);
                watched.Running = Task.Run(() => RunAsync(key, watched));
            }
            return forgot;
        }
    }

    /// <summary>The health of a backend; null if it has no health check.</summary>
    public (bool IsUp, bool IsUnknown, string Why)? Of(BackendKey key)
    {
        lock (_gate)
        {
            return _watched.TryGetValue(key, out Watched? watched)
                ? (watched.Health.IsUp, watched.Health.IsUnknown, watched.Health.Why)
                : null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        List<Watched> all;
        lock (_gate)
        {
            all = [.. _watched.Values];
            _watched.Clear();
        }
        all.ForEach(static w => w.Stop.Cancel());
        await Task.WhenAll(all.Select(static w => w.Running));
        _probe.Dispose();
        _looks.Dispose();
    }

    private async Task RunAsync(BackendKey key, Watched watched)
    {
        CancellationToken stop = watched.Stop.Token;
        var address = IPAddress.Parse(key.Address.ToString());
        using var timer = new PeriodicTimer(watched.Check.Interval, time);
        try
        {
            do
            {
                string? failure;
                await _looks.WaitAsync(stop);
                try
                {
                    failure = await _probe.LookAsync(watched.Check, address, key.Port, time, stop);
                }
                finally
                {
                    _looks.Release();
                }
                bool changed;
                lock (_gate)
                {
                    stop.ThrowIfCancellationRequested();
                    changed = watched.Health.Observe(failure);
                }
                if (changed)
                {
                    Changed?.Invoke(key, watched.Health);
                }
            }
            while (await timer.WaitForNextTickAsync(stop));
        }
        catch (OperationCanceledException)
        {
            // The check was removed.
        }
    }

    private sealed record Watched(HealthCheckConfig Check, BackendHealth Health, CancellationTokenSource Stop)
    {
        public Task Running { get; set; } = Task.CompletedTask;
    }
}
