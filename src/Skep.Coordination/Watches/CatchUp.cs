using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Watches;

/// <summary>
/// Handles setWatches and setWatches2: a client that has reconnected, perhaps to another member, sends its watches and its last seen zxid.
/// Changes since then fire immediately; the other watches are set.
/// </summary>
internal static class CatchUp
{
    /// <returns>The events that were missed: data watches, then exists watches, then child watches, each in request order.</returns>
    public static List<WatchEvent> Apply(ZnodeTree tree, WatchTable watches, long sessionId, SetWatches2 request)
    {
        var missed = new List<WatchEvent>();
        foreach (string path in request.DataWatches)
        {
            bool there = tree.Exists(path, out Stat stat) == ErrorCode.Ok;
            Decide(path, WatchKinds.Data, !there ? 2 : stat.Mzxid > request.RelativeZxid ? 3 : 0);
        }
        foreach (string path in request.ExistWatches)
        {
            Decide(path, WatchKinds.Data, tree.Exists(path, out _) == ErrorCode.Ok ? 1 : 0);
        }
        foreach (string path in request.ChildWatches)
        {
            bool there = tree.Exists(path, out Stat stat) == ErrorCode.Ok;
            Decide(path, WatchKinds.Child, !there ? 2 : stat.Pzxid > request.RelativeZxid ? 4 : 0);
        }
        foreach (string path in request.PersistentWatches)
        {
            watches.Add(sessionId, path, WatchKinds.Persistent);
        }
        foreach (string path in request.PersistentRecursiveWatches)
        {
            watches.Add(sessionId, path, WatchKinds.Recursive);
        }
        return missed;

        void Decide(string path, WatchKinds kind, int eventType)
        {
            if (eventType == 0)
            {
                watches.Add(sessionId, path, kind);
            }
            else
            {
                missed.Add(new WatchEvent(sessionId, eventType, path));
            }
        }
    }
}
