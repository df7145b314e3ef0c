using Microsoft.Extensions.Logging;

namespace Skep.Node.Preflight;

/// <summary>Repeats the checks while the node runs, logs what has changed, and reports to the managers.</summary>
internal sealed partial class HealthWatch : IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    /// <summary>While a finding keeps tasks or requests away from the node, its fix should show soon.</summary>
    private static readonly TimeSpan BlockedPeriod = TimeSpan.FromSeconds(10);

    /// <summary>The expensive checks run once in this many periods.</summary>
    private const int RarePeriods = 30;

    private readonly NodeOptions _options;
    private readonly Action<IReadOnlyList<CheckResult>> _tell;
    private readonly ILogger _logger;
    private readonly Dictionary<string, CheckResult> _latest = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    private HealthWatch(NodeOptions options, Action<IReadOnlyList<CheckResult>> tell, ILogger logger, TimeProvider time)
    {
        (_options, _tell, _logger) = (options, tell, logger);
        _running = Task.Run(() => RunAsync(time, _stopping.Token));
    }

    /// <summary>Starts in the background, with a run of all checks.</summary>
    /// <param name="tell">Receives all warnings and errors after each run.</param>
    public static HealthWatch Start(
        NodeOptions options, Action<IReadOnlyList<CheckResult>> tell, ILoggerFactory logs, TimeProvider time) =>
        new(options, tell, logs.CreateLogger<HealthWatch>(), time);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private async Task RunAsync(TimeProvider time, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Period, time);
        int run = 0;

        // A running node is already in its cluster, and its unit file may still have a token for a rotated root CA.
        string[] ignored = [.. _options.IgnoredChecks, ClusterCheck.Name];
        do
        {
            try
            {
                Take(await PreflightRun.RunAsync(_options, ignored, withRare: run++ % RarePeriods == 0, ct));
                timer.Period = _latest.Values.Any(static result => result.Labels().Any()) ? BlockedPeriod : Period;
            }
            catch (NodeStartException e)
            {
                // A failing check must not stop the node.
                LogFailed(_logger, e.Message);
            }
        }
        while (await timer.WaitForNextTickAsync(ct));
    }

    private void Take(IReadOnlyList<CheckResult> results)
    {
        // A check that times out on a busy machine has not found the problem gone.
        foreach (CheckResult result in results.Where(static result => !result.HasTimedOut))
        {
            CheckLevel before = _latest.TryGetValue(result.Name, out CheckResult? former) ? former.Level : CheckLevel.Ok;
            _latest[result.Name] = result;
            if (result.Level != CheckLevel.Ok && result.Level != before)
            {
                LogFound(_logger, result.Name, result.Text);
            }
            else if (result.Level == CheckLevel.Ok && before != CheckLevel.Ok)
            {
                LogRecovered(_logger, result.Name, result.Text);
            }
        }
        _tell([.. PreflightRun.Names.Select(name => _latest.GetValueOrDefault(name)).OfType<CheckResult>()
            .Where(static result => result.Level != CheckLevel.Ok)]);
    }

    [LoggerMessage(EventId = 2701, Level = LogLevel.Warning, Message = "Health check failed: {Name}: {Text}")]
    private static partial void LogFound(ILogger logger, string name, string text);

    [LoggerMessage(EventId = 2702, Level = LogLevel.Information, Message = "Health check passes again: {Name}: {Text}")]
    private static partial void LogRecovered(ILogger logger, string name, string text);

    [LoggerMessage(EventId = 2703, Level = LogLevel.Warning, Message = "Health checks did not run: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);
}
