using System.Globalization;
using Docker.DotNet.Models;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Executors.Docker;

/// <summary>Decides whether an exit with 0 completes a task. A server exits with 0 on a stop signal too.</summary>
internal sealed class ContainerOutcome(SwarmTask task, ContainerWatch watch, ContainerProcess process, EngineServices services)
{
    /// <summary>What has stopped the container; null if it has finished by itself.</summary>
    /// <param name="hasRequestedStart">False for a container that an earlier run of the daemon has started.</param>
    public async Task<string?> WhyNotCompleteAsync(
        ContainerInspectResponse container, TimeSpan grace, bool hasRequestedStart, CancellationToken ct)
    {
        if (task.JobIteration is null && await MayHaveStoppedWithEngineAsync(container, ct))
        {
            return TaskErrors.StoppedByShutdown;
        }
        return await WasStoppedByRequestAsync(container, grace, hasRequestedStart, ct) ? TaskErrors.StoppedThroughEngine : null;
    }

    private async Task<bool> WasStoppedByRequestAsync(
        ContainerInspectResponse container, TimeSpan grace, bool hasRequestedStart, CancellationToken ct)
    {
        bool isOneOff = SkepLabels.Of(task)[SkepLabels.Run] is not null;
        if (task.ServiceId.Length > 0 && !isOneOff && watch.MayHaveMissedRestart && await DependsOnEngineAsync(ct))
        {
            // An engine can restart so quickly that no request to it fails.
            return await ContainerExit.WasStoppedAsync(container, grace, wasWatched: false, services, ct);
        }
        if (task.JobIteration is not null && !isOneOff)
        {
            // A job must not run twice merely because the engine has forgotten its exit.
            bool wasWatched = !await MayHaveStoppedWithEngineAsync(container, ct);
            return await ContainerExit.WasStoppedAsync(container, grace, wasWatched, services, ct);
        }
        return ComposeDefaults.RestartsIfStopped(task)
            && await ContainerExit.WasStoppedAsync(container, grace, hasRequestedStart || watch.HasSeenRunning, services, ct);
    }

    private async Task<bool> MayHaveStoppedWithEngineAsync(ContainerInspectResponse container, CancellationToken ct)
    {
        DateTimeOffset boot = services.Options.Time.GetUtcNow() - TimeSpan.FromMilliseconds(Environment.TickCount64);
        bool hasEndedBeforeBoot =
            DateTimeOffset.TryParse(container.State!.FinishedAt, CultureInfo.InvariantCulture, out DateTimeOffset end) && end < boot;
        return task.ServiceId.Length > 0 && (hasEndedBeforeBoot || (process.HasLostEngine && await DependsOnEngineAsync(ct)));
    }

    // Podman's service is only its API: containers keep running without it.
    private async Task<bool> DependsOnEngineAsync(CancellationToken ct) => !await services.Engine.IsPodmanAsync(ct);
}
