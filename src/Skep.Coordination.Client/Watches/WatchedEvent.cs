namespace Skep.Coordination.Client;

/// <summary>What happened at a watched path; the values are the protocol's.</summary>
public enum WatchedEventType
{
    /// <summary>
    /// The connection was lost and is back, and the watch is active again. Persistent watches do not report what changed in between: read
    /// the watched znodes again.
    /// </summary>
    Reconnected = -1,

    /// <summary>The znode was created.</summary>
    Created = 1,

    /// <summary>The znode was deleted.</summary>
    Deleted = 2,

    /// <summary>The znode's data was replaced.</summary>
    DataChanged = 3,

    /// <summary>A child of the znode was created or deleted. Recursive watches report the child itself instead.</summary>
    ChildrenChanged = 4,
}

/// <summary>What a persistent watch reports.</summary>
public enum WatchMode
{
    /// <summary>Creation, deletion and changes of the znode, and changes of its list of children.</summary>
    Persistent = 0,

    /// <summary>Creation, deletion and changes of the znode and all its descendants.</summary>
    PersistentRecursive = 1,
}

/// <summary>
/// An event at a watched path. <see cref="Zxid"/> identifies the change if the server reports it (ZooKeeper 3.9 and newer); otherwise it is
/// -1.
/// </summary>
public readonly record struct WatchedEvent(WatchedEventType Type, string Path, long Zxid = -1);

/// <summary>The result of a read with a watch that fires once. Disposing it removes the watch if it has not fired.</summary>
/// <typeparam name="T">The type of the result.</typeparam>
public sealed class Watched<T> : IDisposable
{
    private readonly Action? _forget;

    /// <param name="value">The result.</param>
    /// <param name="changed">Completes with the first change.</param>
    /// <param name="forget">Removes the watch.</param>
    public Watched(T value, Task<WatchedEvent> changed, Action? forget = null)
    {
        Value = value;
        Changed = changed;
        _forget = forget;
    }

    /// <summary>The result of the read.</summary>
    public T Value { get; }

    /// <summary>
    /// Completes with the first change after the read, even after reconnects. Fails with <see cref="SessionExpiredException"/> if the
    /// session expires. Is canceled if the client is closed or this object is disposed.
    /// </summary>
    public Task<WatchedEvent> Changed { get; }

    /// <inheritdoc/>
    public void Dispose() => _forget?.Invoke();
}
