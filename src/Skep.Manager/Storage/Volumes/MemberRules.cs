using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Pins;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;

namespace Skep.Manager.Volumes;

/// <summary>
/// When a service with the label <c>skep.replicated</c> may have fewer members. It keeps its first slots, and they must get the latest
/// data, which only members that run can hand over. Pure.
/// </summary>
internal static class MemberRules
{
    public const string Field = "replicated.replicas";

    /// <summary>Why a service may not get a spec; null if it may.</summary>
    /// <param name="stored">Null if the service does not exist.</param>
    public static string? WhyNot(IStoreView view, ServiceSpec spec, Service? stored)
    {
        if (MembersOf(spec) is not { } members)
        {
            return null;
        }
        if (stored is null || stored.Spec.Replicated is { Replicas: 0 })
        {
            return WhyNotStart(view, spec, members);
        }
        if (!IsLowered(stored, members))
        {
            return null;
        }
        return stored.Spec.IsStopped() ? WhyNotStart(view, spec, members) : WhyNotLower(view, stored, members);
    }

    /// <summary>As <see cref="WhyNot"/>, for an update that is no deployment. A stack's members may be told their number.</summary>
    public static string? WhyNotDirectly(IStoreView view, UpdateServiceRequest request, Service stored)
    {
        // The previous spec tells them the previous number.
        if (request.Rollback == UpdateServiceRequest.Types.Rollback.Previous)
        {
            return stored.PreviousSpec is null ? null : WhyNot(view, stored.PreviousSpec, stored);
        }
        bool isInStack = StackLabels.StackOf(stored.Spec.Annotations) is not null;
        return isInStack && MembersOf(request.Spec) is { } members && IsLowered(stored, members)
            ? "its members may keep waiting for the others: lower their number with swarmctl stack deploy, or swarmctl catalog upgrade"
            : WhyNot(view, request.Spec, stored);
    }

    private static ulong? MembersOf(ServiceSpec spec) =>
        SkepLabels.Requested(spec).HasReplicatedVolumes && spec.Replicated?.Replicas > 0 ? spec.Replicated.Replicas : null;

    private static bool IsLowered(Service stored, ulong members) => stored.Spec.Replicated?.Replicas > members;

    // While no member is healthy, none can hand over, and a restore onto fewer nodes continues this way.
    private static string? WhyNotLower(IStoreView view, Service stored, ulong members)
    {
        HashSet<ulong> healthy = [.. VolumeReplicas.HealthyMembers(view, stored).Select(static task => task.Slot)];
        ulong firstUnhealthy = 1;
        while (healthy.Contains(firstUnhealthy))
        {
            firstUnhealthy++;
        }
        return firstUnhealthy <= members && healthy.Any(slot => slot > members)
            ? $"member {firstUnhealthy} would stay although it is not healthy, and a healthy one would be removed: first repair it, or "
                + "replace its node"
            : null;
    }

    private static string? WhyNotStart(IStoreView view, ServiceSpec spec, ulong members)
    {
        List<(int Slot, string Volume)> omitted =
        [
            .. from mount in (spec.Task?.Container?.Mounts ?? []).Where(NamedVolumes.IsLocal)
               from named in NamedVolumes.NamesInAllSlots(mount, spec.Annotations).Index()
               let slot = named.Index + 1
               where (ulong)slot > members && HasData(view, named.Item)
               select (slot, named.Item),
        ];
        return omitted.Count == 0 ? null
            : $"the latest data may be in {UserText.List(omitted.Select(static copy => copy.Volume))}, which no replica would use: start "
                + $"with {omitted.Max(static copy => copy.Slot)} replicas, and lower that once all are healthy. Only if the service has "
                + "last run without those volumes, or their nodes are lost, delete them with swarmctl volume rm";
    }

    // The removal of a node gives up its data.
    private static bool HasData(IStoreView view, string volume) =>
        StoredVolumes.Find(view, volume)?.Copies.Any(copy => !copy.Released && view.Get<Node>(copy.NodeId) is not null) ?? false;
}
