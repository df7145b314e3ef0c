namespace Skep.Coordination.Client.Watches;

/// <summary>The list in which the server keeps a watch.</summary>
internal enum WatchKind { Data, Exist, Child }

/// <summary>A watch that fires once. It is registered when its read is queued, but fires only after the read's response.</summary>
internal sealed class OneShot(string path, WatchKind kind)
{
    private readonly TaskCompletionSource<WatchedEvent> _fired = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The path with the chroot.</summary>
    public string Path => path;

    public WatchKind Kind { get; set; } = kind;

    public bool IsActive { get; set; }

    public Task<WatchedEvent> Task => _fired.Task;

    public bool FiresOn(WatchedEventType type) => IsActive && (Kind == WatchKind.Child
        ? type is WatchedEventType.ChildrenChanged or WatchedEventType.Deleted
        : type is WatchedEventType.Created or WatchedEventType.DataChanged or WatchedEventType.Deleted);

    public void Fire(WatchedEvent e) => _fired.TrySetResult(e);

    public void End(Exception? reason)
    {
        if (reason is null)
        {
            _fired.TrySetCanceled();
            return;
        }
        _fired.TrySetException(reason);
        // Observes the exception: the caller may not look at the watch any more.
        _ = _fired.Task.Exception;
    }
}
