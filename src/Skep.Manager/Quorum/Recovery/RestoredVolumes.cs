using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Recovery;

/// <summary>A backup's operations and schedules are out of date, and must not act on today's volumes and repositories.</summary>
internal static class RestoredVolumes
{
    /// <param name="isClone">Whether the original cluster may still use the repositories.</param>
    /// <param name="formerManagers">The nodes that the restore has removed from a cluster that continues.</param>
    public static void Reset(StoreSnapshot store, bool isClone, IEnumerable<Node> formerManagers, DateTimeOffset now)
    {
        List<string> withEngine = [.. formerManagers.Where(static node => NodeTraits.HasEngine(node.Description)).Select(NodeNames.Of)];
        HashSet<string> nodes = [.. store.Nodes.Select(static node => node.Id)];
        HashSet<string> backups = FindBackups(store);
        List<Resource> kept =
        [
            .. store.Resources.Where(static r => StoredVolumes.Operations.KeyOf(r) is null && StoredVolumes.ServiceHolds.KeyOf(r) is null)
                .Where(r => StoredVolumes.Inventories.KeyOf(r) is not { } nodeId || nodes.Contains(nodeId))
                .Where(r => !(isClone && StoredVolumes.Schedules.KeyOf(r) is not null)),
        ];
        foreach (Resource resource in kept)
        {
            if (StoredVolumes.Schedules.Read(resource) is (_, StoredBackupSchedule schedule))
            {
                resource.Payload.Value = StoredVolumes.Suspended(schedule, "the cluster was restored").ToByteString();
            }
            else if (ServiceData.Stored.Read(resource) is (_, StoredServiceData found))
            {
                // A task that still waits for its directory reports that again. One that has started since reports nothing.
                var restored = new StoredServiceData(found) { RestoredAt = now.ToTimestamp(), MissingPath = "" };
                restored.FormerManagers.Clear();
                restored.FormerManagers.Add(withEngine);
                resource.Payload.Value = restored.ToByteString();
            }
            else if (StoredVolumes.Kind.Read(resource) is (_, StoredVolume volume))
            {
                // The volume may have moved since the backup.
                foreach (StoredVolumeCopy copy in volume.Copies.Where(static copy => !copy.Released))
                {
                    copy.IsRestored = true;
                }
                if (volume.Hold is { OperationId: [_, ..] operationId })
                {
                    Unlock(volume, isBackup: backups.Contains(operationId));
                }
                resource.Payload.Value = volume.ToByteString();
            }
        }
        store.Resources.Clear();
        store.Resources.Add(kept);

        // Only its move allows a task onto the target node. Without the move, the volume's record decides where it goes.
        foreach (SwarmTask task in store.Tasks.Where(IsUnassignedSuccessor))
        {
            task.NodeId = "";
        }
    }

    /// <summary>The same for the store of a manager that was forced to continue alone, and may be as far behind as a backup.</summary>
    /// <param name="formerManagers">They are still in the store.</param>
    public static async Task ResetAsync(ClusterStore store, IReadOnlyList<Node> formerManagers, DateTimeOffset now, CancellationToken ct)
    {
        StoreSnapshot before = store.Read(view => new StoreSnapshot
        {
            Nodes = { view.List<Node>().ExceptBy(formerManagers.Select(static node => node.Id), static node => node.Id) },
            Resources = { view.List<Resource>() },
            Tasks = { view.List<SwarmTask>().Where(IsUnassignedSuccessor) },
        });
        StoreSnapshot after = before.Clone();
        Reset(after, isClone: false, formerManagers, now);

        List<string> removed = [.. before.Resources.Select(static r => r.Id).Except(after.Resources.Select(static r => r.Id))];
        await store.BatchAsync(removed, static (tx, id) => tx.Remove<Resource>(id), ct);
        await store.BatchAsync([.. after.Resources.Except(before.Resources)], static (tx, resource) => tx.Update(resource), ct);
        await store.BatchAsync([.. after.Tasks.Except(before.Tasks)], static (tx, task) => tx.Update(task), ct);
    }

    private static bool IsUnassignedSuccessor(SwarmTask task) =>
        task.Slot > 0 && task.Observed() < TaskState.Assigned && VolumeHolds.IsSuccessor(task);

    private static HashSet<string> FindBackups(StoreSnapshot store) =>
    [
        .. from resource in store.Resources
           let operation = StoredVolumes.Operations.Read(resource)?.Value.Operation
           where operation?.Kind == VolumeOperation.Types.Kind.Backup
           select operation.Id,
    ];

    private static void Unlock(StoredVolume volume, bool isBackup)
    {
        // A backup makes no copy, so an incomplete one is left from an earlier failure.
        if (isBackup || !volume.Copies.Any(static copy => copy.Incomplete))
        {
            volume.Hold = null;
            return;
        }

        // Whether the operation took effect is unknown, so the user chooses the copy.
        volume.Hold = StoredVolumes.Blocked($"{volume.Hold.Description} was in progress when the cluster was backed up");
        foreach (StoredVolumeCopy copy in volume.Copies)
        {
            copy.Incomplete = false;
        }
    }
}
