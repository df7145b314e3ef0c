using Docker.Swarmkit.V1;
using Skep.Scheduling;
using Skep.V1;

namespace Skep.Manager.Scheduling;

/// <summary>What the scheduler knows of volumes: their records, and where the current round has put new ones. Pure.</summary>
internal sealed class VolumePlacement
{
    private readonly Dictionary<string, ServiceSpec> _specs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredVolume> _records = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StoredVolume> _claimed = new(StringComparer.Ordinal);

    /// <summary>A service is new or changed; null if it is removed.</summary>
    /// <returns>Whether its waiting tasks may be tied differently.</returns>
    public bool PutService(string id, ServiceSpec? spec)
    {
        _specs.Remove(id);
        return spec is not null && _specs.TryAdd(id, spec) && LocalVolumes.MountsAny(spec.Task);
    }

    /// <summary>A record is new or changed; one without copies is removed.</summary>
    public void PutRecord(StoredVolume volume)
    {
        _records.Remove(volume.Name);
        if (volume.Copies.Count > 0)
        {
            _records[volume.Name] = volume;
        }
    }

    /// <summary>Forgets the claims of the last round. Those that were written come back as records.</summary>
    public void BeginRound() => _claimed.Clear();

    /// <summary>Whether volumes may give a task other requirements than the rest of its service.</summary>
    public bool Concerns(SwarmTask task) => TiedTo(task).Count > 0 || !PreferenceOf(task).IsEmpty;

    /// <summary>What a task's volumes require of its node.</summary>
    public VolumeTies TiesOf(SwarmTask task) => VolumeTies.Of(TiedTo(task), NameOf(task), RecordOf);

    /// <summary>
    /// The node that a task should get if it can. The first slot of a service that was scaled up stays with the data that it had alone,
    /// because scaling down keeps that slot.
    /// </summary>
    public VolumeTies PreferenceOf(SwarmTask task) => task.Slot == 1 && _specs.TryGetValue(task.ServiceId, out ServiceSpec? spec)
        ? VolumeTies.Of(LocalVolumes.SharedByReplicas(spec, task), NameOf(task), RecordOf) with { Released = [] }
        : VolumeTies.None;

    /// <summary>A task was placed. Tasks later in the round that share its volumes go to the same node.</summary>
    public void Claim(SwarmTask task, Node node)
    {
        foreach (string name in TiedTo(task))
        {
            _claimed[name] = (RecordOf(name) ?? new() { Name = name }).Tie(NameOf(task), node, new());
        }
    }

    private IReadOnlyList<string> TiedTo(SwarmTask task) =>
        LocalVolumes.MountsAny(task.Spec) && _specs.TryGetValue(task.ServiceId, out ServiceSpec? spec)
            ? LocalVolumes.TiedTo(spec, task)
            : [];

    private string NameOf(SwarmTask task) => _specs.GetValueOrDefault(task.ServiceId)?.Annotations?.Name ?? "";

    private StoredVolume? RecordOf(string name) => _claimed.GetValueOrDefault(name) ?? _records.GetValueOrDefault(name);
}
