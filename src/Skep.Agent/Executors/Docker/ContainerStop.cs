using System.Net;
using Docker.DotNet.Models;
using Skep.Agent.Executors.Docker.Podman;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Stops a task's container. However often the stop is requested, also after a restart of this node, the stop signal is sent only once and
/// the grace period begins only once: many applications quit immediately at a second signal.
/// </summary>
internal sealed class ContainerStop(string name, string taskId, ContainerWatch watch, EngineServices services)
{
    /// <summary>The grace period of a task without one.</summary>
    public static readonly TimeSpan DefaultGrace = TimeSpan.FromSeconds(10);

    private Task? _inProgress;

    /// <summary>The grace period. A shorter one also applies to a stop that has begun, once that is requested again.</summary>
    public required TimeSpan Grace
    {
        get;
        set => (_inProgress, field) = (value < field ? null : _inProgress, value);
    }

    /// <summary>Whether the task writes to a volume or a bind. Then it does not end while its container runs.</summary>
    public bool HasData { get; init; }

    /// <summary>Rounds a grace period up to whole seconds, which engines need.</summary>
    public static TimeSpan WholeSeconds(TimeSpan grace) =>
        TimeSpan.FromSeconds(Math.Ceiling(Math.Clamp(grace.TotalSeconds, 0, int.MaxValue / 2)));

    /// <summary>Sends the stop signal, kills the container after the grace period, and returns when it has stopped.</summary>
    public async Task StopAsync(CancellationToken ct)
    {
        // Cannot be cancelled, because the engine would still execute the request.
        Task stop = _inProgress is { IsCompleted: false } inProgress ? inProgress : _inProgress = RunAsync();
        await stop.WaitAsync(ct);
    }

    /// <summary>Kills the container immediately, and returns when it has stopped.</summary>
    public async Task KillAsync(CancellationToken ct)
    {
        try
        {
            await services.Engine.CallAsync(
                (c, token) => c.Containers.KillContainerAsync(name, new ContainerKillParameters { Signal = "KILL" }, token), ct);
        }
        catch (EngineException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            // The container is gone or not running.
        }

        while (await watch.InspectAsync(ct) is { WasStarted: true, HasEnded: false } inspection)
        {
            await watch.NextAsync(inspection, ct);
        }
    }

    private async Task RunAsync()
    {
        if (await watch.InspectAsync(CancellationToken.None) is not { WasStarted: true, HasEnded: false } running)
        {
            return;
        }

        try
        {
            await StopRunningAsync(running);
        }
        catch (EngineException e) when (HasData)
        {
            // If the task failed instead, its successor would start beside it.
            throw new TaskTemporaryException(
                $"the engine cannot stop its container, as on a file system that hangs; see dmesg. The engine says: {e.Message}", e);
        }

        watch.Invalidate();
        services.StopMarks.Remove(taskId);
    }

    private async Task StopRunningAsync(Inspection running)
    {
        if (services.StopMarks.Of(taskId) is { } requestedAt)
        {
            await WaitOutAsync(requestedAt + Grace);
        }
        else if (PodmanStopSignal.FindIn(running.Container) is { } signal)
        {
            await SignalAsync(signal);
            await WaitOutAsync(services.Options.Time.GetUtcNow() + Grace);
        }
        else
        {
            TimeSpan whole = WholeSeconds(Grace);
            await RequestAsync($"stop?t={whole.TotalSeconds}", whole + EngineClient.RequestTimeout);
        }
    }

    private async Task SignalAsync(string signal)
    {
        try
        {
            await RequestAsync($"kill?signal={Uri.EscapeDataString(signal)}", EngineClient.RequestTimeout);
        }
        catch (EngineException e) when (e.StatusCode == HttpStatusCode.Conflict)
        {
            // The container has exited meanwhile.
        }
    }

    private async Task RequestAsync(string action, TimeSpan timeout)
    {
        services.StopMarks.Set(taskId, services.Options.Time.GetUtcNow());
        try
        {
            await services.Engine.PostAsync($"/containers/{Uri.EscapeDataString(name)}/{action}", timeout, CancellationToken.None);
        }
        catch (EngineException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            // The container was removed meanwhile.
        }
        catch (Exception e) when (!MayHaveArrived(e))
        {
            services.StopMarks.Remove(taskId);
            throw;
        }
    }

    /// <summary>Waits for the rest of the grace period.</summary>
    private async Task WaitOutAsync(DateTimeOffset end)
    {
        while (await watch.InspectAsync(CancellationToken.None) is { WasStarted: true, HasEnded: false } inspection)
        {
            TimeSpan left = end - services.Options.Time.GetUtcNow();
            if (left <= TimeSpan.Zero)
            {
                await KillAsync(CancellationToken.None);
                return;
            }

            // If the clock was set back, the wait is limited to the whole grace period.
            await watch.NextAsync(inspection, CancellationToken.None, left < Grace ? left : Grace);
        }
    }

    // If the response was lost, the engine may have sent the signal. If there was no connection, or the engine rejected the request, it has
    // not.
    private static bool MayHaveArrived(Exception e) =>
        e is TaskTemporaryException
        && e.InnerException is not (EngineException or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError });
}
