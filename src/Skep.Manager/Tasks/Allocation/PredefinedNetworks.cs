using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Allocation;

/// <summary>
/// The networks that every cluster has: those that each engine provides, and the ingress network (source: moby/swarmkit
/// manager/manager.go).
/// </summary>
internal static class PredefinedNetworks
{
    // Their drivers in SwarmKit have the same names.
    private static readonly string[] OfEngines = [EngineNetworks.Bridge, EngineNetworks.Host];

    /// <summary>Whether <see cref="Add"/> would add a network.</summary>
    public static bool AreMissing(IStoreView view) => OfEngines.Any(name => IsMissing(view.ByName<Network>(name), name));

    /// <summary>
    /// Adds the missing networks. The ingress network is only added together with the first of the others: if it is missing later, a user
    /// has removed it. A user's network that has one of the names stays unchanged, unless it already represents the engines' own network.
    /// </summary>
    public static void Add(WriteTransaction tx)
    {
        List<Network> present = [.. tx.List<Network>()];
        if (!present.Any(EngineNetworks.IsPredefined) && !present.Any(IngressNetwork.Is) && tx.ByName<Network>(IngressNetwork.Name) is null)
        {
            tx.Create(new Network
            {
                Id = Ids.New(),
                Spec = new()
                {
                    Annotations = new() { Name = IngressNetwork.Name },
                    Ingress = true,
                    DriverConfig = new(),
                    Ipam = new() { Driver = new() },
                },
            });
        }
        foreach (string name in OfEngines)
        {
            Network? known = tx.ByName<Network>(name);
            if (known is null)
            {
                var network = new Network
                {
                    Id = Ids.New(),
                    Spec = new() { Annotations = new() { Name = name }, DriverConfig = new() { Name = name } },
                };
                network.Spec.Annotations.Labels[EngineNetworks.PredefinedLabel] = "true";
                tx.Create(network);
            }
            else if (IsMissing(known, name))
            {
                Network marked = known.Clone();
                marked.Spec.Annotations.Labels[EngineNetworks.PredefinedLabel] = "true";
                tx.Update(marked);
            }
        }
    }

    private static bool IsMissing(Network? network, string name) =>
        network is null || (network.Spec?.DriverConfig?.Name == name && !EngineNetworks.IsPredefined(network));
}
