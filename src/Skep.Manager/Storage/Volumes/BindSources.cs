using Skep.V1;

namespace Skep.Manager.Volumes;

internal static class BindSources
{
    /// <summary>Whether a task has used this directory later than another node's at that path, and it shows no files now.</summary>
    public static bool HasVanishedAfter(this BindSource source, BindSource other) => source.Path == other.Path
        && source is { HasData: false, UsedAt: not null } && (other.UsedAt is null || other.UsedAt < source.UsedAt);
}
