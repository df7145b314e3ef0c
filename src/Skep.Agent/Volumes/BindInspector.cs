using Microsoft.Extensions.Logging;
using Skep.Agent.Executors;
using Skep.Specs;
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
            BindSource? wrongNested = await FindWrongNestedAsync(source, ct);
            if (wrongNested is not null)
            {
                source.FormerMountPoint = wrongNested.FormerMountPoint;
            }
            if (source.AcceptedAt is not null)
            {
                await ConsumeAcceptFileAsync(source, (wrongNested?.UsedAt ?? source.UsedAt)?.ToDateTimeOffset());
            }
        }
        return found;
    }

    /// <summary>The directory if its mount is wrong, or else a used path for which a mount inside the directory is.</summary>
    public async Task<BindSource?> FindWrongMountAsync(string directory, CancellationToken ct)
    {
        directory = HostBinds.Normalize(directory);
        List<BindSource> found = await InspectAsync([directory, .. uses.FindInside(directory)], ct);
        return found.Find(source => source.FormerMountPoint.Length > 0
            && (source.Path == directory || IsInside(source.FormerMountPoint) || IsInside(source.MountPoint)));

        bool IsInside(string mountPoint) => mountPoint != directory && HostBinds.IsWithin(mountPoint, directory);
    }

    /// <summary>Accepts what is at the paths now, for a service that starts over.</summary>
    public async Task AcceptAsync(IEnumerable<string> paths, CancellationToken ct)
    {
        foreach (BindSource source in await DescribeAsync(paths, ct))
        {
            await AcceptAsync(source);
        }
    }

    /// <summary>Accepts a directory whose files were all just restored, and so the directories inside it.</summary>
    public async Task AcceptRestoredAsync(string directory, CancellationToken ct)
    {
        await uses.ForgetMountsAsync(HostBinds.Normalize(directory));
        await AcceptAsync([directory], ct);
    }

    // A path that leads to the same file system as a wrong one inside or around it is wrong too.
    private async Task<BindSource?> FindWrongNestedAsync(BindSource source, CancellationToken ct)
    {
        List<BindSource> nested = uses.FindNested(source.Path) is [_, ..] paths ? await DescribeAsync(paths, ct) : [];
        return nested.Find(other => other.FormerMountPoint.Length > 0 && other.MountPoint == source.MountPoint);
    }

    private async Task ConsumeAcceptFileAsync(BindSource source, DateTimeOffset? usedAt)
    {
        if (MountRule.IsAcceptFileCurrent(source.AcceptedAt.ToDateTimeOffset(), usedAt, time.GetUtcNow()))
        {
            await AcceptAsync(source);
            (source.FormerMountPoint, source.IsReplaced, source.IsAccepted) = ("", false, true);
        }
        else
        {
            VolumeLog.AcceptFileIgnored(logger, source.Path);
        }
        DeleteAcceptFile(source.Path);
    }

    private async Task<List<BindSource>> DescribeAsync(IEnumerable<string> paths, CancellationToken ct) =>
        (await volumes.InspectPathsAsync(paths, ct)).ConvertAll(uses.Describe);

    private Task AcceptAsync(BindSource source)
    {
        VolumeLog.Accepted(logger, source.Path, source.MountPoint);
        return uses.AcceptAsync(source);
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
