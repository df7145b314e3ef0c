using Microsoft.Extensions.Logging;
using Skep.Agent.Executors;
using Skep.V1;

namespace Skep.Agent.Volumes;

/// <summary>Compares the sources of binds with their last uses. A changed mount is wrong until a person accepts it.</summary>
internal sealed class BindInspector(IVolumeDirectories volumes, DirectoryUses uses, TimeProvider time, ILogger logger)
{
    /// <summary>What the node has at the paths, and when its tasks last used them. It consumes the files that accept a mount.</summary>
    public async Task<List<BindSource>> InspectAsync(IEnumerable<string> paths, CancellationToken ct)
    {
        List<BindSource> found = await DescribeAsync(paths, ct);
        foreach (BindSource source in found)
        {
            if (uses.FindNested(source.Path) is [_, ..] nested)
            {
                source.FormerMountPoint = FormerMountPointOf(source, await DescribeAsync(nested, ct));
            }
            if (source.FormerMountPoint.Length > 0 && MountRule.IsAccepted(source, time.GetUtcNow()))
            {
                await AcceptAsync(source);
                source.FormerMountPoint = "";
            }
            if (source.AcceptedAt is not null)
            {
                DeleteAcceptFile(source.Path);
            }
        }
        return found;
    }

    /// <summary>Accepts the present mounts of the paths, for a service that starts over.</summary>
    public async Task AcceptAsync(IEnumerable<string> paths, CancellationToken ct)
    {
        foreach (BindSource source in await InspectAsync(paths, ct))
        {
            if (source.FormerMountPoint.Length > 0)
            {
                await AcceptAsync(source);
            }
        }
    }

    /// <summary>Accepts the present mount of a directory whose files were all just restored, and so of the directories inside it.</summary>
    /// <returns>The mount point of its last use, or null if that has not changed.</returns>
    public async Task<string?> AcceptRestoredAsync(string path, CancellationToken ct)
    {
        BindSource restored = (await InspectAsync([path], ct))[0];
        if (restored.FormerMountPoint.Length == 0)
        {
            return null;
        }
        await uses.ForgetMountsAsync(path, restored.FormerMountPoint);
        await AcceptAsync(restored);
        return restored.FormerMountPoint;
    }

    // A path that leads to the same file system as a wrong one inside or around it is wrong too.
    private static string FormerMountPointOf(BindSource source, List<BindSource> nested) =>
        nested.Find(other => other.FormerMountPoint.Length > 0 && other.MountPoint == source.MountPoint)?.FormerMountPoint ?? "";

    private async Task<List<BindSource>> DescribeAsync(IEnumerable<string> paths, CancellationToken ct) =>
        (await volumes.InspectPathsAsync(paths, ct)).ConvertAll(uses.Describe);

    private Task AcceptAsync(BindSource source)
    {
        VolumeLog.MountAccepted(logger, source.Path, source.MountPoint, source.FormerMountPoint);
        return uses.AcceptMountAsync(source);
    }

    // Some programs, such as PostgreSQL, initialize only an empty directory.
    private void DeleteAcceptFile(string path)
    {
        try
        {
            volumes.DeleteAcceptFile(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            VolumeLog.AcceptFileNotDeleted(logger, path, e.Message);
        }
    }
}
