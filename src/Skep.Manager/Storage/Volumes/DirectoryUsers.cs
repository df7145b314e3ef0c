using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>Remembers the directories to which services were pinned on each node, for the time when that node cannot be asked.</summary>
internal static class DirectoryUsers
{
    private const int MaxBytesPerNode = 64 * 1024;

    public static bool HasUsed(IStoreView view, Node node, List<string> paths) =>
        StoredVolumes.UsedDirectories.Find(view, node.Id)?.Paths.Any(used => paths.Contains(used.Path)) == true;

    /// <summary>Beyond the limit, it forgets the paths that were added first.</summary>
    public static void Add(WriteTransaction tx, Node node, IEnumerable<string> paths)
    {
        BindSourceList used = StoredVolumes.UsedDirectories.Find(tx, node.Id) ?? new();
        List<string> added = [.. paths.Except(used.Paths.Select(static source => source.Path))];
        if (added.Count == 0)
        {
            return;
        }
        used.Paths.Add(added.Select(static path => new BindSource { Path = path }));
        while (used.CalculateSize() > MaxBytesPerNode)
        {
            used.Paths.RemoveAt(0);
        }
        StoredVolumes.UsedDirectories.Put(tx, node.Id, used);
    }
}
