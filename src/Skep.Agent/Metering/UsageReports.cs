using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Api;
using Skep.V1;

namespace Skep.Agent.Metering;

/// <summary>Reports the usage of the machine and its tasks to the leader. A failed report is dropped, and never ends the session.</summary>
internal sealed partial class UsageReports(
    Func<IEnumerable<SwarmTask>> tasks, string stateDirectory, string? dataPlaneSocket, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(UsageLimits.PeriodSeconds);
    private static readonly TimeSpan ShortestFirstPeriod = TimeSpan.FromSeconds(1);

    private Task<UsageReport>? _measuring;

    /// <summary>Runs for as long as a session does.</summary>
    /// <param name="client">The session's manager.</param>
    /// <param name="random">Chooses when in the period to report. All nodes find a new leader at once, and should spread out.</param>
    /// <param name="ct">Ends with the session.</param>
    public async Task RunAsync(Usage.UsageClient client, Random random, CancellationToken ct)
    {
        var meter = new UsageMeter(new KernelFiles(""), stateDirectory, time);
        using var dataPlane = new DataPlaneProbe(dataPlaneSocket, time);
        await MeasureAsync(meter, ct);
        TimeSpan pause = ShortestFirstPeriod + (random.NextDouble() * (Period - ShortestFirstPeriod));
        await new ReconnectingCall("usage reports", time, random, logger).RunAsync(ReportPeriodicallyAsync, ct);

        async Task ReportPeriodicallyAsync(Action served)
        {
            while (true)
            {
                await Task.Delay(pause, time, ct);
                pause = Period;
                UsageReport report = await MeasureAsync(meter, ct);
                report.DataPlane = await dataPlane.ReadAsync(ct);
                await client.ReportAsync(report, deadline: DateTime.UtcNow + Period, cancellationToken: ct);
                served();
            }
        }
    }

    // Reading /proc can block, which must neither delay the end of the session nor cost each new session another thread.
    private async Task<UsageReport> MeasureAsync(UsageMeter meter, CancellationToken ct)
    {
        try
        {
            _measuring = _measuring is { IsCompleted: false } ? _measuring : Task.Run(() => meter.Measure(tasks()), CancellationToken.None);
            return await _measuring.WaitAsync(ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            LogNotMeasured(logger, e);
            return new UsageReport();
        }
    }

    [LoggerMessage(5020, LogLevel.Warning, "failed to measure resource usage")]
    private static partial void LogNotMeasured(ILogger logger, Exception e);
}
