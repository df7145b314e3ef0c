using Docker.Swarmkit.V1;
using Skep.Manager.Allocation;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Orchestration;

/// <summary>Finds the networks that a service's next task will have.</summary>
internal static class ServiceNetworks
{
    /// <summary>The networks of a spec. One that is not allocated yet gets a provisional allocation.</summary>
    public static List<Network> Of(IStoreView view, ServiceSpec? spec) =>
    [
        .. SpecReferences.NetworksOf(spec).Select(n => view.Get<Network>(n.Target) ?? view.ByName<Network>(n.Target)).OfType<Network>()
            .Select(static n => NetworkTable.IsAllocated(n) ? n : new NetworkTable().Allocate(n, out _) ?? n),
    ];
}
