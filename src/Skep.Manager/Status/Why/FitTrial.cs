using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Manager.Orchestration;
using Skep.Manager.Scheduling;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>
/// Simulates what the orchestrator and the scheduler would do with a spec, on a copy of the cluster, to count the tasks that would fit.
/// </summary>
/// <param name="service">The service with the spec to try. Its id is that of the stored service if there is one.</param>
/// <param name="present">The service's tasks and their nodes.</param>
/// <param name="task">The requirements of each new task.</param>
internal sealed class FitTrial(Service service, ServiceSnapshot present, TaskRequirements task, DateTimeOffset now)
{
    private readonly DirtyCheck _check = new(service);
    private readonly Dictionary<(ulong Version, bool IsPulled), bool> _dirtyVersions = [];
    private readonly UpdateSettings _update = UpdateSettings.Of(service.Spec, rollback: false);
    private readonly ILookup<string, SwarmTask> _byNode =
        present.Tasks.Where(NodeState.Holds).ToLookup(static t => t.NodeId, StringComparer.Ordinal);
    private PlannedUsage _planned = new();

    /// <summary>Whether the spec replaces a task that should be running.</summary>
    public bool ReplacesTasks => !SkepLabels.Requested(service.Spec).IsScheduled
        && present.Tasks.Any(t => t.IsWanted() && (service.Spec.IsJob() || IsDirty(t, present.NodeOf(t.NodeId))));

    private bool IsGlobal => service.Spec.IsGlobal();

    /// <summary>Reads what the trial of a request needs.</summary>
    public static FitTrial Of(ClusterStore store, WillFitRequest request, DateTimeOffset now)
    {
        ServiceSnapshot present = store.Read(view => ServiceSnapshot.Of(request.ServiceId, view, null));
        return request.ServiceId.Length > 0 && present.Service is null
            ? throw Refusal.NotFound($"service {request.ServiceId} not found")
            : Of(store, present, request.Spec, now);
    }

    /// <summary>Prepares the trial of a spec for a service that has been read.</summary>
    /// <param name="planned">The store with the earlier specs of a plan.</param>
    public static FitTrial Of(ClusterStore store, ServiceSnapshot present, ServiceSpec spec, DateTimeOffset now, IStoreView? planned = null)
    {
        Service? stored = present.Service;
        var service = new Service
        {
            Id = stored?.Id ?? $"new {spec.Annotations.Name}",
            Spec = ServiceDefaults.WithLabels(spec, stored?.Spec),
            SpecVersion = store.Read(view => Admission.SpecVersionOf(view, spec, stored, LabelLevel.MaxIndex)),
        };
        SwarmTask task = NewTask.Of(service, null, SlotKey.Numbered(1), TaskState.Running, "", now);
        task.Networks.Add(
            store.Read(view => ServiceNetworks.Of(planned ?? view, spec)).Select(static n => new NetworkAttachment { Network = n }));
        VolumeTies ties = store.Read(view => StoredVolumes.TiesOf(planned ?? view, service));
        return new(service, present, TaskRequirements.Of(task).With(ties), now);
    }

    /// <summary>Tries the spec with what is free at this moment.</summary>
    /// <param name="planned">What the earlier services of a plan use.</param>
    /// <param name="reserves">Whether to add this service's usage to <paramref name="planned"/>, for the services that follow.</param>
    public WillFitResponse Run(SharedFleet fleet, PlannedUsage? planned = null, bool reserves = false)
    {
        _planned = planned ?? _planned;
        List<NodeState> nodes = fleet.Read(f =>
        {
            task = _planned.Tie(f.Networks.Tie(task));
            return IsGlobal ? CopyEligible([.. f.Nodes]) : CopySuitable(f);
        });
        if (IsGlobal && nodes.Count == 0)
        {
            return new() { Reason = ShortageExplainer.Explain(task, fleet.Read(CopyAll)) };
        }
        (WillFitResponse response, IEnumerable<(NodeState, int)> added, Func<IReadOnlyCollection<NodeState>> full) = On(nodes);
        if (reserves)
        {
            List<(NodeState, int)> placement = [.. added];
            fleet.Read(f => Reserve(f, placement));
        }
        response.Reason = response.FittingTasks < response.WantedTasks
            ? ShortageExplainer.Explain(task, full(), omitsNodes: IsGlobal && response.FittingTasks > 0)
            : null;
        _planned.Shares = fleet.Read(f => KeepWithinRole(response, f.Roles));
        return response;
    }

