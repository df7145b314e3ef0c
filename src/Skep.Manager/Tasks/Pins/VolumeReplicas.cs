using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Fault = Skep.V1.StoredVolumeCopy.Types.Fault;

namespace Skep.Manager.Pins;

/// <summary>Which members of a service with the label <c>skep.replicated</c> have its data. Pure.</summary>
internal static class VolumeReplicas
{
    /// <summary>The healthy tasks whose nodes respond, and report no fault of their volumes.</summary>
    public static List<SwarmTask> HealthyMembers(IStoreView view, Service service) =>
    [
        .. from task in view.TasksByService(service.Id)
           let node = view.Get<Node>(task.NodeId)
           where task.IsHealthy(node) && node?.Status?.State == NodeStatus.Types.State.Ready && !HasFault(view, task)
           select task,
    ];

    /// <summary>Whether a volume is that of a present or former slot, and the member of another slot is healthy.</summary>
    public static bool HasHealthyReplica(IStoreView view, string volume) => view.List<Service>()
        .Where(static service => SkepLabels.Of(service).HasReplicatedVolumes)
        .SelectMany(service => HealthyMembers(view, service))
        .Any(member => VolumesOfOtherSlots(member).Contains(volume));

    private static IEnumerable<string> VolumesOfOtherSlots(SwarmTask member) => (member.Spec.Container?.Mounts ?? [])
        .Where(mount => NamedVolumes.IsLocal(mount) && NamedVolumes.IsPerSlot(mount, member))
        .SelectMany(mount => NamedVolumes.NamesInAllSlots(mount, member.ServiceAnnotations))
        .Except(LocalVolumes.OfSlot(member));

    private static bool HasFault(IStoreView view, SwarmTask task) => LocalVolumes.MountedBy(task)
        .Any(volume => StoredVolumes.Find(view, volume)?.CopyOn(task.NodeId) is { Released: false, Fault: not Fault.None });
}
