using System.Globalization;
using Docker.DotNet.Models;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Executors.Docker;

/// <summary>Decides what the results of a container's health check mean for its task.</summary>
internal sealed class ContainerHealth(SwarmTask task, EngineServices services)
{
    // Databases refuse writes before the last byte is used.
    private const long MinFreeBytes = 64 << 20;

    // An engine sends no event for a failed check while retries are left.
    private static readonly TimeSpan MemberPollInterval = TimeSpan.FromSeconds(3);

    /// <summary>How often the container must be inspected; null if the engine's events are enough.</summary>
    public TimeSpan? PollInterval => IsMember ? MemberPollInterval : null;

    private bool IsMember => SkepLabels.Of(task).HasReplicatedVolumes;

    public static bool HasCheck(ContainerInspectResponse container) =>
        container.Config?.Healthcheck?.Test is { Count: > 0 } test && test[0] != "NONE";

    /// <summary>The task's error while its check is failing. The check's own output may be confidential, so it stays out.</summary>
    public string DescribeFailingCheck(ContainerInspectResponse container) =>
        HasFullVolume(container) ? TaskErrors.CheckFailingOnFullDisk : TaskErrors.CheckFailing;

    /// <summary>The error of a task that was stopped as unhealthy.</summary>
    public string DescribeUnhealthy(ContainerInspectResponse container) =>
        HasFullVolume(container) ? $"{TaskErrors.Unhealthy}: {TaskErrors.VolumeFull}" : TaskErrors.Unhealthy;

    /// <summary>Why a container has exited; empty if that is unknown.</summary>
    public string FindCauseOfExit(ContainerInspectResponse container) => container.State! switch
    {
        { OOMKilled: true } => TaskErrors.OutOfMemory,
        _ when HasFullVolume(container) => TaskErrors.VolumeFull,
        var state => state.Error,
    };

    public bool IsInStartPeriod(ContainerInspectResponse container) => ComposeDefaults.HasStartPeriod(task)
        && services.Options.Time.GetUtcNow() - DateTimeOffset.Parse(container.State!.StartedAt, CultureInfo.InvariantCulture)
            < ComposeDefaults.StartPeriod;

    /// <summary>Whether it is a member whose data may be outdated. It keeps running, because its retries outlast a failover.</summary>
    public bool IsFailingMember(ContainerInspectResponse? container) => IsMember && container?.State?.Health?.FailingStreak > 0;

    /// <summary>Whether a running container has used up its retries, now or before <see cref="MarkUnhealthy"/>.</summary>
    public bool IsUnhealthy(ContainerInspectResponse container) =>
        container.State!.Health is { } health && (health.Status == "unhealthy" || services.UnhealthyMarks.Of(task.Id) is not null);

    /// <summary>A withdrawal is permanent, so the task must end even if it recovers before its stop signal.</summary>
    public void MarkUnhealthy() => services.UnhealthyMarks.Set(task.Id, services.Options.Time.GetUtcNow());

    /// <summary>Only for members. The volumes of other tasks may be small on purpose, or on a file server that hangs.</summary>
    public bool HasFullVolume(ContainerInspectResponse container) => IsMember && container.Mounts?.Any(IsFull) == true;

    private static bool IsFull(MountPoint mount)
    {
        try
        {
            return mount is { Type: "volume", RW: true, Source.Length: > 0 }
                && new DriveInfo(mount.Source).AvailableFreeSpace < MinFreeBytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The daemon cannot see the engine's directory, so the failure is reported without a cause.
            return false;
        }
    }
}
