using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.V1;

namespace Skep.Manager.Drains;

/// <summary>
/// Chooses the moves that spread a service's tasks as the scheduler would: evenly over the values of each spread preference, and then over
/// the nodes. A task moves only where the counts differ by 2 or more, so every move is an improvement. Pure.
/// </summary>
internal static class RebalancePlanner
{
    /// <summary>The maximum number of moves in one plan, which is stored as one object.</summary>
    public const int MaxMoves = 1_000;

    /// <param name="running">Its running tasks.</param>
    /// <param name="nodes">All nodes, with what their tasks use.</param>
    public static List<PlannedMove> Plan(Service service, IReadOnlyList<SwarmTask> running, IEnumerable<NodeState> nodes)
    {
        var moves = new List<PlannedMove>();
        if (running.Count == 0)
        {
            return moves;
        }
        SwarmTask newest = running.MaxBy(TaskFacts.CreatedAt)!;
        List<NodeState> all = [.. nodes];
        var requested = TaskRequirements.Of(newest);
        if (all.Find(n => n.Node.Id == newest.NodeId) is { } home)
        {
            requested = requested.On(RequiredNetwork.KindOf(home.Node));
        }
        ILookup<string, SwarmTask> byNode = running.ToLookup(static t => t.NodeId, StringComparer.Ordinal);
        Group root = GroupOf(
            [.. all.Where(static n => !TaskFacts.IsLost(n.Node)).OrderBy(static n => n.Node.Id, StringComparer.Ordinal)], 0);
        while (moves.Count < MaxMoves && root.Move() is ({ } task, { } target))
        {
            moves.Add(new() { TaskId = task.Id, Name = ObjectNames.ServiceAndSlot(task), FromNodeId = task.NodeId, ToNodeId = target });
        }
        return moves;

        Group GroupOf(List<NodeState> members, int level) => new(level < requested.SpreadKeys.Count
            ? [.. members.GroupBy(n => ConstraintMatching.ValueOf(requested.SpreadKeys[level], n.Node) ?? "")
                .Select(g => GroupOf([.. g], level + 1))]
            : [.. members.Select(n => new Group(n.Node.Id, [.. byNode[n.Node.Id]], service, NodeCapacity.On(n, requested)))]);
    }

    // The first of several replicas on one volume name has the data that the service keeps when it is scaled down.
    private static bool IsMovable(Service service, SwarmTask task) =>
        !LocalVolumes.IsPinned(service, task) && (task.Slot != 1 || LocalVolumes.SharedByReplicas(service, task).Count == 0);

    // A node, or the nodes that have the same value for a spread preference.
    private sealed class Group
    {
        private readonly List<Group> _children = [];
        private readonly Stack<SwarmTask> _movable = [];
        private readonly string _nodeId = "";
        private int _tasks;
        private int _movableTasks;
        private long _capacity;

        public Group(List<Group> children)
        {
            _children = children;
            _tasks = children.Sum(static c => c._tasks);
            _movableTasks = children.Sum(static c => c._movableTasks);
            _capacity = children.Sum(static c => c._capacity);
        }

        public Group(string nodeId, List<SwarmTask> tasks, Service service, int capacity)
        {
            _nodeId = nodeId;
            _movable = new(tasks.Where(t => IsMovable(service, t)).OrderBy(static t => t.Slot));
            (_tasks, _movableTasks, _capacity) = (tasks.Count, _movable.Count, capacity);
        }

        private Group? Fullest => _children.Where(static c => c._movableTasks > 0).MaxBy(static c => c._tasks);

        private Group? Emptiest => _children.Where(static c => c._capacity > 0).MinBy(static c => c._tasks);

        // Makes one move within the group, at the highest level that is uneven.
        public (SwarmTask Task, string Target)? Move()
        {
            if (Fullest is { } from && Emptiest is { } to && from._tasks - to._tasks >= 2)
            {
                return Moved((from.Take(), to.Add()));
            }
            return _children.Select(static c => c.Move()).FirstOrDefault(static m => m is not null) is { } move ? Moved(move) : null;
        }

        // A task moves only once. The capacity that it frees is not used, since it may still run when the next move begins.
        private (SwarmTask, string) Moved((SwarmTask, string) move)
        {
            _movableTasks--;
            _capacity--;
            return move;
        }

        private SwarmTask Take()
        {
            _tasks--;
            _movableTasks--;
            return Fullest?.Take() ?? _movable.Pop();
        }

        private string Add()
        {
            _tasks++;
            _capacity--;
            return Emptiest?.Add() ?? _nodeId;
        }
    }
}