    /// <summary>Tries the spec on copies of these nodes, and gives no reason.</summary>
    /// <param name="tie">Adds the kinds of node that networks are in use on.</param>
    public WillFitResponse Count(IReadOnlyList<NodeState> nodes, Func<TaskRequirements, TaskRequirements> tie)
    {
        task = tie(task);
        if (IsGlobal)
        {
            return On(CopyEligible(nodes)).Counts;
        }
        ChooseKind(nodes);
        return On([.. nodes.Select(Copy)]).Counts;
    }

    // As the scheduler does for networks without tasks: the first kind of node on which a task fits.
    private void ChooseKind(IEnumerable<NodeState> nodes)
    {
        if (task.Alternatives() is { Count: > 1 } alternatives)
        {
            task = alternatives.FirstOrDefault(tied => nodes.Any(n => Feasibility.Fits(tied, _planned.Of(n)))) ?? task;
        }
    }

    // The new tasks take the place of those that the service has.
    private RoleLedger KeepWithinRole(WillFitResponse response, RoleLedger ledger)
    {
        RoleLedger roles = _planned.Shares ?? ledger.Copy();
        string role = SkepLabels.Of(service).Share;
        roles.Take(ledger.RoleOf(service.Id), ledger.UsedByService(service.Id).Times(-1));
        int allowed = (int)Math.Min(response.FittingTasks, (ulong)roles.CapacityFor(role).Holds(task.Quantities));
        roles.Take(role, task.Quantities.Times(allowed));
        if ((ulong)allowed < response.FittingTasks)
        {
            response.FittingTasks = (ulong)allowed;
            response.Reason = PlacementExplainer.Explain(roles.Shortage(role, task.Quantities)!);
        }
        return roles;
    }

    private PlannedUsage Reserve(Fleet fleet, List<(NodeState Copy, int Added)> placement)
    {
        foreach ((NodeState copy, int added) in placement)
        {
            List<string> ended = [.. _byNode[copy.Node.Id].Select(static t => t.Id).Except(copy.TaskIds)];
            if ((added > 0 || ended.Count > 0) && fleet.NumberOf(copy.Node.Id) is >= 0 and int number)
            {
                NodeState node = _planned.ToChange(fleet[number]);
                ended.ForEach(id => node.Remove(id));
                node.Fill(task, added);
                _planned.Use(added > 0 ? task.Networks : [], node.Node);
            }
        }
        return _planned;
    }

    private Outcome On(List<NodeState> nodes) => IsGlobal ? OnEachNode(nodes)
        : service.Spec.ReplicatedJob is { } job ? Job(job, nodes)
        : Replicas((long)(service.Spec.Replicated?.Replicas ?? 0), nodes);

    // Every update of a job restarts it: its tasks are removed first.
    private Outcome Job(ReplicatedJob job, List<NodeState> nodes)
    {
        var trial = new Trial(task, nodes);
        foreach (SwarmTask old in _byNode.SelectMany(static g => g))
        {
            trial.Remove(old);
        }
        long wanted = (long)(job.MaxConcurrent == 0 ? job.TotalCompletions : Math.Min(job.MaxConcurrent, job.TotalCompletions));
        return ResponseOf(wanted, wanted - trial.Place(wanted), 0, trial.Spread(), trial.Fill);
    }

    private Outcome Replicas(long replicas, List<NodeState> nodes)
    {
        var plan = new ServicePlan(new(service.Id, service, present.Tasks, present.Nodes), new(), now, static () => "");
        List<Slot> kept =
        [
            .. Slot.Group(present.Tasks, static t => SlotKey.Numbered(t.Slot)).Values.Where(s => FilledSlots.Filling(plan, s).Count > 0),
        ];
        long added = Math.Max(0, replicas - kept.Count);
        if (kept.Count > replicas)
        {
            kept = [.. ReplicatedServices.InOrderOfKeeping(plan, kept).Take((int)replicas)];
        }
        var trial = new Trial(task, nodes);
        var staying = kept.SelectMany(static s => s.Wanted).Select(static t => t.Id).ToHashSet(StringComparer.Ordinal);
        foreach (SwarmTask ending in _byNode.SelectMany(static g => g).Where(t => !staying.Contains(t.Id)))
        {
            trial.Remove(ending);
        }
        var replaced = new List<Slot>();
        foreach (Slot slot in kept.OrderBy(static s => s.Key.Slot))
        {
            IEnumerable<PlannedTask> filling = slot.Wanted.Any() ? slot.Wanted : [slot.Newest!];
            List<PlannedTask> current = [.. filling.Where(t => !IsDirty(t.Task, plan.NodeOf(t)))];
            if (current.Count == 0)
            {
                replaced.Add(slot);
            }
            else if (!current.Exists(t => t.HasEnded || HasPlace(t, plan)))
            {
                added++;
            }
        }
        (long without, long held) = new UpdateTrial(trial, _update, t => HasPlace(t, plan)).Run(added, replaced);
        return ResponseOf(replicas, without, held, trial.Spread(), trial.Fill);
    }

