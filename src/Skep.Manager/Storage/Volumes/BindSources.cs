using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Volumes;

internal static class BindSources
{
    /// <summary>Whether a task has used this directory later than another node's at that path, and it shows no files now.</summary>
    public static bool HasVanishedAfter(this BindSource source, BindSource other) => source.Path == other.Path
        && source is { HasData: false, UsedAt: not null } && (other.UsedAt is null || other.UsedAt < source.UsedAt);

    /// <summary>Whether the file system that had this directory at its last use is not mounted.</summary>
    public static bool LacksMount(this BindSource source) => source.MissingMountPoint.Length > 0;

    public static string DescribeMissingMount(this BindSource source, Node node) =>
        $"{UserText.Short(source.MissingMountPoint)} is not mounted on {NodeNames.Of(node)}, where a task has used "
        + $"{UserText.Short(source.Path)} on that file system";
}
