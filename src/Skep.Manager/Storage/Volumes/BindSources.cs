using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Volumes;

internal static class BindSources
{
    /// <summary>Whether a task has used this directory later than another node's at that path, and it shows no files now.</summary>
    public static bool HasVanishedAfter(this BindSource source, BindSource other) => source.Path == other.Path
        && source is { HasData: false, UsedAt: not null } && (other.UsedAt is null || other.UsedAt < source.UsedAt);

    /// <summary>Whether the path leads to an older directory than the one that a task has last used, or to none.</summary>
    public static bool HasWrongMount(this BindSource source) => source.FormerMountPoint.Length > 0;

    /// <summary>The fault and its fix.</summary>
    public static string DescribeWrongMount(this BindSource source, Node node)
    {
        (string now, string before) = (source.MountPoint.TrimEnd('/'), source.FormerMountPoint.TrimEnd('/'));
        (string path, string name) = (UserText.Short(source.Path), NodeNames.Of(node));
        if (now != before && HostBinds.IsWithin(before, now))
        {
            return $"{UserText.Short(before)} is not mounted on {name}, where a task has used {path} on that file system. Mount it";
        }
        return now != before && HostBinds.IsWithin(now, before)
            ? $"the file system at {UserText.Short(now)} on {name} hides the directory {path} that a task has last used. Unmount it"
            : $"{path} on {name} is an older directory than the one that a task has last used. Mount the disk that has that one";
    }
}
