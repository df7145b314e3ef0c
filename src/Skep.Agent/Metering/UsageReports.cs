using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.V1;

namespace Skep.Agent.Metering;

/// <summary>Reports the usage of the machine and its tasks to the leader. A failed report is dropped, and never ends the session.</summary>
internal sealed partial class UsageReports(
    Func<IEnumerable<SwarmTask>> tasks, string stateDirectory, string? dataPlaneSocket, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(UsageLimits.PeriodSeconds);
    private static readonly TimeSpan ShortestFirstPeriod = TimeSpan.FromSeconds(1);

    // The manager may only have forwarded the call, to a leader that will be upgraded later.
    private static readonly TimeSpan PeriodIfRefused = TimeSpan.FromMinutes(10);

    private Task<UsageReport>? _measuring;

    /// <summary>Runs for as long as a session does.</summary>
    /// <param name="client">The session's manager.</param>
    /// <param name="phase">
    /// From 0 to 1: when in the period to report. All nodes find a new leader at the same time, and should spread out.
    /// </param>
    /// <param name="ct">Ends with the session.</param>
    public async Task RunAsync(Usage.UsageClient client, double phase, CancellationToken ct)
    {
        var meter = new UsageMeter(new KernelFiles(""), stateDirectory, time);
        using var dataPlane = new DataPlaneProbe(dataPlaneSocket, time);
        await MeasureAsync(meter, ct);
        TimeSpan pause = ShortestFirstPeriod + (phase * (Period - ShortestFirstPeriod));
        while (true)
        {
            await Task.Delay(pause, time, ct);
            UsageReport report = await MeasureAsync(meter, ct);
            report.DataPlane = await dataPlane.ReadAsync(ct);
            pause = await SendAsync(client, report, ct);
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

    // Returns the time until the next report.
    private async Task<TimeSpan> SendAsync(Usage.UsageClient client, UsageReport report, CancellationToken ct)
    {
        try
        {
            await client.ReportAsync(report, deadline: DateTime.UtcNow + Period, cancellationToken: ct);
            return Period;
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            LogNotSent(logger, e.Status);

            // A Docker Engine, or a manager of an earlier version.
            return e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied ? PeriodIfRefused : Period;
        }
    }

    [LoggerMessage(5020, LogLevel.Warning, "failed to measure resource usage")]
    private static partial void LogNotMeasured(ILogger logger, Exception e);

    [LoggerMessage(5021, LogLevel.Debug, "the manager did not accept the usage report: {Status}")]
    private static partial void LogNotSent(ILogger logger, Status status);
}
