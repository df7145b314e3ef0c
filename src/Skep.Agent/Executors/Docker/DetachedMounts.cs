using Docker.DotNet.Models;
using Skep.Api;
using Skep.Specs;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Finds a writable mount inside another one whose mount point was deleted or renamed on the node. The kernel then takes the mount from
/// its path in the container, which writes to the outer directory instead.
/// </summary>
internal sealed class DetachedMounts(SwarmTask task, DiskInspections disks)
{
    /// <summary>Describes the first such mount, with its fix; null if there is none, or if this node cannot tell.</summary>
    public async Task<string?> FindAsync(RunningContainer container, CancellationToken ct)
    {
        List<(MountPoint Inner, MountPoint Outer)> nested = FindNested(container.Requested);

        // The process of a sandbox, such as gVisor, has neither mount.
        HashSet<string> listed = [.. container.Mounts.Select(static mount => mount.Point)];
        nested.RemoveAll(pair => listed.Contains(TargetOf(pair.Inner)) || !listed.Contains(TargetOf(pair.Outer)));
        if (nested.Count == 0 || !Environment.IsPrivilegedProcess)
        {
            return null;
        }

        // A target with a symbolic link is listed under another path. Only root can look into a container.
        List<(MountPoint Inner, MountPoint Outer)>? detached = await disks.RunAsync(
            $"mount points of task {task.Id}", () => nested.FindAll(pair => HasNoLink(container.Root, TargetOf(pair.Inner))), ct);
        return detached is [var (inner, outer), ..]
            ? $"mount {UserText.Short(TargetOf(inner))}: {TaskErrors.DisplacedBind(inner.Source ?? "")}, because its mount point in "
                + $"{UserText.Short(outer.Source ?? "")} was deleted or renamed. Since then it writes to that outer directory. Save "
                + $"those files, which the next task's mount will hide. {TaskReplacement.Advise(task)}"
            : null;
    }

    private static List<(MountPoint Inner, MountPoint Outer)> FindNested(IList<MountPoint> mounts) =>
    [
        .. from inner in mounts
           where inner is { RW: true, Type: "bind" or "volume" }
           let outer = mounts.Where(other => other != inner && HostBinds.IsWithin(TargetOf(inner), TargetOf(other)))
               .MaxBy(static other => TargetOf(other).Length)
           where outer is not null
           select (inner, outer),
    ];

    private static string TargetOf(MountPoint mount) => ContainerMismatch.Normalize(mount.Destination ?? "/");

    private static bool HasNoLink(string root, string target)
    {
        for (string? path = target; path is not (null or "/"); path = Path.GetDirectoryName(path))
        {
            if (new FileInfo(root + path).LinkTarget is not null)
            {
                return false;
            }
        }
        return true;
    }
}
