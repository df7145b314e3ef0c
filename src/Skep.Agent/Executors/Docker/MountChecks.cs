using Docker.DotNet.Models;
using Skep.Api;

namespace Skep.Agent.Executors.Docker;

/// <summary>A container whose process this node can see, with the mounts that the kernel lists for it.</summary>
internal sealed record RunningContainer(long Pid, IList<MountPoint> Requested, List<MountEntry> Mounts)
{
    /// <summary>Only root can look into it.</summary>
    public string Root => $"/proc/{Pid}/root";

    /// <summary>
    /// The mount at a normalized target. Null if it is not listed, because it has a link, which would resolve outside the container, or
    /// if it is listed twice, because a later mount covers it.
    /// </summary>
    public MountEntry? MountAt(string target) => Mounts.FindAll(mount => mount.Point == target) is [var only] ? only : null;
}

/// <summary>Checks that a running container can still write to its binds and volumes, and that its successor would find that.</summary>
internal sealed class MountChecks(SwarmTask task, EngineServices services)
{
    private static readonly TimeSpan IntervalOfBinds = TimeSpan.FromSeconds(15);

    private readonly DisplacedBinds _displaced = new(task, services);
    private readonly DetachedMounts _detached = new(task, services.Disks);
    private readonly DeletedBinds _deleted = new(task);

    /// <summary>How often to check, because the engine sends no event; null if the container's regular inspection is enough.</summary>
    public TimeSpan? Interval => _deleted.HasBinds ? IntervalOfBinds : null;

    /// <summary>Describes a fault, with its fix; null if there is none, or if this node cannot tell.</summary>
    public async Task<string?> FindAsync(ContainerInspectResponse? inspected, CancellationToken ct)
    {
        if (inspected is null || !(_deleted.HasBinds || WritableVolumes(inspected.Mounts ?? []).Any()) || See(inspected) is not { } running)
        {
            return null;
        }

        // Misplaced files come first, because the advice for the other faults would abandon them.
        string? ofBinds = await _displaced.FindAsync(running, ct);
        if (ofBinds is not null && !TaskErrors.IsFileSystemFault(ofBinds))
        {
            return ofBinds;
        }
        return await _detached.FindAsync(running, ct) ?? ofBinds ?? await FindFailedVolumeAsync(running, ct) ?? _deleted.Find(running);
    }

    private static IEnumerable<MountPoint> WritableVolumes(IList<MountPoint> mounts) =>
        mounts.Where(static mount => mount is { RW: true, Type: "volume" });

    private RunningContainer? See(ContainerInspectResponse container)
    {
        if (container.State is not { Running: true, Pid: var pid } || !ContainerProcess.BelongsTo(pid, container.ID))
        {
            return null;
        }
        try
        {
            return new(pid, container.Mounts ?? [], MountTable.Of(pid));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has just exited, which the engine reports, or the error is temporary, and the next check repeats this one.
            DockerLog.MountsNotRead(services.Logger, task.Id, e.Message);
            return null;
        }
    }

    private async Task<string?> FindFailedVolumeAsync(RunningContainer container, CancellationToken ct)
    {
        foreach (MountPoint volume in WritableVolumes(container.Requested))
        {
            (string path, string target) = (volume.Source ?? "", ContainerMismatch.Normalize(volume.Destination ?? "/"));
            if (container.MountAt(target) is not { IsOnDisk: true } mount)
            {
                continue;
            }
            string fault = await services.Disks.RunAsync($"{path} in task {task.Id}", Inspect, ct)
                ?? TaskErrors.FileSystemUnresponsive(path);
            if (fault.Length > 0)
            {
                return $"mount {UserText.Short(target)}: {fault}";
            }

            string Inspect() => mount.RefusesWrites(container.Root + target) ? TaskErrors.FileSystemShutDown(path) : "";
        }
        return null;
    }
}
