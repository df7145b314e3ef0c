using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Volumes;

internal static class BindSources
{
    /// <summary>Whether a task has used this directory later than another node's at that path, and it shows no files now.</summary>
    public static bool HasVanishedAfter(this BindSource source, BindSource other) => source.Path == other.Path
        && source is { HasData: false, UsedAt: not null } && (other.UsedAt is null || other.UsedAt < source.UsedAt);

    /// <summary>Whether the directory that a task has last used is on a mount that is missing, or is hidden by another.</summary>
    public static bool HasWrongMount(this BindSource source) => source.FormerMountPoint.Length > 0;

    /// <summary>The fault and its fix.</summary>
    public static string DescribeWrongMount(this BindSource source, Node node) => source.FormerMountPoint.Length > source.MountPoint.Length
        ? $"{UserText.Short(source.FormerMountPoint)} is not mounted on {NodeNames.Of(node)}, where a task has used "
            + $"{UserText.Short(source.Path)} on that file system. Mount it"
        : $"the file system at {UserText.Short(source.MountPoint)} on {NodeNames.Of(node)} hides the directory "
            + $"{UserText.Short(source.Path)} that a task has last used. Unmount it, or copy those files to it";
}
