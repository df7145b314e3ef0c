using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Scheduling;

/// <summary>What the scheduler knows of volumes: their records, and where the current round has put new ones. Pure.</summary>
internal sealed class VolumePlacement
{
    private const int MaxSharersTried = 16;

    private readonly Dictionary<string, Service> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredVolume> _records = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredVolume> _claimed = new(StringComparer.Ordinal);
    private ILookup<string, SwarmTask>? _waiting;

    /// <summary>Records a new or changed service; null if it was removed.</summary>
    /// <returns>Whether its waiting tasks may be tied differently.</returns>
    public bool PutService(string id, Service? service)
    {
        _services.Remove(id);
        return service is not null && _services.TryAdd(id, service) && service.Spec?.Task?.Container is { } container
            && (container.Mounts.Count > 0 || LocalVolumes.AreMountedBy(service));
    }

    /// <summary>Records a new or changed volume record; one without copies is removed.</summary>
    public void PutRecord(StoredVolume volume)
    {
        _records.Remove(volume.Name);
        if (volume.Copies.Count > 0)
        {
            _records[volume.Name] = volume;
        }
    }

    /// <summary>Starts a round for these tasks. The last round's claims that were written come back as records.</summary>
    public void BeginRound(IEnumerable<SwarmTask> waiting)
    {
        _claimed.Clear();
        _waiting = waiting.Where(NodeState.IsActive).SelectMany(TiedTo, static (task, volume) => (Task: task, Volume: volume))
            .ToLookup(static tie => tie.Volume, static tie => tie.Task, StringComparer.Ordinal);
    }

    /// <summary>Whether volumes may give a task other requirements than the rest of its service.</summary>
    public bool Concerns(SwarmTask task) =>
        TiedTo(task).Count > 0 || !FirstDataOf(task).IsEmpty || HostBinds.NodeOf(ServiceOf(task)?.Spec) is not null;

    /// <summary>What a task's volumes require of its node.</summary>
    public VolumeTies TiesOf(SwarmTask task) => VolumeTies.Of(TiedTo(task), NameOf(task), RecordOf).WithBindsOf(ServiceOf(task));

    /// <summary>The node that a task should get if it can, although its volumes require none.</summary>
    public VolumeTies PreferenceOf(SwarmTask task, Fleet fleet)
    {
        VolumeTies near = FirstDataOf(task) is { IsEmpty: false } first ? first : NodeOfGroup(task);
        return near.IsEmpty ? NodeForAllSharers(task, fleet) : near;
    }

    /// <summary>The copies that the members of a task's service are tied to.</summary>
    public IEnumerable<VolumeOnNode> CopiesOfMembers(SwarmTask task) => ServiceOf(task) is { Spec.Replicated: not null } service
        ? NamedVolumes.SlotsWithOwnVolumes(service.Spec).SelectMany(slot => TiesOf(LocalVolumes.NextTask(service, slot)).Held)
        : [];

    /// <summary>A task was placed. Tasks later in the round that share its volumes go to the same node.</summary>
    public void Claim(SwarmTask task, Node node)
    {
        foreach (string name in TiedTo(task))
        {
            _claimed[name] = (RecordOf(name) ?? new() { Name = name }).Tie(NameOf(task), node, new());
        }
    }

    // The first slot of a service that was scaled up stays with the data that it had alone, because scaling down keeps that slot.
    private VolumeTies FirstDataOf(SwarmTask task) => task.Slot == 1 && _services.TryGetValue(task.ServiceId, out Service? service)
        ? VolumeTies.Of(LocalVolumes.SharedByReplicas(service, task), NameOf(task), RecordOf) with { Released = [], Undecided = null }
        : VolumeTies.None;

    // A later service will mount those volumes together with this task's.
    private VolumeTies NodeOfGroup(SwarmTask task) =>
        new([.. VolumeTies.Of(SkepLabels.Of(ServiceOf(task)).GroupedVolumes, NameOf(task), RecordOf).Held.Take(1)], []);

    // The first task of a volume chooses the node for all services that share it.
    private VolumeTies NodeForAllSharers(SwarmTask task, Fleet fleet)
    {
        IReadOnlyList<string> volumes = TiedTo(task);
        List<SwarmTask> sharers =
            [.. volumes.SelectMany(name => _waiting![name]).Prepend(task).DistinctBy(static t => t.ServiceId).Take(MaxSharersTried)];
        if (sharers.Count == 1)
        {
            return VolumeTies.None;
        }
        List<TaskRequirements> all = [.. sharers.Select(t => fleet.Networks.Tie(TaskRequirements.Of(t).With(TiesOf(t))))];
        return fleet.Nodes.OrderBy(static n => n.ActiveTasks).FirstOrDefault(n => FitsAll(n.CopyFor("", []), all)) is { } node
            ? new([new(volumes[0], node.Node.Id, "")], [])
            : VolumeTies.None;
    }

    private static bool FitsAll(NodeState copy, List<TaskRequirements> tasks)
    {
        foreach (TaskRequirements task in tasks)
        {
            if (!Feasibility.Fits(task, copy))
            {
                return false;
            }
            copy.Fill(task, 1);
        }
        return true;
    }

    private IReadOnlyList<string> TiedTo(SwarmTask task) =>
        LocalVolumes.MountsAny(task.Spec) && _services.TryGetValue(task.ServiceId, out Service? service)
            ? LocalVolumes.TiedTo(service, task)
            : [];

    private Service? ServiceOf(SwarmTask task) => _services.GetValueOrDefault(task.ServiceId);

    private string NameOf(SwarmTask task) => ServiceOf(task)?.Spec?.Annotations?.Name ?? "";

    private StoredVolume? RecordOf(string name) => _claimed.GetValueOrDefault(name) ?? _records.GetValueOrDefault(name);
}
