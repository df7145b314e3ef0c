using System.Globalization;
using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker.Podman;

/// <summary>
/// Runs a container's health checks if Podman does not. It leaves them to timers of systemd, so without these a container would be starting
/// for ever, or healthy for ever.
/// </summary>
internal sealed class PodmanHealthTimer(EngineServices services)
{
    private const int DefaultRetries = 3;

    private static readonly TimeSpan DefaultDuration = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TimerAccuracy = TimeSpan.FromSeconds(5);

    private bool _hasTimer = Directory.Exists("/run/systemd/system");
    private DateTimeOffset _lastRun;
    private int _withoutResult;

    /// <summary>Whether the check has used up its retries without a result. Older versions of Podman do not end one that hangs.</summary>
    public bool HasGivenUp { get; private set; }

    /// <summary>Returns the time until the container should be inspected again; null if the engine's events are enough.</summary>
    public async Task<TimeSpan?> RunIfDueAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        if (!ContainerHealth.HasCheck(container) || container.State is not { Running: true, Paused: false } state
            || !await services.Engine.IsPodmanAsync(ct))
        {
            return null;
        }

        HealthcheckConfig check = container.Config!.Healthcheck!;
        (TimeSpan interval, TimeSpan timeout) = (OrDefault(check.Interval), OrDefault(check.Timeout));
        var started = DateTimeOffset.Parse(state.StartedAt, CultureInfo.InvariantCulture);
        DateTimeOffset last = state.Health?.Log is [.., var result] ? result.End.ToUniversalTime() : started - interval;
        DateTimeOffset due = _hasTimer ? last + interval + timeout + TimerAccuracy : _lastRun + interval;
        TimeSpan left = due - services.Options.Time.GetUtcNow();
        if (left > TimeSpan.Zero)
        {
            return left;
        }

        // A timer that was only late has run since, and continues.
        _hasTimer = _lastRun != default && last > _lastRun;
        bool hasResult = await RunAsync(container.ID, timeout, ct);
        _lastRun = services.Options.Time.GetUtcNow();
        _withoutResult = hasResult || _lastRun - started < check.StartPeriod ? 0 : _withoutResult + 1;
        HasGivenUp = _withoutResult >= (check.Retries > 0 ? check.Retries : DefaultRetries);
        return TimeSpan.Zero;
    }

    private static TimeSpan OrDefault(TimeSpan? duration) => duration is { Ticks: > 0 } given ? given : DefaultDuration;

    private async Task<bool> RunAsync(string containerId, TimeSpan timeout, CancellationToken ct)
    {
        try
        {
            using HttpResponseMessage response = await services.Engine.CallUnboundedAsync(
                (_, token) => services.Engine.StreamAsync($"{EngineClient.Libpod}/containers/{containerId}/healthcheck", token),
                timeout + TimerAccuracy,
                ct);
            return true;
        }
        catch (Exception e) when (e is EngineException or TaskTemporaryException { InnerException: OperationCanceledException })
        {
            // A frozen engine throws here, and says nothing about the container.
            await services.Engine.PingAsync(TimerAccuracy, ct);
            return false;
        }
    }
}
