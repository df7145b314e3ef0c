using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager;

/// <summary>The records of local volumes in the store.</summary>
internal static class StoredVolumes
{
    // A batch reserves space for this many changes beside a task's own. The adopter records further volumes before the next placement.
    private const int MaxRecordsPerTask = 7;

    /// <summary>The records, by a hash of their names.</summary>
    public static StoredKind<StoredVolume> Kind { get; } = new("skep.volume.v1", StoredVolume.Parser);

    /// <summary>What each node has last reported of its disk, by the node's ID.</summary>
    public static StoredKind<VolumeReport> Inventories { get; } = new("skep.volume-inventory.v1", VolumeReport.Parser);

    /// <summary>The moves, backups and restores that have not ended, by ID.</summary>
    public static StoredKind<StoredVolumeOperation> Operations { get; } =
        new(ConfidentialKinds.Prefix + "volume-operation.v1", StoredVolumeOperation.Parser);

    /// <summary>What the backup of a stack requires of the tasks that write to its host directories, by their service's ID.</summary>
    public static StoredKind<VolumeHold> ServiceHolds { get; } = new("skep.service-hold.v1", VolumeHold.Parser);

    /// <summary>The backup schedules, by a hash of their volumes' names.</summary>
    public static StoredKind<StoredBackupSchedule> Schedules { get; } =
        new(ConfidentialKinds.Prefix + "backup-schedule.v1", StoredBackupSchedule.Parser);

    /// <summary>The hold that outlasts an operation. The description is a clause, such as "restore of volume data has failed".</summary>
    public static VolumeHold Blocked(string description) => new() { Description = description, Stage = VolumeHold.Types.Stage.Preparing };

    public static StoredBackupSchedule Suspended(StoredBackupSchedule stored, string because) =>
        new(stored) { Schedule = new(stored.Schedule) { SuspendedBecause = because } };

    /// <summary>Stores a record. If the volume will start empty, its backups must not displace the good ones.</summary>
    /// <param name="hasReplica">Whether a healthy member has the data too. Backups of the stack take that one, so they continue.</param>
    public static void PutAndSuspendIfEmpty(WriteTransaction tx, StoredVolume volume, string because, bool hasReplica = false)
    {
        Put(tx, volume);
        if (volume.CopyFor("") is null)
        {
            SuspendBackups(tx, volume.Name, because, ofStacks: !hasReplica);
        }
    }

    /// <summary>Suspends a volume's backup schedule, and those of the stacks whose last backup has the volume.</summary>
    public static void SuspendBackups(WriteTransaction tx, string volume, string because, bool ofStacks = true)
    {
        if (Schedules.Find(tx, KeyOf(volume)) is { } schedule)
        {
            Schedules.Put(tx, KeyOf(volume), Suspended(schedule, because));
        }
        if (!ofStacks)
        {
            return;
        }
        foreach ((string key, StoredBackupSchedule ofStack) in Schedules.All(tx).Where(s => s.Value.Schedule.Volumes.Contains(volume)))
        {
            Schedules.Put(tx, key, Suspended(ofStack, $"{because} ({volume})"));
        }
    }

    /// <summary>The record of a volume, or null.</summary>
    public static StoredVolume? Find(IStoreView view, string name) => Kind.Find(view, KeyOf(name));

    /// <summary>Stores a record; one without copies is removed.</summary>
    public static void Put(WriteTransaction tx, StoredVolume volume)
    {
        if (volume.Copies.Count == 0)
        {
            Kind.Remove(tx, KeyOf(volume.Name));
        }
        else
        {
            Kind.Put(tx, KeyOf(volume.Name), volume);
        }
    }

    /// <summary>What the records require of the node of a service's task.</summary>
    public static VolumeTies TiesOf(IStoreView view, Service? service, SwarmTask task) => service?.Spec is null
        ? VolumeTies.None
        : VolumeTies.Of(LocalVolumes.TiedTo(service, task), service.Spec.Annotations?.Name ?? "", name => Find(view, name))
            .WithBindsOf(service);

    /// <summary>What the records require of the next task of a service that has one task at a time.</summary>
    public static VolumeTies TiesOf(IStoreView view, Service service) => NamedVolumes.HasOneTask(service.Spec)
        ? TiesOf(view, service, LocalVolumes.NextTask(service, slot: 1))
        : VolumeTies.None;

    /// <summary>Records the node of a task's volumes, in the transaction that assigns the task.</summary>
    /// <returns>False, without a change, if the records do not allow that node.</returns>
    public static bool TryAssign(WriteTransaction tx, SwarmTask task, Node node, Timestamp now)
    {
        if (!LocalVolumes.MountsAny(task.Spec) || tx.Get<Service>(task.ServiceId) is not { Spec: { } spec } owner)
        {
            return true;
        }

        // The successor for a move waits on the target, and the move records the volume there.
        if (task.DesiredState == TaskState.Ready && task.NodeId == node.Id
            && LocalVolumes.MountedBy(task).Any(name => Find(tx, name)?.Hold?.SuccessorNodeId == node.Id))
        {
            return true;
        }
        if (!TiesOf(tx, owner, task).Allow(node.Id))
        {
            return false;
        }
        string service = spec.Annotations?.Name ?? "";
        var changed = new List<StoredVolume>();
        foreach (string name in LocalVolumes.TiedTo(owner, task))
        {
            StoredVolume volume = Find(tx, name) ?? new() { Name = name };
            Note(volume, volume.Tie(service, node, now, task.Id));
        }

        // The further replicas of a service that was tied leave data on other nodes. A later task must not mistake it for the volume.
        foreach (string name in LocalVolumes.SharedByReplicas(owner, task))
        {
            if (Find(tx, name) is { } volume && volume.CopyFor(service)?.Services.Contains(service) == true)
            {
                StoredVolume listed = volume.WithReleasedCopy(node, now);
                bool isWritten = NamedVolumes.WrittenBy(task).Any(mount => mount.Volume == name);
                Note(volume, isWritten ? listed.WithSplitCopy(node.Id, service) : listed);
            }
        }
        foreach (StoredVolume volume in changed.Take(MaxRecordsPerTask))
        {
            Put(tx, volume);
        }
        return true;

        void Note(StoredVolume before, StoredVolume after)
        {
            if (after != before)
            {
                changed.Add(after);
            }
        }
    }

    /// <summary>Names in the store are case-insensitive, but volume names are not.</summary>
    public static string KeyOf(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>Whether a node may have data of containers. Its description shows an engine only while that is running.</summary>
    public static bool HasHadEngine(IStoreView view, Node node) =>
        NodeTraits.HasEngine(node.Description) || Inventories.Find(view, node.Id) is not null;
}
