using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling.Contention;
using Skep.Scheduling;

namespace Skep.Manager.Scheduling;

/// <summary>
/// Places the task groups of one scheduling round. The share with the lowest dominant usage goes next, and none exceeds its capacity.
/// Within a share, groups keep their order. Pure.
/// </summary>
internal sealed class FairPlacement(
    Fleet fleet, Placer placer, VolumePlacement volumes, Successors successors, ShareClaims claims, TaskBudget budget, DateTimeOffset now)
{
    // A turn gives a share this fraction of the cluster, or one task. Each turn visits all nodes, so turns cannot be single tasks.
    private const double SharePerTurn = 0.005;

    // So that the slots of a service, each with a volume of its own, do not all search a full cluster.
    private readonly HashSet<SpecKey> _fitNowhere = [];

    /// <summary>The tasks that got a node.</summary>
    public List<Placed> Placed { get; } = [];

    /// <summary>The unplaced tasks of each group, with the reason if their share held them back.</summary>
    public List<(TaskRequirements Requested, List<SwarmTask> Tasks, RoleShortage? Shortage)> Left { get; } = [];

    /// <summary>The tasks that have a suitable node, but wait because the budget was spent.</summary>
    public List<(TaskRequirements Requested, List<SwarmTask> Tasks)> Deferred { get; } = [];

    /// <summary>Places groups of tasks with identical requirements.</summary>
    public void Run(IEnumerable<List<SwarmTask>> groups)
    {
        RoleLedger roles = fleet.Roles;
        var order = new ShareOrder<Queue<Group>>(roles, roles.Total);
        int waitingRoles = 0;
        foreach (IGrouping<string, List<SwarmTask>> role in groups.GroupBy(g => roles.RoleOf(g[0].ServiceId), StringComparer.Ordinal))
        {
            order.Add(role.Key, new(role.Select(tasks => new Group(role.Key, tasks))), held: default, turns: 0);
            waitingRoles++;
        }
        while (order.First(static queue => queue.Count > 0) is { Client: var queue } place)
        {
            Group group = queue.Peek();
            int before = group.Done;
            if (!TakeTurn(group, isAlone: waitingRoles == 1))
            {
                queue.Dequeue();
            }
            if (queue.Count == 0)
            {
                claims.Claim(group.Role, LeftOf(group.Role), hasRivals: --waitingRoles > 0);
            }
            order.Give(place, group.Requested.Quantities.Times(group.Done - before));
        }
        claims.EndRound(now);
        Left.ForEach(left => left.Tasks.RemoveAll(claims.IsNominated));
        PlaceEssential();
        Left.RemoveAll(static left => left.Tasks.Count == 0);
    }

    // Tasks beyond their share's own limit claim nothing.
    private IEnumerable<(TaskRequirements, List<SwarmTask>)> LeftOf(string role) =>
        from left in Left
        where left.Shortage is not { IsKeptForOthers: false } && fleet.Roles.RoleOf(left.Requested.ServiceId) == role
        select (left.Requested, left.Tasks);

    // A claim never keeps a service without a task, a task away from its volume, or a start-first update waiting.
    private void PlaceEssential()
    {
        foreach ((TaskRequirements requested, List<SwarmTask> tasks, _) in Left)
        {
            if (tasks is [var task, ..] && claims.Occupants.IsReplica(task)
                && (requested.Volumes.Held.Count > 0 || fleet.NodesOf(task.ServiceId).Count == 0
                    || Succession.Of(task) is { StopsFirst: false })
                && claims.WhyHeld(fleet.Networks.Tie(requested)) is not null
                && fleet.Roles.Shortage(fleet.Roles.RoleOf(task.ServiceId), requested.Quantities) is null)
            {
                _fitNowhere.Clear();
                tasks.RemoveRange(0, Place(requested, [task]));
            }
        }
    }

    // False once the group needs no further turn.
    private bool TakeTurn(Group group, bool isAlone)
    {
        Quantities each = group.Requested.Quantities;
        int waiting = group.Tasks.Count - group.Done;
        int held = fleet.Roles.CapacityFor(group.Role).Holds(each);
        TaskRequirements requested = group.Requested.With(volumes.TiesOf(group.Tasks[0]));
        int admitted = budget.Allows(waiting);
        if (admitted == 0 && held > 0 && fleet.Networks.Tie(requested) is var tied && fleet.Nodes.Any(node => Feasibility.Fits(tied, node)))
        {
            Deferred.Add((tied, group.Tasks[group.Done..]));
            return false;
        }
        int wanted = Math.Max(1, isAlone ? admitted : (int)Math.Min(SharePerTurn / each.ShareOf(fleet.Roles.Total), admitted));
        int allowed = Math.Min(wanted, held);
        int placed = Place(requested, group.Tasks.GetRange(group.Done, allowed));
        group.Done += placed;
        budget.Spend(placed);
        if (placed < wanted)
        {
            Left.Add((requested, group.Tasks[group.Done..], placed == allowed ? fleet.Roles.Shortage(group.Role, each) : null));
        }
        return placed == wanted && placed < waiting;
    }

    // A task with volume constraints is alone in its group.
    private int Place(TaskRequirements requested, List<SwarmTask> tasks)
    {
        if (tasks is not [var task] || !volumes.Concerns(task))
        {
            return requested.MaxReplicas > 0 && tasks.Exists(t => successors.PredecessorOf(t) is not null)
                ? successors.PlaceEach(requested, tasks, now, Placed)
                : placer.Place(requested, tasks, now, Placed);
        }
        VolumeTies preferred = requested.Volumes.Held.Count == 0 ? volumes.PreferenceOf(task, fleet) : VolumeTies.None;
        if (requested is { NeedsOwnNode: true, Volumes.Held: [] })
        {
            // A node is free between two tasks of its member, which can run nowhere else.
            VolumeOnNode[] avoided = [.. requested.Volumes.Released, .. volumes.CopiesOfMembers(task)];
            requested = requested.With(requested.Volumes with { Released = avoided });
            preferred = preferred.IsEmpty ? preferred : preferred with { Released = avoided };
        }
        if ((preferred.IsEmpty || successors.PlaceEach(requested.With(preferred), tasks, now, Placed) == 0)
            && (_fitNowhere.Contains(SpecKey.Of(task)) || placer.Place(requested, tasks, now, Placed) == 0))
        {
            if (requested.Volumes.IsEmpty)
            {
                _fitNowhere.Add(SpecKey.Of(task));
            }
            return 0;
        }
        volumes.Claim(task, fleet[Placed[^1].Number].Node);
        return 1;
    }

    private sealed record Group(string Role, List<SwarmTask> Tasks)
    {
        public TaskRequirements Requested { get; } = TaskRequirements.Of(Tasks[0]);

        public int Done { get; set; }
    }
}
