using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors.Docker;
using Skep.Networking;
using Skep.Node.Metrics;
using Skep.V1;

namespace Skep.Node.Traffic;

/// <summary>The daemon's side of a node's traffic process.</summary>
internal sealed class NodeTraffic : IDisposable
{
    private readonly Meter _meter = new(NodeMetrics.MeterName);
    private readonly TrafficMeter _metrics;
    private readonly bool _exportsMetrics;

    /// <param name="managers">Returns the managers' current addresses.</param>
    /// <param name="outlivesDaemon">Whether the process must continue if the daemon ends now.</param>
    public NodeTraffic(
        NodeContext node,
        TrafficSettings.Types.Router? router,
        BuiltInClients clients,
        Func<IReadOnlyList<string>> managers,
        Func<bool> outlivesDaemon)
    {
        ILogger logger = node.Logger<TrafficProcess>();
        _exportsMetrics = node.Options.MetricsAddress is not null || node.Options.OtlpEndpoint is not null;
        var settings = new TrafficSettings
        {
            Build = TrafficLauncher.Build,
            Router = router,
            LogLevel = (int)Enum.GetValues<LogLevel>().FirstOrDefault(logger.IsEnabled, LogLevel.None),
            ExportsMetrics = _exportsMetrics,
        };
        Relay = new RelaySupport(node.Identity, clients, managers, node.Time, logger);
        Process = new(
            new(node.Options.StateDirectory, settings, node.Time) { OutlivesDaemon = outlivesDaemon, Serve = Relay.ServeAsync }, logger);
        _metrics = new TrafficMeter(_meter, Process, node.Time);
    }

    public TrafficProcess Process { get; }

    public RelaySupport Relay { get; }

    /// <inheritdoc cref="NodeNetworkOptions.ServeTraffic"/>
    public Task<string?> ServeAsync(TrafficChanges changes)
    {
        // The first task may connect before the next periodic update.
        if (changes.NeedsRelay && !Process.NeedsRelay())
        {
            Relay.UpdateSettings(Process);
        }
        return Process.ServeAsync(changes);
    }

    /// <summary>Starts its loops, which run until they are canceled.</summary>
    public Task[] Start(CancellationToken ct) =>
    [
        Task.Run(() => Process.RunAsync(ct), CancellationToken.None),
        Relay.RunAsync(Process, ct),
        _exportsMetrics ? _metrics.RunAsync(ct) : Task.Delay(Timeout.Infinite, ct),
    ];

    public void Dispose()
    {
        _meter.Dispose();
        Process.Dispose();
    }
}
