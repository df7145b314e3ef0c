namespace Skep.Manager.Dispatch.Feeds;

/// <summary>The kind of changes that a stream needs.</summary>
internal enum FeedInterest
{
    /// <summary>Changes of the tasks on the node.</summary>
    Tasks,

    /// <summary>Changes of the node itself, and of the information for all nodes.</summary>
    Session,
}

/// <summary>
/// Tells a stream that something has changed, and which tasks. It does not carry the objects: the stream reads them from the store. So a
/// slow stream skips intermediate states, and its memory is limited by the node's number of tasks.
/// </summary>
internal sealed class NodeFeed(FeedRouter owner, string nodeId, int batch) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Signal _full = new();
    private HashSet<string> _taskIds = new(StringComparer.Ordinal);
    private bool _everything;

    public string NodeId => nodeId;

    public Signal Changed { get; } = new();

    /// <summary>Records a changed task. Call <see cref="Wake"/> after the whole commit is recorded.</summary>
    public void Note(string taskId)
    {
        lock (_gate)
        {
            _taskIds.Add(taskId);
        }
    }

    /// <summary>Records that anything may have changed.</summary>
    public void NoteEverything()
    {
        lock (_gate)
        {
            _everything = true;
        }
        Wake();
    }

    /// <summary>Wakes the stream.</summary>
    public void Wake()
    {
        lock (_gate)
        {
            if (_taskIds.Count >= batch || _everything)
            {
                _full.Set();
            }
        }
        Changed.Set();
    }

    /// <summary>Waits for a change.</summary>
    public async Task WaitAsync(CancellationToken ct) => await Changed.WaitAsync(ct);

    /// <summary>Waits until a batch is full or the time has passed.</summary>
    public async Task WaitFullAsync(TimeSpan longest, TimeProvider time, CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await Task.WhenAny(Task.Delay(longest, time, either.Token), _full.WaitAsync(either.Token).AsTask());
        await either.CancelAsync();
        ct.ThrowIfCancellationRequested();
    }

    /// <summary>Returns the changed tasks.</summary>
    /// <param name="all">Whether the stream must list all tasks of the node again.</param>
    public IReadOnlyCollection<string> Take(out bool all)
    {
        lock (_gate)
        {
            _full.Reset();
            (HashSet<string> taken, _taskIds) = (_taskIds, new(StringComparer.Ordinal));
            (all, _everything) = (_everything, false);
            return taken;
        }
    }

    public void Dispose() => owner.Close(this);
}
