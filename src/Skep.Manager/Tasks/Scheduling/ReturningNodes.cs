using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Store;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Scheduling;

/// <summary>
/// Delays a node's return to the scheduler while tasks are pending and others that left for the same reason are still down. Otherwise the
/// first node to return from a partition would get all pending tasks. Nodes that never left get tasks meanwhile. Pure.
/// </summary>
internal sealed class ReturningNodes
{
    /// <summary>The longest delay: a default heartbeat period.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    private readonly Dictionary<Absence, int> _absent = [];
    private readonly Dictionary<string, StoreChange> _delayed = new(StringComparer.Ordinal);
    private TimeSpan _until;

    /// <summary>Starts with the nodes in the store.</summary>
    public ReturningNodes(IEnumerable<Node> nodes)
    {
        foreach (Node node in nodes)
        {
            Count(node, 1);
        }
    }

    /// <summary>When <see cref="TakeDue"/> has changes to return; null if none is delayed.</summary>
    public TimeSpan? DueAt => _delayed.Count > 0 ? _until : null;

    /// <summary>Processes a change.</summary>
    /// <returns>Whether it is delayed; then <see cref="TakeDue"/> returns it later.</returns>
    public bool Delay(StoreChange change, bool areTasksPending, TimeSpan now)
    {
        // The operation on a volume fails if its successor finds no node, and only one node will do.
        if (change is { Kind: StoreChangeKind.Create, Object: SwarmTask task } && VolumeHolds.IsSuccessor(task))
        {
            _until = now;
        }
        if (change.Object is not Node node)
        {
            return false;
        }
        bool isRemoved = change.Kind == StoreChangeKind.Remove;
        Count(change.Old as Node, -1);
        Count(node, isRemoved ? -1 : 1);
        if (isRemoved || node.Status?.State != State.Ready)
        {
            _delayed.Remove(node.Id);
            return false;
        }
        if (!_delayed.ContainsKey(node.Id))
        {
            if (AbsenceOf(change.Old as Node) is not { } absence)
            {
                return false;
            }
            if (!areTasksPending)
            {
                // The nodes that were delayed for this one have nothing left to wait for.
                _until = now;
                return false;
            }

            // Some may never return, such as the manager whose death caused an election. Two thirds are enough.
            if (2 * _absent.GetValueOrDefault(absence) <= _delayed.Count + 1)
            {
                _until = now;
            }
            else if (_delayed.Count == 0)
            {
                _until = now + MaxDelay;
            }
        }
        _delayed[node.Id] = change;
        return true;
    }

    /// <summary>Removes and returns the delayed changes if their time has come.</summary>
    public IReadOnlyList<StoreChange> TakeDue(TimeSpan now)
    {
        if (_delayed.Count == 0 || now < _until)
        {
            return [];
        }
        List<StoreChange> due = [.. _delayed.Values];
        _delayed.Clear();
        return due;
    }

    // A node without a description has never registered, so it is not returning.
    private static Absence? AbsenceOf(Node? node) =>
        node is { Description: not null, Status: { State: not State.Ready } status } ? new(status.State, status.Message) : null;

    private void Count(Node? node, int by)
    {
        if (AbsenceOf(node) is { } absence)
        {
            _absent[absence] = _absent.GetValueOrDefault(absence) + by;
        }
    }

    private readonly record struct Absence(State State, string Message);
}
