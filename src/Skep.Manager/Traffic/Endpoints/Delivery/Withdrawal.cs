using Skep.Manager.Endpoints.Table;

namespace Skep.Manager.Endpoints.Delivery;

/// <summary>Counts the watchers that have not applied the withdrawal of one or more tasks, and wakes its callers once.</summary>
/// <param name="topics">The topics that may send traffic to the tasks; empty if any topic may.</param>
/// <param name="startsAt">The time until which further tasks can join.</param>
internal sealed class Withdrawal(HashSet<Topic> topics, TimeSpan startsAt)
{
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // It starts at 1, so that it cannot complete before Start.
    private int _awaited = 1;

    public HashSet<Topic> Topics => topics;

    public TimeSpan StartsAt => startsAt;

    /// <summary>The nodes that have not applied it, including those that it does not wait for.</summary>
    public int PendingNodes { get; private set; }

    /// <summary>Completes when there is no watcher left to wait for.</summary>
    public Task Settled => _settled.Task;

    /// <summary>Counts a watcher that has not applied it.</summary>
    /// <param name="isAwaited">Whether <see cref="Release"/> will be called for this watcher.</param>
    public void Add(bool isAwaited)
    {
        PendingNodes++;
        _awaited += isAwaited ? 1 : 0;
    }

    /// <summary>Call it after the last <see cref="Add"/>.</summary>
    public void Start() => Release(isApplied: false);

    /// <summary>Stops waiting for one watcher.</summary>
    public void Release(bool isApplied)
    {
        PendingNodes -= isApplied ? 1 : 0;
        if (--_awaited == 0)
        {
            _settled.SetResult();
        }
    }
}
