using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Pins;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>
/// Of a service with the label <c>skep.replicated</c>, a backup has one healthy member, so the others keep serving, and a node that is
/// down does not prevent it. A restore gives every slot that member's data. Pure.
/// </summary>
internal static class ReplicaBackups
{
    /// <summary>
    /// For each volume of the chosen members, the same volume of the other slots. Without a healthy member nobody knows which has the
    /// latest data, so none is chosen, and all are backed up.
    /// </summary>
    public static ILookup<string, string> Choose(IStoreView view, IEnumerable<Service> services)
    {
        // The same slot each time, which stops being the primary with its first backup.
        IEnumerable<(string Volume, string Replica)> pairs =
            from service in services
            where SkepLabels.Of(service).HasReplicatedVolumes
            let chosen = VolumeReplicas.HealthyMembers(view, service).MaxBy(static task => task.Slot)
            where chosen is not null
            from slot in SlotsOf(view, service).Except([chosen.Slot])
            from pair in VolumesOf(service, chosen.Slot).Zip(VolumesOf(service, slot))
            select pair;
        return pairs.ToLookup(static pair => pair.Volume, static pair => pair.Replica);
    }

    /// <summary>
    /// The node of a member that is neither ready nor down, as after a change of the leader; null if there is none. Such a member does not
    /// count as healthy, so a backup would stop another one, or all.
    /// </summary>
    public static Node? FindUnknownNode(IStoreView view, IEnumerable<Service> services) => services
        .Where(static service => SkepLabels.Of(service).HasReplicatedVolumes)
        .SelectMany(service => view.TasksByService(service.Id))
        .Where(static task => task.IsWanted() && TaskErrors.IsAlive(task.Status))
        .Select(task => view.Get<Node>(task.NodeId))
        .FirstOrDefault(static node => node?.Status?.State == NodeStatus.Types.State.Unknown);

    /// <summary>Whether no member is healthy, and some have retries of their checks left. A backup would stop them all.</summary>
    public static bool IsFailingOver(IStoreView view, Service service) => SkepLabels.Of(service).HasReplicatedVolumes
        && VolumeReplicas.HealthyMembers(view, service).Count == 0
        && view.TasksByService(service.Id).Any(
            task => task.IsWanted() && TaskErrors.IsFailingItsCheck(task.Status) && !TaskFacts.IsUnreachable(view.Get<Node>(task.NodeId)));

    /// <summary>Whether the checks of all members fail for lack of space, which no failover ends.</summary>
    public static bool AreAllDisksFull(IStoreView view, Service service) => view.TasksByService(service.Id)
        .Where(static task => task.IsWanted() && TaskErrors.IsAlive(task.Status))
        .All(static task => TaskErrors.HasFullVolume(task.Status));

    /// <summary>A chosen volume whose member is no longer healthy, so its files may be incomplete; null if there is none.</summary>
    public static string? FindUnhealthy(IStoreView view, StackBackupManifest manifest)
    {
        IEnumerable<string> healthy = StackData.ServicesByStack(view)[manifest.Stack.Name]
            .SelectMany(service => VolumeReplicas.HealthyMembers(view, service)).SelectMany(LocalVolumes.OfSlot);
        return manifest.Volumes.Where(static volume => volume.Replicas.Count > 0).Select(static volume => volume.Name)
            .Except(healthy).FirstOrDefault();
    }

    /// <summary>The manifest with an entry of its own for each replica.</summary>
    public static StackBackupManifest Expand(StackBackupManifest manifest)
    {
        StackBackupManifest expanded = manifest.Clone();
        expanded.Volumes.Add(manifest.Volumes.SelectMany(
            static volume => volume.Replicas,
            static (volume, replica) =>
                new BackedUpVolume(replica) { CopyOf = volume.Name, Snapshot = volume.Snapshot, SizeBytes = volume.SizeBytes }));
        return expanded;
    }

    private static IEnumerable<ulong> SlotsOf(IStoreView view, Service service) => NamedVolumes.SlotsWithOwnVolumes(service.Spec)
        .Union(view.TasksByService(service.Id).Where(static task => task.IsWanted()).Select(static task => task.Slot));

    private static IReadOnlyList<string> VolumesOf(Service service, ulong slot) =>
        LocalVolumes.OfSlot(LocalVolumes.NextTask(service, slot));
}
