using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Finds changes that make a service's tasks fit. It tries each on a copy of the cluster, and keeps those that help.</summary>
internal sealed class PlacementFixes
{
    private const int MaxNodesTried = 2;
    private const long MiB = 1 << 20;
    private const long CentiCpu = 10_000_000;

    // Round amounts read well, and keep a fix the same when free capacity changes slightly.
    private static readonly long[] MemorySteps = [.. Doublings(8 * MiB, 20)];
    private static readonly long[] CpuSteps =
        [CentiCpu, 5 * CentiCpu, 10 * CentiCpu, 25 * CentiCpu, .. Doublings(50 * CentiCpu, 12)];

    private readonly Service _service;
    private readonly WhySnapshot _cluster;
    private readonly ClusterStore _store;
    private readonly ServiceSnapshot _present;
    private readonly TaskRequirements _requested;
    private readonly WillFitResponse _unchanged;
    private readonly List<(Fix Fix, ulong Placed)> _found = [];

    /// <summary>Tries the service as it is, to compare changes with.</summary>
    public PlacementFixes(Service service, WhySnapshot cluster, ClusterStore store)
    {
        (_service, _cluster, _store) = (service, cluster, store);
        _requested = cluster.RequirementsOf(service).With(store.Read(view => StoredVolumes.TiesOf(view, service)));
        _present = new(service.Id, service, cluster.TasksOf(service.Id), cluster.Nodes);
        _unchanged = Try(service.Spec);
    }

    /// <summary>The fixes, those that place the most tasks first.</summary>
    public IEnumerable<Fix> Find()
    {
        ActivateNodes();
        LowerReservations(_service.Spec, "Reserve", []);
        DropConstraints();
        RaiseReplicasPerNode();
        RollBack();
        ScaleDown();
        return _found.OrderByDescending(static f => f.Placed).Select(static f => f.Fix);
    }

    private void ActivateNodes()
    {
        IEnumerable<NodeState> inactive = _cluster.States
            .Where(n => n.Node.Status?.State == NodeStatus.Types.State.Ready && !NodeEligibility.TakesNew(n.Node)
                && Feasibility.Fits(_requested, n, FeasibilityFilters.All & ~FeasibilityFilters.Ready))
            .OrderByDescending(static n => n.FreeMemoryBytes);
        foreach (NodeState node in inactive.Take(MaxNodesTried))
        {
            Node active = node.Node.Clone();
            active.Spec.Availability = NodeSpec.Types.Availability.Active;
            var state = NodeState.Of(active, _store.Read(view => view.TasksByNode(active.Id).ToArray()));
            WillFitResponse outcome = Try(_service.Spec, [.. _cluster.States.Select(n => n == node ? state : n)]);
            Offer(outcome, effect => FixRequests.Activate(active, NameOf(active), effect));
        }
    }

    // The highest reservations with which as many tasks fit as without any. The CPUs stay if less memory is enough.
    private void LowerReservations(ServiceSpec spec, string title, List<string> flags)
    {
        bool stopsFirst = CanStartFirstStall();
        ServiceSpec Reserving(long bytes, long nanoCpus) => WithReservations(stopsFirst ? StoppingFirst(spec) : spec, bytes, nanoCpus);
        if (_requested is { MemoryBytes: 0, NanoCpus: 0 } || (Try(Reserving(0, 0)) is var best && !Helps(best)))
        {
            return;
        }
        bool IsEnough(long bytes, long nanoCpus) => Placed(Try(Reserving(bytes, nanoCpus))) >= Placed(best);
        long minCpus = _requested.NanoCpus > 0 && IsEnough(0, _requested.NanoCpus) ? _requested.NanoCpus : 0;
        long memory = Highest(MemorySteps, _requested.MemoryBytes, m => IsEnough(m, minCpus));
        long cpus = minCpus > 0 ? minCpus : Highest(CpuSteps, _requested.NanoCpus, c => IsEnough(memory, c));
        OfferReservations(Reserving(memory, cpus), title, flags, stopsFirst);
    }

