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

    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(3);

    // The more nodes share the tasks, the longer it takes until each has several.
    private static readonly TimeSpan DelayPerNode = TimeSpan.FromMilliseconds(2);

    private readonly Queue<(NodeFeed Feed, TimeSpan Due)> _queue = new();
    private readonly HashSet<NodeFeed> _delayed = [];
    private Dictionary<string, int> _newTasksOfService = [];
    private double _tasksPerSecond;
    private TimeSpan _now;

    /// <summary>Null if no feed is delayed.</summary>
    public TimeSpan? NextDue => _queue.Count == 0 ? null : _queue.Peek().Due;

    public void Begin(StoreCommit commit, TimeSpan now)
    {
        _tasksPerSecond *= Math.Exp(-(now - _now).Duration().TotalSeconds / AverageSeconds);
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
        bool isFirst = _delayed.Add(feed);
        if (isFirst)
        {
            _queue.Enqueue((feed, _now + (DelayPerNode * nodes < MaxDelay ? DelayPerNode * nodes : MaxDelay)));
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

    // A global service has only one task for each node, which is known before its assignment.
    private static SwarmTask? NewTaskOf(StoreChange change) =>
        change is { Object: SwarmTask { Status.State: TaskState.Assigned } task, Old: SwarmTask { NodeId: "" } } ? task : null;
}
