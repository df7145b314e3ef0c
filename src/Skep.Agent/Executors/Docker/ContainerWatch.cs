using System.Net;
using Docker.DotNet.Models;
using Skep.Agent.Executors.Docker.Podman;

namespace Skep.Agent.Executors.Docker;

/// <summary>Reads the state of a task's container, again after each event.</summary>
internal sealed class ContainerWatch(string name, string taskId, EngineServices services)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(60);

    private readonly EventCounter _events = services.Events.Watch(taskId);
    private volatile Inspection? _seen;
    private volatile string? _containerId;
    private volatile int _gapsBeforeExit = services.Events.Gaps;

    /// <summary>The check that first made the container unhealthy. Checks while it is stopped fail for other reasons.</summary>
    public FailedHealthCheck? FailedCheck { get; private set; }

    /// <summary>Whether this run of the daemon has seen the container running.</summary>
    public bool HasSeenRunning => _containerId is not null;

    /// <summary>Whether the stream of events has broken since the container was last seen before its exit.</summary>
    public bool MayHaveMissedRestart => services.Events.Gaps != _gapsBeforeExit;

    /// <summary>Queries the engine for the container's state.</summary>
    public async Task<Inspection> InspectAsync(CancellationToken ct)
    {
        (int events, int gaps) = (_events.Count, services.Events.Gaps);
        ContainerInspectResponse? container = null;
        try
        {
            container = await services.Health.UnlessFrozenAsync(
                either => services.Engine.CallAsync((c, token) => c.Containers.InspectContainerAsync(name, token), either), ct);
        }
        catch (EngineException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            // The container does not exist yet, or was removed.
        }

        if (container is not null && await services.Engine.IsPodmanAsync(ct))
        {
            PodmanRequest.RestoreMounts(container);
        }

        if (container is { State.Running: true } && _containerId is null)
        {
            _containerId = container.ID;
            services.Events.WatchNetworks(container.ID, _events);
        }

        FailedCheck ??= FailedHealthCheck.Of(container);
        var inspection = new Inspection(container, events);
        if (!inspection.HasEnded)
        {
            _gapsBeforeExit = gaps;
        }

        _seen = inspection;
        return inspection;
    }

    /// <summary>Returns the last known state if there was no event since then.</summary>
    public async Task<Inspection> RecentAsync(CancellationToken ct) =>
        _seen is { } seen && seen.EventCount == _events.Count ? seen : await InspectAsync(ct);

    /// <summary>Waits for an event since that state was read. It also returns after a limited time, in case an event was lost.</summary>
    public async Task NextAsync(Inspection inspection, CancellationToken ct, TimeSpan? atMost = null)
    {
        await _events.NextAsync(
            inspection.EventCount, atMost is { } given && given < PollInterval ? given : PollInterval, services.Options.Time, ct);
        _seen = null;
    }

    /// <summary>Makes the next call read the state again: the container was changed, and the event for it may still be in flight.</summary>
    public void Invalidate() => _seen = null;

    /// <summary>Call it for a container that has become healthy after all.</summary>
    public void ForgetFailedCheck() => FailedCheck = null;

    public void Close() => services.Events.Forget(taskId, _containerId);
}

/// <summary>The container's state, null if it did not exist, and the number of events until then.</summary>
internal sealed record Inspection(ContainerInspectResponse? Container, int EventCount)
{
    /// <summary>Whether the container has ever run. If not, the engine reports a start in the year 1.</summary>
    public bool WasStarted => Container?.State is { } state
        && (state.Status is not ("created" or "removing" or "dead")
            || (state.StartedAt is { Length: > 0 } at && !at.StartsWith("0001-", StringComparison.Ordinal)));

    /// <summary>Whether the container has run and has ended. Podman calls this state "stopped".</summary>
    public bool HasEnded => WasInterrupted || Container?.State is { Running: false, Status: "exited" or "stopped" or "removing" or "dead" };

    /// <summary>
    /// Whether the machine was restarted while the container was running. Older versions of Podman then report it as created, and newer
    /// ones as exited with 0. Both keep the time of its start, and have none for its end.
    /// </summary>
    public bool WasInterrupted => WasStarted
        && Container?.State is { Running: false, Status: "created" } or { Status: "exited", FinishedAt: "0001-01-01T00:00:00Z" };
}