    private void OfferReservations(ServiceSpec spec, string title, List<string> flags, bool stopsFirst)
    {
        (long memory, long cpus) = (spec.Task.Resources.Reservations.MemoryBytes, spec.Task.Resources.Reservations.NanoCpus);
        List<string> amounts = [];
        if (memory < _requested.MemoryBytes)
        {
            amounts.Add(memory == 0 ? "no memory" : $"{AmountText.Size(memory)} of memory");
            flags.AddRange("--memory-reservation", AmountText.Size(memory).Replace(" ", "", StringComparison.Ordinal));
        }
        if (cpus < _requested.NanoCpus)
        {
            amounts.Add(cpus == 0 ? "no CPUs" : AmountText.Cpus(cpus));
            flags.AddRange("--cpu-reservation", (cpus / 1e9).ToString(CultureInfo.InvariantCulture));
        }
        title += $" {string.Join(" and ", amounts)}";
        flags.AddRange(stopsFirst ? ["--update-order", "stop-first"] : []);
        string warning = stopsFirst ? " Each task stops before its replacement starts, also in later updates." : "";
        Offer(Try(spec), effect => FixRequests.Update(_service, spec, title, effect + warning, flags));
    }

    // A start-first update frees capacity while none of its tasks is pending, so a pending task with the old spec takes it. The next new
    // task then does not fit and blocks the update. A trial does not detect this.
    private bool CanStartFirstStall()
    {
        List<TaskRequirements> Requested(bool isPlaced) =>
        [
            .. _present.Tasks.Where(t => t.IsWanted() && !t.HasEnded() && (t.NodeId.Length > 0) == isPlaced)
                .DistinctBy(static t => t.SpecVersion?.Index).Select(TaskRequirements.Of),
        ];
        List<TaskRequirements> placed = Requested(isPlaced: true);
        return _service.Spec.Replicated is not null
            && UpdateSettings.Of(_service.Spec, rollback: false).StartFirst
            && Requested(isPlaced: false).Exists(w => placed.Exists(p => w.MemoryBytes <= p.MemoryBytes && w.NanoCpus <= p.NanoCpus));
    }

    private static ServiceSpec StoppingFirst(ServiceSpec spec)
    {
        ServiceSpec changed = spec.Clone();
        changed.Update.Order = UpdateConfig.Types.UpdateOrder.StopFirst;
        return changed;
    }

    // A constraint that some node meets is intentional, even if that node is full or down.
    private void DropConstraints()
    {
        List<string> unmet = [.. (_service.Spec.Task.Placement?.Constraints ?? []).Where(IsMetByNoNode)];
        if (unmet.Count == 0)
        {
            return;
        }
        ServiceSpec spec = Changed(s => unmet.ForEach(c => s.Task.Placement.Constraints.Remove(c)));
        string title = unmet.Count == 1 ? $"Remove the constraint {unmet[0]}" : $"Remove the {unmet.Count} constraints that no node meets";
        List<string> flags = [.. unmet.SelectMany(static c => (string[])["--constraint-rm", c])];
        if (Helps(Try(spec)))
        {
            Offer(spec, title, flags);
        }
        else
        {
            LowerReservations(spec, $"{title}, and reserve", flags);
        }
    }

    private void RaiseReplicasPerNode()
    {
        ServiceSpec Allowing(long max) => Changed(s => s.Task.Placement.MaxReplicas = (ulong)max);
        if (_requested.MaxReplicas == 0 || _requested.NeedsOwnNode || (Try(Allowing(0)) is var best && !Helps(best)))
        {
            return;
        }
        long min = FirstWhere((long)_requested.MaxReplicas + 1, (long)best.WantedTasks, m => Placed(Try(Allowing(m))) >= Placed(best));
        Offer(Allowing(min), $"Allow {min} replicas per node", "--replicas-max-per-node", $"{min}");
    }

    private void RollBack()
    {
        if (_service is { UpdateStatus.State: UpdateStatus.Types.UpdateState.Updating, PreviousSpec: { } previous })
        {
            Offer(Try(previous), effect => FixRequests.RollBack(_service, effect));
        }
    }

