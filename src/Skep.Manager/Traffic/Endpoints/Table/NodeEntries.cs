using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>Validates what a node advertises about its data path, since every other node receives it.</summary>
internal static class NodeEntries
{
    /// <summary>The node's entry; null if it has no valid data path.</summary>
    public static NodeEntry? Of(Node node)
    {
        if (DataPathLabels.EndpointOf(node) is not { } endpoint || EntryAddresses.Unicast(endpoint.Address) is not { } tunnel)
        {
            return null;
        }
        return new()
        {
            NodeId = node.Id,
            Hostname = NodeNames.Of(node),
            TunnelAddress = tunnel,
            TunnelPort = (uint)endpoint.Port,
            Addresses = { AddressesOf(node, DataPathLabels.Addresses).Where(address => address != tunnel) },
            EdgeAddresses = { AddressesOf(node, DataPathLabels.EdgeAddresses) },
        };
    }

    private static IEnumerable<string> AddressesOf(Node node, string label) =>
        DataPathLabels.AddressesOf(node, label).Select(EntryAddresses.Unicast).OfType<string>().Distinct();
}
