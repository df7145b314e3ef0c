using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>
/// Remembers the directories to which services were pinned on each node, for the time when that node cannot be asked. A record outlasts
/// its node: removing a node does not say that its data may be given up.
/// </summary>
internal static class PinHistory
{
    public const int MaxBytesPerNode = 64 * 1024;
    public const int MaxRemovedNodes = 1_000;

    // They must fit into the transaction of a task's check.
    private const int MaxForgottenAtOnce = 20;

    private static StoredKind<BindSourceList> Stored { get; } = new("skep.used-directories.v1", BindSourceList.Parser);

    public static bool HasUsed(IStoreView view, string nodeId, List<string> paths) =>
        Stored.Find(view, nodeId)?.Paths.Any(used => paths.Contains(used.Path)) == true;

    /// <summary>The IDs of the removed nodes that had one of the paths.</summary>
    public static List<string> FindRemoved(IStoreView view, List<string> paths) =>
        [.. RemovedNodeIds(view).Where(id => HasUsed(view, id, paths)).Order(StringComparer.Ordinal)];

    /// <summary>Beyond the limit, it forgets the paths that were added first.</summary>
    public static void Add(WriteTransaction tx, string nodeId, IEnumerable<string> paths)
    {
        BindSourceList used = Stored.Find(tx, nodeId) ?? new();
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
        Stored.Put(tx, nodeId, used);
        if (RemovedNodeIds(tx).Skip(MaxRemovedNodes).FirstOrDefault() is { } excess)
        {
            Stored.Remove(tx, excess);
        }
    }

    /// <summary>Gives up what removed nodes had at the paths.</summary>
    public static void ForgetRemoved(WriteTransaction tx, List<string> paths)
    {
        foreach (string nodeId in FindRemoved(tx, paths).Take(MaxForgottenAtOnce))
        {
            List<BindSource> rest = [.. Stored.Find(tx, nodeId)!.Paths.Where(used => !paths.Contains(used.Path))];
            if (rest.Count == 0)
            {
                Stored.Remove(tx, nodeId);
            }
            else
            {
                Stored.Put(tx, nodeId, new() { Paths = { rest } });
            }
        }
    }

    private static IEnumerable<string> RemovedNodeIds(IStoreView view) => Stored.Keys(view).Where(id => view.Get<Node>(id) is null);
}
