using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Store;

namespace Skep.Manager.Dispatch.Feeds;

/// <summary>
/// Delays new tasks during a burst, so that a node gets several in one message and reports them in one call. Those messages and calls are
/// most of a task's cost. Stops and small services are never delayed. Pure.
/// </summary>
internal sealed class AssignmentPacer
{
    /// <summary>A burst lasts while a manager's agents get more tasks than this, on a moving average.</summary>
    public const int BurstTasksPerSecond = 400;

    private const double AverageSeconds = 1.25;

    // When no task was delayed for this part of the delay, the burst is over, and nothing more would join the waiting tasks.
    private const double QuietShare = 1.0 / 6;

    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(9);

    // The more nodes share the tasks, the longer it takes until each has several.
    private static readonly TimeSpan DelayPerNode = TimeSpan.FromMilliseconds(6);

    private readonly Queue<(NodeFeed Feed, TimeSpan Due)> _queue = new();
    private readonly HashSet<NodeFeed> _delayed = [];
    private Dictionary<string, int> _newTasksOfService = [];
    private double _tasksPerSecond;
    private TimeSpan _now, _burstEnd, _lastDue;

    /// <summary>Null if no feed is delayed.</summary>
    public TimeSpan? NextDue => _queue.Count == 0 ? null : Min(_queue.Peek().Due, _burstEnd);

    public void Begin(StoreCommit commit, TimeSpan now)
    {
        // A burst that is over must not delay the moderate load that follows it.
        bool hasBurstEnded = _now < _burstEnd && _burstEnd <= now;
        _tasksPerSecond *= hasBurstEnded ? 0 : Math.Exp(-(now - _now).Duration().TotalSeconds / AverageSeconds);
        _now = now;
        _newTasksOfService = commit.Changes.Select(NewTaskOf).OfType<SwarmTask>().CountBy(static task => task.ServiceId).ToDictionary();
    }

    /// <param name="change">Of the commit that was begun.</param>
    /// <param name="nodes">How many nodes this manager serves.</param>
    /// <returns>False if the feed must be woken now.</returns>
    public bool TryDelay(StoreChange change, NodeFeed feed, int nodes)
    {
        if (NewTaskOf(change) is not { } task)
        {
            return false;
        }
        _tasksPerSecond += 1 / AverageSeconds;
        if (_tasksPerSecond <= BurstTasksPerSecond || _newTasksOfService[task.ServiceId] <= TaskBudget.SmallRequest)
        {
            return false;
        }
        TimeSpan delay = Min(DelayPerNode * nodes, MaxDelay);
        _burstEnd = _now + (delay * QuietShare);
        bool isFirst = _delayed.Add(feed);
        if (isFirst)
        {
            // The messages are spaced evenly. In waves, their reports would keep those of a small service waiting.
            _lastDue = Min((_queue.Count == 0 ? _now : _lastDue) + DelayPerNode, _now + delay);
            _queue.Enqueue((feed, _lastDue));
        }
        return true;
    }

    public List<NodeFeed> TakeDue(TimeSpan now)
    {
        List<NodeFeed> due = [];
        while (NextDue <= now)
        {
            due.Add(_queue.Dequeue().Feed);
        }
        _delayed.ExceptWith(due);
        return due;
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    // A global service has only one task for each node, which is known before its assignment.
    private static SwarmTask? NewTaskOf(StoreChange change) =>
        change is { Object: SwarmTask { Status.State: TaskState.Assigned } task, Old: SwarmTask { NodeId: "" } } ? task : null;
}
