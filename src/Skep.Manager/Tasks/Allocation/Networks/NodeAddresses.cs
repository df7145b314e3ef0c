using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Manager.Allocation;

/// <summary>The addresses of the cluster's machines. A subnet that contains one would hide that machine from the others. Pure.</summary>
internal sealed class NodeAddresses
{
    private readonly Dictionary<string, Node> _nodes = new(StringComparer.Ordinal);

    public void Put(Node node) => _nodes[node.Id] = node;

    public void Remove(string nodeId) => _nodes.Remove(nodeId);

    /// <summary>The subnets of one size that contain such an address.</summary>
    public HashSet<Subnet> SubnetsOfSize(int prefixLength) =>
        [.. _nodes.Values.SelectMany(Of).Select(address => Subnet.Parse($"{address}/{prefixLength}")).OfType<Subnet>()];

    public static IEnumerable<IPAddress> Of(Node node) =>
        ((string?[])[node.Status?.Addr, node.ManagerStatus?.Addr, DataPathLabels.ValueOf(node, DataPathLabels.Endpoint)])
            .Select(static text => IPEndPoint.TryParse(text ?? "", out IPEndPoint? endpoint) ? endpoint.Address : null).OfType<IPAddress>()
            .Concat(DataPathLabels.AddressesOf(node, DataPathLabels.Addresses))
            .Concat(DataPathLabels.AddressesOf(node, DataPathLabels.EdgeAddresses))
            .Select(static address => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
}
