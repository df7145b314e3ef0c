using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Scheduling;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>
/// Lets a slot of a service with the label <c>skep.replicated</c> start empty on another node. That needs a person's word that its data
/// is gone, which is the removal of its node, and another member that is healthy, from which it can copy.
/// </summary>
internal sealed partial class ReplicatedVolumes(ClusterStore store, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // After a restore of the cluster, a member's health is that of the backup until its node has checked it again and reported.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(10);

    private Dictionary<string, long> _dueSince = [];

    /// <summary>The records of a service's volumes that must change. Pure.</summary>
    public static IEnumerable<StoredVolume> Review(IStoreView view, Service service, Timestamp now)
    {
        if (!SkepLabels.Of(service).HasReplicatedVolumes || VolumeReplicas.HealthyMembers(view, service) is not [_, ..] healthy)
        {
            return [];
        }
        string name = service.Spec.Annotations.Name;
        IEnumerable<SwarmTask> waiting = view.TasksByService(service.Id).Where(static task => task.IsWanted() && task.NodeId.Length == 0);
        IEnumerable<StoredVolume> released =
            from volume in RecordsOf(waiting)
            let copy = volume.CopyFor(name)
            where copy is not null && IsRemoved(copy) && copy.Services.All(user => user == name || view.ByName<Service>(user) is null)
            select volume.Release(copy.NodeId, now);

        // The released copy keeps the slot's earlier tasks from pinning it again, until it has a new one.
        IEnumerable<StoredVolume> tidied =
            from volume in RecordsOf(healthy)
            let copy = volume.Copies.FirstOrDefault(copy => copy.Released && IsRemoved(copy))
            where copy is not null
            select volume.Without(copy.NodeId);
        return released.Concat(tidied).DistinctBy(static volume => volume.Name);

        bool IsRemoved(StoredVolumeCopy copy) => view.Get<Node>(copy.NodeId) is null;

        IEnumerable<StoredVolume> RecordsOf(IEnumerable<SwarmTask> tasks) => tasks.SelectMany(LocalVolumes.OfSlot)
            .Select(volume => StoredVolumes.Find(view, volume)).OfType<StoredVolume>().Where(static volume => volume.Hold is null);
    }

    public async Task StepAsync(CancellationToken ct)
    {
        var now = time.GetUtcNow().ToTimestamp();
        _dueSince = store.Read(view => view.List<Service>().Where(s => Review(view, s, now).Any())
            .ToDictionary(static s => s.Id, s => _dueSince.GetValueOrDefault(s.Id, time.GetTimestamp())));
        foreach (string id in _dueSince.Keys.Where(id => time.GetElapsedTime(_dueSince[id]) >= SettleTime))
        {
            List<StoredVolume> changed = [];
            await store.UpdateAsync(
                tx =>
                {
                    changed = tx.Get<Service>(id) is { } service ? [.. Review(tx, service, now).Take(ClusterStore.MaxChanges)] : [];
                    changed.ForEach(volume => StoredVolumes.PutAndSuspendIfEmpty(tx, volume, "its node was removed", hasReplica: true));
                },
                ct);
            foreach (StoredVolume volume in changed.Where(static volume => volume.CopyFor("") is null))
            {
                LogReleased(logger, volume.Name);
            }
        }
    }

    [LoggerMessage(
        EventId = 1139, Level = LogLevel.Warning,
        Message = "The node of the replicated volume {Volume} was removed; it starts empty on another, and copies a healthy member")]
    private static partial void LogReleased(ILogger logger, string volume);
}
