using System.Net;
using System.Net.NetworkInformation;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Wanted;

/// <summary>The wanted state of the transit link, and of the paths to the peers and back. Pure.</summary>
internal static class TransitPlan
{
    public static IEnumerable<KernelObject> OfHost(NodeView view, DataPath path)
    {
        yield return new Tunnel(
            Reserved.TransitLink, Reserved.TransitVni, LocalEnd(view, path), path.Mtu, null, Addresses.TransitMacOf(view.NodeId));
        yield return new Element("uplink", Ruleset.Quoted(path.Uplink));
        yield return new Element("own_tunnel_port", $"{path.Port}");
        yield return new Element("tunnel_ports", $"{path.Port}");
        yield return Ruleset.ClampMss(path.Mtu);
        yield return Ruleset.ReplySource(view.Host.RoutableAddresses.DistinctBy(static a => (a.Link, a.Address.AddressFamily)));
        foreach (Chain chain in UdpResponses.Chains(view.Host))
        {
            yield return chain;
        }
        foreach (string bridge in view.Host.EngineBridges)
        {
            yield return new Element("engine_bridges", Ruleset.Quoted(bridge));
        }
        foreach (IPFamily family in FamiliesOf(view))
        {
            yield return new RoutingRule(family.IsIPv6, RoutingRule.Skip);
            yield return new RoutingRule(family.IsIPv6, RoutingRule.End);
        }
    }

    public static IEnumerable<KernelObject> OfNode(NodeView view, string nodeId)
    {
        foreach (IPAddress edge in Addresses.Parse(view.Nodes.GetValueOrDefault(nodeId)?.EdgeAddresses ?? []))
        {
            yield return new Element($"edge{IPFamily.Of(edge)}", $"{edge}");
        }
        if (view.PeerOf(nodeId) is not { Endpoint: var endpoint } peer)
        {
            yield break;
        }
        PhysicalAddress mac = Addresses.TransitMacOf(nodeId);
        uint mark = peer.Mark;
        if (view.RouteTasksOfNode.ContainsKey(nodeId))
        {
            yield return new Demand(IPv6: false);
            yield return TransitSetting.ChecksSourceByMark;
        }
        foreach (IPAddress source in SourcesOf(peer, view.Encryption))
        {
            yield return new Element($"peers{IPFamily.Of(source)}", $"{source}");
        }
        yield return new Element("tunnel_ports", $"{endpoint.Port}");
        if (view.Path is { IsVpn: true })
        {
            yield return new Element("vpn_tunnel_ports", $"{endpoint.Port}");
        }
        yield return new Element("peer_marks", mac.Text(), $"{mark}");
        yield return new Forwarding(Reserved.TransitLink, mac, endpoint);
        foreach (IPAddress own in Addresses.Parse([.. peer.Entry.Addresses, peer.Entry.TunnelAddress]))
        {
            yield return new Element($"peer_addresses{IPFamily.Of(own)}", $"{own} . {peer.TransitAddress(own.IsIPv6())}");
        }
        foreach (IPFamily family in FamiliesOf(view))
        {
            yield return new Neighbor(Reserved.TransitLink, peer.TransitAddress(family.IsIPv6), mac);
            yield return new ReturnRoute(mark, peer.TransitAddress(family.IsIPv6));
            yield return new RoutingRule(family.IsIPv6, RoutingRule.Lookup, mark);
        }
    }

    /// <summary>Where the tunnels' packets come from. Behind NAT and with WireGuard, routing chooses the address.</summary>
    public static IPEndPoint LocalEnd(NodeView view, DataPath path)
    {
        // A tunnel has one address family, and the addresses inside WireGuard are IPv4.
        if (view.Encryption >= (path.IsIPv6 ? EncryptionPhase.Send : EncryptionPhase.Prepare))
        {
            return new(IPAddress.Any, path.Port);
        }
        return new(view.Host.Has(path.Address) ? path.Address : IPFamily.Of(path.Address).Any, path.Port);
    }

    // During a switch, the peer may be one phase ahead or behind, and routing chooses among its addresses.
    private static IPAddress[] SourcesOf(Peer peer, EncryptionPhase encryption) =>
        encryption is EncryptionPhase.Off or EncryptionPhase.Require
            ? [peer.Endpoint.Address]
            : Addresses.Parse([.. peer.Entry.Addresses, peer.Entry.TunnelAddress, peer.Entry.Wireguard?.Address ?? ""]);

    private static IPFamily[] FamiliesOf(NodeView view) => view.HasTransit6 ? IPFamily.Both : [new(false)];
}
