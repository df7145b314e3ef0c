using Microsoft.Extensions.Logging;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Health;
using Skep.DataPlane.Telemetry;

namespace Skep.DataPlane.Engine;

/// <summary>
/// Keeps the balancer's table up to date: it combines the table that the user has applied with the health of the backends.
/// </summary>
internal sealed class TableKeeper : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly IReadOnlyList<InterfaceConfig> _interfaces;
    private readonly TableTelemetry _telemetry;
    private readonly HealthChecker _health;
    private readonly ILogger _logger;
    private int _refreshing;

    /// <param name="interfaces">The addresses and gateways of the ports.</param>
    /// <param name="time">The clock for health checks.</param>
    /// <param name="logger">Receives messages when backends go down or come up.</param>
    /// <exception cref="BalancerConfigException">The interfaces are invalid.</exception>
    public TableKeeper(IReadOnlyList<InterfaceConfig> interfaces, TableTelemetry telemetry, TimeProvider time, ILogger logger)
    {
        (_interfaces, _telemetry, _logger, _health) = (interfaces, telemetry, logger, new HealthChecker(time));
        _health.Changed += OnHealthChanged;
        Tables = new TableSource(Config(WantedTable.Empty), telemetry);
    }

    /// <summary>The table that the workers use.</summary>
    public TableSource Tables { get; }

    /// <summary>The last table that the user has applied.</summary>
    public WantedTable Wanted { get; private set; } = WantedTable.Empty;

    /// <summary>Applies a table.</summary>
    /// <returns>The version of the table.</returns>
    /// <exception cref="BalancerConfigException">The table is invalid, or a newer one has been applied; nothing was changed.</exception>
    public ulong Apply(WantedTable wanted)
    {
        lock (_gate)
        {
            if (wanted.Version == 0)
            {
                wanted = wanted with { Version = Wanted.Version + 1 };
            }
            else if (wanted.Version <= Wanted.Version)
            {
                throw new StaleTableException(
                    $"table {wanted.Version} is not newer than the current table {Wanted.Version}: use a higher version, or "
                    + "version 0 for the next one");
            }
            Tables.Replace(Config(wanted));
            Wanted = wanted;
            _telemetry.Clients.Keep(
                wanted.Services.Select(s => new ServiceKey(s.Service.Address, s.Service.Port, s.Service.Protocol)).ToHashSet());
            if (_health.Watch(wanted.Checks()))
            {
                // With a different health check, a backend that was down counts as up until the first result.
                Tables.Replace(Config(wanted));
            }
            int backends = wanted.Services.Sum(static s => s.Service.Backends.Count);
            DataPlaneLog.Applied(_logger, wanted.Version, wanted.Services.Count, backends);
            return wanted.Version;
        }
    }

    /// <summary>The health of a backend; null if it has no health check.</summary>
    public (bool IsUp, bool IsUnknown, string Why)? HealthOf(BackendKey backend) => _health.Of(backend);

    public ValueTask DisposeAsync() => _health.DisposeAsync();

    private BalancerConfig Config(WantedTable wanted) => new()
    {
        Interfaces = _interfaces,
        Services = wanted.With(b => _health.Of(b) is { IsUp: false }),
        Denied = wanted.Denied,
        DeniedNetworks = wanted.DeniedNetworks,
        HashSeed = wanted.HashSeed,
    };

    private void OnHealthChanged(BackendKey backend, BackendHealth health)
    {
        if (health.IsUp)
        {
            DataPlaneLog.Up(_logger, backend.Address, backend.Port);
        }
        else
        {
            DataPlaneLog.Down(_logger, backend.Address, backend.Port, health.Why);
        }
        // If many backends go down at once, the next table includes all that were reported before it is made.
        if (Interlocked.Exchange(ref _refreshing, 1) != 0)
        {
            return;
        }
        lock (_gate)
        {
            Volatile.Write(ref _refreshing, 0);
            Tables.Replace(Config(Wanted));
        }
    }
}

/// <summary>A newer table has been applied.</summary>
public sealed class StaleTableException(string message) : Exception(message);
