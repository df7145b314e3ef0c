using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Watches;

/// <summary>Which session watches which node, on one member. Nodes that nobody watches cost nothing here. Not thread-safe.</summary>
internal sealed class WatchTable
{
    private const int ChildrenChanged = 4;
    private const WatchKinds Once = WatchKinds.Data | WatchKinds.Child;
    private readonly Dictionary<string, Dictionary<long, WatchKinds>> _byPath = [];
    private readonly Dictionary<long, HashSet<string>> _bySession = [];
    private int _recursive;

    /// <summary>Paths watched by one session are one watch each, whatever its kinds.</summary>
    public int Count { get; private set; }

    /// <summary>Paths that somebody watches.</summary>
    public int Paths => _byPath.Count;

    /// <summary>Sessions that watch something.</summary>
    public int Sessions => _bySession.Count;

    public IEnumerable<(long Session, IEnumerable<string> Paths)> BySession() =>
        _bySession.Select(static s => (s.Key, (IEnumerable<string>)s.Value));

    public IEnumerable<(string Path, IEnumerable<long> Sessions)> ByPath() =>
        _byPath.Select(static p => (p.Key, (IEnumerable<long>)p.Value.Keys));

    /// <summary>Whether the session has a watch of one of these kinds on the path.</summary>
    public bool Has(long sessionId, string path, WatchKinds kinds) => (At(path, sessionId) & kinds) != WatchKinds.None;

    /// <summary>Adds a watch to those that the session has on the path.</summary>
    public void Add(long sessionId, string path, WatchKinds kind)
    {
        if (!_byPath.TryGetValue(path, out Dictionary<long, WatchKinds>? watchers))
        {
            _byPath[path] = watchers = [];
        }
        Set(path, watchers, sessionId, watchers.GetValueOrDefault(sessionId) | kind);
    }

    /// <summary>Removes only watches of these kinds. False if the session has none of them on the path.</summary>
    public bool Remove(long sessionId, string path, WatchKinds kinds)
    {
        WatchKinds before = At(path, sessionId);
        if ((before & kinds) == WatchKinds.None)
        {
            return false;
        }
        Set(path, _byPath[path], sessionId, before & ~kinds);
        return true;
    }

    /// <summary>Forgets all of a session's watches: its connection is gone.</summary>
    public void RemoveSession(long sessionId)
    {
        foreach (string path in _bySession.GetValueOrDefault(sessionId)?.ToArray() ?? [])
        {
            Remove(sessionId, path, WatchKinds.Any);
        }
    }

    /// <summary>
    /// The events of one change: first the node's, then its parent's child event. A session gets each event once, however many of its
    /// watches match. One-time watches are removed.
    /// </summary>
    /// <param name="mayRead">
    /// Whether a session may read a node with that ACL. If not, it gets no event, but its watch is still removed.
    /// </param>
    public List<WatchEvent> Fire(Change change, Func<long, IReadOnlyList<Acl>, bool> mayRead)
    {
        var events = new List<WatchEvent>();
        WatchKinds ofNode = WatchKinds.Data | WatchKinds.Persistent | WatchKinds.Recursive | (change.Kind == ChangeKind.Deleted
            ? WatchKinds.Child
            : WatchKinds.None);
        FireAt(change.Path, ofNode, (int)change.Kind, change.Path, events);
        for (string? above = Above(change.Path); _recursive > 0 && above is not null; above = Above(above))
        {
            FireAt(above, WatchKinds.Recursive, (int)change.Kind, change.Path, events);
        }
        if (change.Kind != ChangeKind.DataChanged && Above(change.Path) is string parent)
        {
            FireAt(parent, WatchKinds.Child | WatchKinds.Persistent, ChildrenChanged, parent, events);
        }
        if (events.Count == 0)
        {
            return events;
        }
        // Several recursive watches of one session can match the same event.
        return [.. events.Distinct().Where(e => mayRead(e.SessionId, (e.Type == ChildrenChanged ? change.ParentAcl : change.Acl) ?? []))];
    }

    private WatchKinds At(string path, long sessionId) => _byPath.GetValueOrDefault(path)?.GetValueOrDefault(sessionId) ?? WatchKinds.None;

    private void FireAt(string path, WatchKinds kinds, int type, string eventPath, List<WatchEvent> events)
    {
        if (!_byPath.TryGetValue(path, out Dictionary<long, WatchKinds>? watchers))
        {
            return;
        }
        List<long>? over = null;
        foreach ((long session, WatchKinds has) in watchers)
        {
            if ((has & kinds) == WatchKinds.None)
            {
                continue;
            }
            events.Add(new WatchEvent(session, type, eventPath));
            if ((has & kinds & Once) != WatchKinds.None)
            {
                (over ??= []).Add(session);
            }
        }
        foreach (long session in over ?? [])
        {
            Remove(session, path, kinds & Once);
        }
    }

    private void Set(string path, Dictionary<long, WatchKinds> watchers, long session, WatchKinds after)
    {
        WatchKinds before = watchers.GetValueOrDefault(session);
        _recursive += IsRecursive(after) - IsRecursive(before);
        if (after != WatchKinds.None)
        {
            Count += before == WatchKinds.None ? 1 : 0;
            watchers[session] = after;
            if (!_bySession.TryGetValue(session, out HashSet<string>? paths))
            {
                _bySession[session] = paths = [];
            }
            paths.Add(path);
            return;
        }
        Count -= before == WatchKinds.None ? 0 : 1;
        watchers.Remove(session);
        if (watchers.Count == 0)
        {
            _byPath.Remove(path);
        }
        if (_bySession.TryGetValue(session, out HashSet<string>? left) && left.Remove(path) && left.Count == 0)
        {
            _bySession.Remove(session);
        }
    }

    private static int IsRecursive(WatchKinds kinds) => (kinds & WatchKinds.Recursive) == WatchKinds.None ? 0 : 1;

    private static string? Above(string path) => path == "/" ? null : path.LastIndexOf('/') is > 0 and int slash ? path[..slash] : "/";
}