    private void ScaleDown()
    {
        ulong replicas = Placed(_unchanged);
        if (_service.Spec.Replicated is null || replicas == 0 || Missing(_unchanged) == 0)
        {
            return;
        }
        ServiceSpec spec = Changed(s => s.Replicated.Replicas = replicas);
        if (Missing(Try(spec)) == 0)
        {
            string title = replicas == 1 ? "Scale to 1 replica" : $"Scale to {replicas} replicas";
            string effect = LocalVolumes.ArePerSlot(_service)
                ? $"No task would be pending, but the slots after {replicas} would stop, and their volumes would be unused."
                : "No task would be pending.";
            _found.Add((FixRequests.Update(_service, spec, title, effect, "--replicas", $"{replicas}"), replicas));
        }
    }

    private void Offer(ServiceSpec spec, string title, params IEnumerable<string> flags) =>
        Offer(Try(spec), effect => FixRequests.Update(_service, spec, title, effect, flags));

    private void Offer(WillFitResponse outcome, Func<string, Fix> fix)
    {
        if (Helps(outcome))
        {
            string tasks = outcome.WantedTasks == 1 ? "Its task" : $"{Placed(outcome)} of {outcome.WantedTasks} tasks";
            _found.Add((fix($"{tasks} would fit."), Placed(outcome)));
        }
    }

    // An update that would stop halfway does not help. A global service without an eligible node wants no task.
    private bool Helps(WillFitResponse outcome) => outcome.HeldTasks == 0
        && Placed(outcome) > Placed(_unchanged)
        && (Missing(outcome) < Missing(_unchanged) || _unchanged.WantedTasks == 0);

    private WillFitResponse Try(ServiceSpec spec, IReadOnlyList<NodeState>? nodes = null) =>
        FitTrial.Of(_store, _present, spec, _cluster.Now).Count(nodes ?? _cluster.States, _cluster.Tie);

    private static ServiceSpec WithReservations(ServiceSpec spec, long memoryBytes, long nanoCpus)
    {
        ServiceSpec changed = spec.Clone();
        (changed.Task.Resources.Reservations.MemoryBytes, changed.Task.Resources.Reservations.NanoCpus) = (memoryBytes, nanoCpus);
        return changed;
    }

    private ServiceSpec Changed(Action<ServiceSpec> change)
    {
        ServiceSpec spec = _service.Spec.Clone();
        change(spec);
        return spec;
    }

    private bool IsMetByNoNode(string constraint) =>
        !Constraint.TryParse([constraint], out IReadOnlyList<Constraint>? parsed, out _) || !_cluster.Nodes.Any(n => parsed[0].IsMetBy(n));

    // A node chooses its own host name, which may be another node's, or look like a flag.
    private string NameOf(Node node)
    {
        string name = ObjectNames.Of(node);
        bool isShared = _cluster.Nodes.Any(
            n => n.Id != node.Id && (n.Id == name || name.Equals(ObjectNames.Of(n), StringComparison.OrdinalIgnoreCase)));
        return FixRequests.IsPlain(name) && name[0] != '-' && !isShared ? name : node.Id;
    }

    // With start-first, a slot can both lack capacity and hold its old task.
    private static ulong Placed(WillFitResponse outcome) => outcome.FittingTasks - Math.Min(outcome.FittingTasks, outcome.HeldTasks);

    private static ulong Missing(WillFitResponse outcome) => outcome.WantedTasks - Placed(outcome);

    // The highest amount that is enough: the requested one, a step below it, or 0.
    private static long Highest(long[] steps, long requested, Func<long, bool> isEnough)
    {
        long[] falling = [.. steps.Where(s => s < requested).Append(requested).Append(0).Distinct().OrderDescending()];
        return falling[FirstWhere(0, falling.Length - 1, i => isEnough(falling[i]))];
    }

    // A binary search for a condition that holds for the last number.
    private static long FirstWhere(long first, long last, Func<long, bool> holds)
    {
        while (first < last)
        {
            long middle = first + ((last - first) / 2);
            (first, last) = holds(middle) ? (first, middle) : (middle + 1, last);
        }
        return first;
    }

    // 1, 1.5, 2, 3, 4, 6, … times the first.
    private static IEnumerable<long> Doublings(long first, int count) =>
        Enumerable.Range(0, count).SelectMany(i => (long[])[first << i, (first << i) / 2 * 3]);
}