    private Outcome OnEachNode(List<NodeState> nodes)
    {
        bool isJob = service.Spec.GlobalJob is not null;
        var full = new List<NodeState>();
        var added = new List<(NodeState, int)>();
        foreach (NodeState node in nodes)
        {
            List<SwarmTask> tasks = [.. _byNode[node.Node.Id]];
            if (!isJob && tasks.Exists(t => t.IsWanted() && !IsDirty(t, node.Node)))
            {
                continue;
            }
            foreach (SwarmTask old in tasks.Where(t => isJob || !_update.StartFirst || !t.IsWanted()))
            {
                node.Remove(old.Id);
            }
            if (Feasibility.Fits(task, node))
            {
                tasks.ForEach(old => node.Remove(old.Id));
                added.Add((node, 1));
            }
            else
            {
                full.Add(node);
            }
        }
        return ResponseOf(nodes.Count, full.Count, 0, added, () => full);
    }

    private static Outcome ResponseOf(
        long wanted, long without, long held, IEnumerable<(NodeState, int)> added, Func<IReadOnlyCollection<NodeState>> full) =>
        new(new() { WantedTasks = (ulong)wanted, FittingTasks = (ulong)(wanted - without), HeldTasks = (ulong)held }, added, full);

    // Tasks of one version have the same spec. Their nodes matter only if the placement changes.
    private bool IsDirty(SwarmTask t, Node? node)
    {
        if (t.SpecVersion is null || !Equals(t.Spec?.Placement, service.Spec.Task.Placement))
        {
            return _check.IsDirty(t, node);
        }
        (ulong, bool) version = (t.SpecVersion.Index, t.Observed() >= TaskState.Ready);
        if (!_dirtyVersions.TryGetValue(version, out bool isDirty))
        {
            _dirtyVersions[version] = isDirty = _check.IsDirty(t, node);
        }
        return isDirty;
    }

    private static bool HasPlace(PlannedTask t, ServicePlan plan) => NodeState.Holds(t.Task) && !TaskFacts.IsLost(plan.NodeOf(t));

    // Copies of the nodes that suit the task regardless of their load; if none does, copies of all nodes, for the explanation.
    private List<NodeState> CopySuitable(Fleet fleet)
    {
        ChooseKind(fleet.Nodes);
        ReadOnlySpan<bool> suits = fleet.NodeOnly(task);
        var copies = new List<NodeState>();
        for (int i = 0; i < suits.Length; i++)
        {
            if (suits[i])
            {
                copies.Add(Copy(fleet[i]));
            }
        }
        return copies.Count > 0 ? copies : CopyAll(fleet);
    }

    private List<NodeState> CopyEligible(IReadOnlyList<NodeState> nodes)
    {
        var eligibility = new NodeEligibility(task, nodes.Select(static n => n.Node), present.Tasks);
        task = eligibility.Requirements;
        return [.. nodes.Where(n => NodeEligibility.TakesNew(n.Node) && eligibility.IsFor(n.Node)).Select(Copy)];
    }

    private List<NodeState> CopyAll(Fleet fleet) => [.. fleet.Nodes.Select(Copy)];

    private NodeState Copy(NodeState node) => _planned.Of(node).CopyFor(service.Id, _byNode[node.Node.Id]);

    // Added is the number of new tasks on each node. Full returns the nodes that accept no more tasks.
    private sealed record Outcome(
        WillFitResponse Counts, IEnumerable<(NodeState, int)> Added, Func<IReadOnlyCollection<NodeState>> Full);
}
