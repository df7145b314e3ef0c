using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Scheduling.Shares;

namespace Skep.Manager.Scheduling.Contention;

/// <summary>A node on which a waiting task fits once the victims, and the tasks that are stopping there, have ended.</summary>
internal sealed record Vacancy(NodeState Node, List<SwarmTask> Victims, IReadOnlyList<GenericResource> Given);

/// <summary>Finds the tasks of other shares that keep a task off a node. It lasts for one round of the scheduler. Pure.</summary>
internal sealed class VictimSearch
{
    // The search runs under the scheduler's lock, so after one pass over the tasks it tries only some nodes.
    private const int MaxNodesPerTask = 100;
    private const int MaxSearches = 200;

    private readonly Fleet _fleet;
    private readonly Occupants _occupants;
    private readonly ILookup<string, string> _successors;
    private readonly int _round;
    private readonly List<SwarmTask> _leaving = [];
    private readonly Dictionary<string, int> _running = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Role, bool IsPreemptible), HashSet<int>> _nodes = [];
    private RoleLedger _roles = null!;
    private int _searches;

    /// <param name="successors">The IDs of tasks, by that of the task whose capacity they get.</param>
    /// <param name="round">Each round looks for victims on the next nodes.</param>
    public VictimSearch(Fleet fleet, Occupants occupants, ILookup<string, string> successors, int round)
    {
        (_fleet, _occupants, _successors, _round) = (fleet, occupants, successors, round);
        List<(SwarmTask Task, int Node)> staying = [];
        foreach (SwarmTask task in occupants.All)
        {
            if (fleet.NumberOf(task.NodeId) is not (>= 0 and int number) || LostTasks.IsDown(fleet[number].Node))
            {
                continue;
            }
            if (!Stays(task))
            {
                // A slot that is being updated counts once: as its successor, if that has a node.
                if (occupants.IsStopping(task) || successors[task.Id].Any(fleet.Has))
                {
                    _leaving.Add(task);
                }
                continue;
            }
            staying.Add((task, number));
            CountRunning(task, task.Observed() == TaskState.Running ? 1 : 0);
        }
        foreach ((SwarmTask task, int number) in staying)
        {
            (string, bool) key = (RoleOf(task), IsPreemptible(task));
            (_nodes.GetValueOrDefault(key) ?? (_nodes[key] = [])).Add(number);
        }
    }

    /// <summary>The placeholders of this round's holds. Nothing is preempted on their nodes.</summary>
    public List<SwarmTask> Holds { get; } = [];

    /// <summary>With preemption, the vacancy with the fewest victims; otherwise the one on the node that lacks least.</summary>
    public Vacancy? Find(TaskRequirements task, bool preempts)
    {
        if (++_searches > MaxSearches)
        {
            return null;
        }
        _roles = _fleet.Roles.Copy();
        _leaving.ForEach(leaving => _roles.Add(RoleOf(leaving), -Occupants.SizeOf(leaving)));
        string role = _roles.RoleOf(task.ServiceId);

        // A hold is not usage. If it counted, its share would lose tasks for capacity that it does not have.
        foreach (SwarmTask hold in Holds.Where(hold => preempts || RoleOf(hold) != role))
        {
            _roles.Add(RoleOf(hold), -Occupants.SizeOf(hold));
        }
        HashSet<string> heldNodes = [.. (preempts ? Holds : []).Select(static hold => hold.NodeId)];
        HashSet<int> emptying = [.. (preempts ? _leaving : []).Select(t => _fleet.NumberOf(t.NodeId))];
        double TurnOf(NodeState node) => _fleet.NumberOf(node.Node.Id) is var number && emptying.Contains(number)
            && emptying.Count < MaxNodesPerTask / 2 ? -1 : (number + ((long)_round * MaxNodesPerTask / 2)) % _fleet.Numbers;

        IEnumerable<Vacancy> vacancies = _nodes
            .Where(held => (!preempts || held.Key.IsPreemptible) && _roles.HasPriority(role, task.Quantities, held.Key.Role))
            .SelectMany(static held => held.Value).Concat(emptying).Distinct()
            .Where(number => _fleet.NodeOnly(task)[number]).Order().Select(number => _fleet[number])
            .Where(node => LacksOnlyCapacity(task, node) && !heldNodes.Contains(node.Node.Id))
            .OrderBy(node => preempts ? TurnOf(node) : Lack(task, node).ShareOf(task.Quantities)).Take(MaxNodesPerTask)
            .Select(node => Try(task, role, node, preempts)).OfType<Vacancy>();
        return preempts ? vacancies.MinBy(static v => v.Victims.Count) : vacancies.FirstOrDefault();
    }

    /// <summary>Records that a victim is stopped.</summary>
    public void Preempt(SwarmTask victim)
    {
        _occupants.Preempted.Add(victim.Id);
        _leaving.Add(victim);
        CountRunning(victim, -1);
    }

    private static bool LacksOnlyCapacity(TaskRequirements task, NodeState node) =>
        Feasibility.Fits(task, node, FeasibilityFilters.Volume | FeasibilityFilters.HostPorts | FeasibilityFilters.MaxReplicas)
        && task.Generic.All(wanted => wanted.Value <= node.FreeGeneric(wanted.Key))
        && node.Node.Description?.Resources is { } has && new Quantities(has.NanoCpus, has.MemoryBytes).Contains(task.Quantities);

    private static Quantities Lack(TaskRequirements task, NodeState node) => new Quantities(
        task.NanoCpus > 0 ? task.NanoCpus - node.FreeNanoCpus : 0, task.MemoryBytes > 0 ? task.MemoryBytes - node.FreeMemoryBytes : 0)
        .NotBelowZero();

    private static Quantities FreeOn(NodeState node) => new Quantities(node.FreeNanoCpus, node.FreeMemoryBytes).NotBelowZero();

    private Vacancy? Try(TaskRequirements task, string role, NodeState node, bool preempts)
    {
        NodeState trial = node.Copy();
        _occupants.On(node).Where(_occupants.IsStopping).ToList().ForEach(stopping => trial.Remove(stopping.Id));
        List<SwarmTask> candidates =
            [.. _occupants.On(node).Where(t => Stays(t) && _roles.HasPriority(role, task.Quantities, RoleOf(t)))];
        List<SwarmTask> victims = [];
        while (Missing() is var lack && lack != default && Best(lack) is { } victim)
        {
            Stop(victim);
        }
        bool fits = Fits();

        // A later victim may make an earlier one unnecessary.
        foreach (SwarmTask victim in fits ? victims.ToList() : [])
        {
            Spare(victim);
            if (!Fits())
            {
                Stop(victim);
            }
        }
        Vacancy? vacancy = fits ? new(node, [.. victims], trial.ChooseGeneric(task)) : null;
        victims.ToList().ForEach(Spare);
        return vacancy;

        bool Fits() => Missing() == default && Feasibility.Fits(task, trial);

        // What the node lacks, or else what the guarantees of other shares withhold.
        Quantities Missing() => Lack(task, trial) is var lack && lack != default
            ? lack
            : (task.Quantities - _roles.CapacityFor(role, freed: FreeOn(trial) - FreeOn(node))).NotBelowZero();

        // The one that frees most of what is missing, then the smallest, then the last of its service.
        SwarmTask? Best(Quantities lack) => (
            from candidate in candidates.ExceptBy(victims.Select(static v => v.Id), static t => t.Id)
            let size = Occupants.SizeOf(candidate)
            let gain = size.Min(lack)
            where gain != default
            orderby gain.ShareOf(new(lack.NanoCpus, 0)) + gain.ShareOf(new(0, lack.MemoryBytes)) descending,
                size.ShareOf(_roles.Total), candidate.Slot descending, candidate.Id
            where preempts
                ? IsPreemptible(candidate) && _roles.MayPreempt(role, task.Quantities, RoleOf(candidate), size)
                : !IsLastReplica(candidate) && _roles.MayClaim(role, task.Quantities, RoleOf(candidate))
            select candidate).FirstOrDefault();

        void Stop(SwarmTask victim)
        {
            victims.Add(victim);
            trial.Remove(victim.Id);
            _roles.Add(RoleOf(victim), -Occupants.SizeOf(victim));
            CountRunning(victim, -1);
        }

        void Spare(SwarmTask victim)
        {
            victims.Remove(victim);
            trial.Put(victim);
            _roles.Add(RoleOf(victim), Occupants.SizeOf(victim));
            CountRunning(victim, +1);
        }
    }

    private string RoleOf(SwarmTask task) => _fleet.Roles.RoleOf(task.ServiceId);

    private bool Stays(SwarmTask task) => !_occupants.IsStopping(task) && !_successors.Contains(task.Id);

    private bool IsPreemptible(SwarmTask task) =>
        task.Observed() == TaskState.Running && !IsLastReplica(task) && _occupants.IsReplaceable(task);

    private bool IsLastReplica(SwarmTask task) => _running.GetValueOrDefault(task.ServiceId) <= 1 && _occupants.IsReplica(task);

    private void CountRunning(SwarmTask task, int change) => _running[task.ServiceId] = _running.GetValueOrDefault(task.ServiceId) + change;
}
