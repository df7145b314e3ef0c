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

    /// <summary>Whether the path leads to another file system than at its last use, and nobody has accepted that.</summary>
    public static bool HasWrongMount(this BindSource source) => source.FormerMountPoint.Length > 0;

    /// <summary>Why a task must not start with these directories; null if their mounts are right.</summary>
    public static string? WhyWaitForMount(this IEnumerable<BindSource> sources, Node node)
    {
        if (sources.FirstOrDefault(HasWrongMount) is not { } wrong)
        {
            return null;
        }
        string path = UserText.Short(wrong.Path);
        string accept = wrong.Kind == BindSource.Types.Kind.Missing
            ? $"To start with an empty directory instead, create {path}, and the file {AcceptFile.Name} in it"
            : $"To start with what is there now instead, create the file {AcceptFile.Name} in {path}";
        return $"waiting, because {wrong.DescribeWrongMount(node)}, and the task continues. {accept}";
    }

    /// <summary>The fault and its fix.</summary>
    public static string DescribeWrongMount(this BindSource source, Node node)
    {
        (string now, string before) = (source.MountPoint.TrimEnd('/'), source.FormerMountPoint.TrimEnd('/'));
        (string path, string former, string name) =
            (UserText.Short(source.Path), UserText.Short(source.FormerMountPoint), NodeNames.Of(node));
        if (now == before)
        {
            return $"{former} on {name} has another file system than the one on which a task has last used {path}. Mount that one";
        }
        if (HostBinds.IsWithin(before, now) && (HostBinds.IsWithin(source.Path, before) || HostBinds.IsWithin(before, source.Path)))
        {
            return $"{former} is not mounted on {name}, so {path} lacks the files that tasks have used. Mount it";
        }
        if (HostBinds.IsWithin(now, before) && HostBinds.IsWithin(source.Path, now))
        {
            return $"the file system at {UserText.Short(now)} on {name} hides the directory {path} that was last used or accepted. "
                + "Unmount it";
        }

        // The path has a symbolic link, or had one.
        return $"{path} on {name} does not lead to the file system at {former}, where a task has last used it. Restore its mount or link";
    }
}
