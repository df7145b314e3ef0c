using Docker.Swarmkit.V1;
using Skep.Store;

namespace Skep.Manager.Orchestration;

/// <summary>
/// Counts the tasks in flight: those that wait for the managers, or for their node's first report. Tasks that fit nowhere, pull an image or
/// are on a silent node do not count, because they would block all others. Pure.
/// </summary>
/// <param name="from">The first state that counts.</param>
internal sealed class TaskWindow(int minCapacity, TaskState from)
{
    /// <summary>Each node beyond a small cluster adds room for several tasks, so that they can share its messages.</summary>
    private const int TasksPerNode = 7, SmallCluster = 500;

    /// <summary>How long a task counts, so that a node that sends heartbeats but no reports cannot block the others.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, (string NodeId, DateTimeOffset Since)> _inFlight = new(StringComparer.Ordinal);
    private readonly HashSet<string> _readyNodes = new(StringComparer.Ordinal);
    private DateTimeOffset _sweptAt;
    private int _unplaced;

    /// <summary>Whether enough is free for a batch. Filling each place as it becomes free would cost a round per task.</summary>
    public bool IsOpen => Free >= minCapacity / 4;

    /// <summary>When places may become free without a change of their tasks.</summary>
    public DateTimeOffset NextSweep => _sweptAt + SweepInterval;

    private int Capacity => minCapacity + (TasksPerNode * Math.Max(0, _readyNodes.Count - SmallCluster));

    // The added room is only for tasks that have a node, because a small service waits behind those that have none.
    private int Free => Math.Min(Capacity - _inFlight.Count, minCapacity - _unplaced);

    public void Load(IStoreLists view, DateTimeOffset now)
    {
        _inFlight.Clear();
        _unplaced = 0;
        _readyNodes.Clear();
        _readyNodes.UnionWith(view.List<Node>().Where(IsReady).Select(static n => n.Id));
        foreach (SwarmTask task in view.List<SwarmTask>())
        {
            Put(task, now);
        }
    }

    public void Note(StoreChange change, DateTimeOffset now)
    {
        switch (change.Object, change.Kind == StoreChangeKind.Remove)
        {
            case (SwarmTask task, false):
                Put(task, now);
                break;
            case (SwarmTask task, true):
                Remove(task.Id);
                break;
            case (Node node, false) when IsReady(node):
                _readyNodes.Add(node.Id);
                break;
            case (Node node, _):
                _readyNodes.Remove(node.Id);
                break;
        }
    }

    /// <summary>Notes a task's state. A loop also calls it for its own writes, whose commits may arrive after its next round.</summary>
    public void Put(SwarmTask task, DateTimeOffset now)
    {
        Remove(task.Id);
        TaskState state = task.Observed();
        if (task.IsWanted() && state >= from && state <= TaskState.Assigned && string.IsNullOrEmpty(task.Status?.Err))
        {
            _inFlight[task.Id] = (task.NodeId, now);
            _unplaced += task.NodeId.Length == 0 ? 1 : 0;
        }
    }

    public TaskBudget BudgetAt(DateTimeOffset now)
    {
        if ((now - _sweptAt).Duration() >= SweepInterval)
        {
            _sweptAt = now;
            foreach ((string id, (string nodeId, DateTimeOffset since)) in _inFlight)
            {
                if ((now - since).Duration() >= MaxAge || (nodeId.Length > 0 && !_readyNodes.Contains(nodeId)))
                {
                    Remove(id);
                }
            }
        }
        return new(IsOpen ? Free : Math.Min(Free, 0));
    }

    private static bool IsReady(Node node) => node.Status?.State == NodeStatus.Types.State.Ready;

    private void Remove(string taskId)
    {
        _inFlight.Remove(taskId, out (string NodeId, DateTimeOffset) removed);
        _unplaced -= removed.NodeId == "" ? 1 : 0;
    }
}
