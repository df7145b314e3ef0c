namespace Skep.Coordination.Watches;

/// <summary>
/// What a session's watch at a path waits for. A session can have several kinds at one path, each set and removed by itself, as since
/// ZooKeeper 3.9. Data and exists watches are one kind on the server.
/// </summary>
[Flags]
internal enum WatchKinds : byte
{
    None = 0,

    /// <summary>The node itself, once.</summary>
    Data = 1,

    /// <summary>The list of its children, once.</summary>
    Child = 2,

    /// <summary>Data and children of one node, until removed.</summary>
    Persistent = 4,

    /// <summary>Data of a node and all its descendants, until removed. There are no child events, since each child has its own.</summary>
    Recursive = 8,

    /// <summary>Every kind.</summary>
    Any = Data | Child | Persistent | Recursive,
}

/// <summary>An event for one session: type 1 created, 2 deleted, 3 data changed, 4 children changed.</summary>
internal readonly record struct WatchEvent(long SessionId, int Type, string Path);
