using System.Globalization;
using System.Net;
using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Networking.Model;

/// <summary>An overlay network as one node provides it: a bridge of the engine, with a VXLAN link as one of its ports.</summary>
/// <param name="MaxMtu">The limit that the network's options set.</param>
public sealed record OverlayNetwork(string Id, string Name, uint Vni, Subnet IPv4, Subnet? IPv6, bool IsInternal, int MaxMtu)
{
    private const int MinMtu = 576;

    /// <summary>Whether it may carry traffic only while the node requires encryption.</summary>
    public bool IsEncrypted { get; init; }

    public string Bridge => $"{Reserved.BridgePrefix}{Vni:x}";

    public string Tunnel => $"{Reserved.TunnelPrefix}{Vni:x}";

    public IEnumerable<Subnet> Subnets => IPv6 is null ? [IPv4] : [IPv4, IPv6];

    /// <summary>Converts an allocated network.</summary>
    /// <exception cref="NetworkException">Skep's nodes do not support it.</exception>
    public static OverlayNetwork Of(Network network)
    {
        string name = network.Spec?.Annotations?.Name ?? network.Id;
        if (OverlayNetworks.WhyUnsupported(network) is { } why)
        {
            throw new NetworkException($"network {name}: {why}");
        }

        uint Option(string key) => uint.TryParse(
            network.DriverState.Options.GetValueOrDefault(key, "").Split(',')[0], CultureInfo.InvariantCulture, out uint n) ? n : 0;
        Subnet[] subnets =
        [
            .. network.Ipam.Configs.Select(
                c => IPNetwork.TryParse(c.Subnet, out IPNetwork range) && IPAddress.TryParse(c.Gateway, out IPAddress? gateway)
                ? new Subnet(range, gateway)
                : throw new NetworkException($"network {name}: invalid subnet {c.Subnet} or gateway {c.Gateway}"))
                .OrderBy(static s => s.Gateway.IsIPv6()),
        ];
        uint vni = Option(OverlayNetworks.VxlanOption), mtu = Option(OverlayNetworks.MtuOption);
        return vni is 0 or Reserved.TransitVni or >= 1 << 24
            ? throw new NetworkException($"network {name}: VXLAN ID {vni} is invalid or reserved; create the network with another one")
            : new(
                network.Id, name, vni, subnets[0], subnets.ElementAtOrDefault(1), network.Spec!.Internal,
                mtu is >= MinMtu and <= ushort.MaxValue ? (int)mtu : ushort.MaxValue)
            {
                IsEncrypted = OverlayNetworks.IsEncrypted(network),
            };
    }

    public int MtuOn(DataPath path) => Math.Min(MaxMtu, path.Mtu);
}

/// <summary>The addresses of a network in one address family. Every node has the gateway's address.</summary>
public sealed record Subnet(IPNetwork Range, IPAddress Gateway);
