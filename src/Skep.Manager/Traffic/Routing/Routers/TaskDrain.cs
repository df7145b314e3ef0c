namespace Skep.Manager.Routing.Routers;

/// <summary>Counts the routers that may still have requests in flight to one task.</summary>
internal sealed class TaskDrain(string taskId)
{
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // It starts at 1, so that it cannot complete before Start.
    private int _awaited = 1;

    public string TaskId => taskId;

    /// <summary>The number of calls that wait for it.</summary>
    public int Callers { get; set; }

    /// <summary>The routers that have not confirmed it, including those that it does not wait for.</summary>
    public int PendingRouters { get; private set; }

    /// <summary>Completes when there is no router left to wait for.</summary>
    public Task Settled => _settled.Task;

    /// <summary>Counts a router, for which <see cref="Release"/> must be called.</summary>
    public void Add() => (PendingRouters, _awaited) = (PendingRouters + 1, _awaited + 1);

    /// <summary>Call it after the last <see cref="Add"/>.</summary>
    public void Start() => Release(isDrained: false);

    /// <summary>Stops waiting for one router.</summary>
    public void Release(bool isDrained)
    {
        PendingRouters -= isDrained ? 1 : 0;
        if (--_awaited == 0)
        {
            _settled.SetResult();
        }
    }
}
