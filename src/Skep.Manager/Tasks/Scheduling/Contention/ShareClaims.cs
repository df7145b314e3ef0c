using Skep.Scheduling;
using Skep.Scheduling.Shares;
using Skep.Specs;

namespace Skep.Manager.Scheduling.Contention;

/// <summary>
/// Claims capacity for the waiting tasks of the share whose turn it is, and preempts tasks if that share may. A claim is a placeholder
/// task in the fleet, which lasts for one round. A task that has preempted others is nominated for their node until they have stopped.
/// Pure.
/// </summary>
internal sealed class ShareClaims(Fleet fleet, Successors successors)
{
    /// <summary>The start of the status of a task that fits only on claimed capacity.</summary>
    public const string HeldStatus = "the free capacity is held for ";

    public const string NominatedStatus = "waiting for preempted tasks to stop";

    /// <summary>After this time, holds pause for as long.</summary>
    public static readonly TimeSpan MaxHold = TimeSpan.FromMinutes(5);

    private const int MaxPerShareAndRound = 10;
    private const int MaxNominated = 200;

    private readonly Dictionary<string, (TaskRequirements Requested, SwarmTask Placeholder)> _nominated = new(StringComparer.Ordinal);
    private readonly List<SwarmTask> _placeholders = [];
    private VictimSearch? _search;
    private DateTimeOffset? _holdingSince;
    private bool _mayHold;
    private int _rounds;

    public Occupants Occupants { get; } = new();

    /// <summary>The preemptions of this round.</summary>
    public List<Decision> Preemptions { get; } = [];

    /// <summary>Whether the last round's claims may change without an event for the scheduler.</summary>
    public bool AreOpen { get; private set; }

    public static string NameOf(string role) => role == RolePaths.None ? "the services without a share" : $"share {role}";

    public bool IsNominated(SwarmTask task) => _nominated.ContainsKey(task.Id);

    /// <summary>Places the nominated tasks that fit now, and renews the claims of the others.</summary>
    public List<Placed> BeginRound(IReadOnlyDictionary<string, SwarmTask> waiting, DateTimeOffset now)
    {
        _holdingSince = now - _holdingSince < 2 * MaxHold ? _holdingSince : null;
        (_mayHold, AreOpen) = (now - (_holdingSince ?? now) < MaxHold, false);
        _placeholders.Clear();
        Preemptions.Clear();
        List<Placed> placed = [];
        foreach ((string id, (_, SwarmTask placeholder)) in _nominated)
        {
            int number = fleet.NumberOf(placeholder.NodeId);
            if (!waiting.TryGetValue(id, out SwarmTask? task) || !NodeState.IsActive(task) || number < 0 || TryPlace(id, [fleet[number]])
                || !Feasibility.IsReady(fleet[number].Node) || !Occupants.On(fleet[number]).Any(Occupants.IsStopping))
            {
                _nominated.Remove(id);
            }
        }
        _placeholders.AddRange(_nominated.Values.Select(static n => n.Placeholder));
        _placeholders.ForEach(fleet.Put);

        // Victims can take long to stop, and another node may have capacity sooner.
        foreach ((string id, (_, SwarmTask placeholder)) in _nominated)
        {
            if (fleet.Without(placeholder.Id, _ => TryPlace(id, fleet.Nodes)))
            {
                fleet.Remove(placeholder.Id);
                _placeholders.Remove(placeholder);
                _nominated.Remove(id);
            }
        }
        return placed;

        bool TryPlace(string id, IEnumerable<NodeState> nodes)
        {
            TaskRequirements requested = fleet.Networks.Tie(_nominated[id].Requested);
            if (fleet.Roles.Shortage(fleet.Roles.RoleOf(requested.ServiceId), requested.Quantities) is not null
                || nodes.FirstOrDefault(node => Feasibility.Fits(requested, node)) is not { } free)
            {
                return false;
            }
            int number = fleet.NumberOf(free.Node.Id);
            placed.Add(new(waiting[id], number, fleet.Place(id, requested, number)));
            return true;
        }
    }

    /// <summary>Claims capacity for the tasks that a share could not place in its turns.</summary>
    /// <param name="hasRivals">Whether other shares have turns left in this round.</param>
    public void Claim(string role, IEnumerable<(TaskRequirements Requested, List<SwarmTask> Tasks)> groups, bool hasRivals)
    {
        bool preempts = fleet.Roles.Preempts(role);
        HashSet<string> failed = [];
        int limit = _placeholders.Count + MaxPerShareAndRound;
        foreach ((TaskRequirements requested, List<SwarmTask> tasks) in preempts || hasRivals ? groups : [])
        {
            if (requested.Quantities == default || failed.Contains(requested.ServiceId)
                || !fleet.NodeOnly(fleet.Networks.Tie(requested)).Contains(true)
                || !fleet.Roles.Holders.Any(r => fleet.Roles.HasPriority(role, requested.Quantities, r)))
            {
                continue;
            }
            AreOpen |= preempts;
            foreach (SwarmTask task in tasks.Where(t => successors.PredecessorOf(t) is null))
            {
                if (_placeholders.Count >= limit || !((preempts && TryPreempt(task, requested)) || (hasRivals && TryHold(task, requested))))
                {
                    failed.Add(requested.ServiceId);
                    break;
                }
            }
        }
    }

    /// <summary>Takes the placeholders out of the fleet.</summary>
    public void EndRound(DateTimeOffset now)
    {
        _placeholders.ForEach(placeholder => fleet.Remove(placeholder.Id));
        (_search, _holdingSince) = (null, !_mayHold || _placeholders.Count > 0 ? _holdingSince ?? now : null);
    }

    /// <summary>After a round: the status of a task that a claim has kept off a node; null for other tasks.</summary>
    public string? WhyHeld(TaskRequirements requested) =>
        _placeholders.Find(p => Feasibility.Fits(requested, fleet[fleet.NumberOf(p.NodeId)])) is { } claim
            ? HeldStatus + NameOf(fleet.Roles.RoleOf(claim.ServiceId))
            : null;

    private bool TryHold(SwarmTask task, TaskRequirements requested)
    {
        if (!_mayHold || Find(requested, preempts: false) is not { } vacancy)
        {
            return false;
        }
        _search!.Holds.Add(AddPlaceholder(task, vacancy));
        return true;
    }

    private bool TryPreempt(SwarmTask task, TaskRequirements requested)
    {
        if (_nominated.Count >= MaxNominated || Find(requested, preempts: true) is not { } vacancy)
        {
            return false;
        }
        vacancy.Victims.ForEach(_search!.Preempt);
        Preemptions.AddRange(vacancy.Victims.Select(victim => Decision.Preempt(victim, task)));
        _nominated[task.Id] = (requested, AddPlaceholder(task, vacancy));
        return true;
    }

    private Vacancy? Find(TaskRequirements requested, bool preempts) =>
        (_search ??= new(fleet, Occupants, successors.ByPredecessor(), _rounds++ & int.MaxValue))
            .Find(fleet.Networks.Tie(requested), preempts);

    private SwarmTask AddPlaceholder(SwarmTask task, Vacancy vacancy)
    {
        var placeholder = new SwarmTask(task) { Id = $"claim.{task.Id}", NodeId = vacancy.Node.Node.Id };
        placeholder.AssignedGenericResources.Add(vacancy.Given);
        fleet.Put(placeholder);
        _placeholders.Add(placeholder);
        AreOpen = true;
        return placeholder;
    }
}
