using System.Net;
using System.Net.NetworkInformation;
using Skep.Networking.Model;

namespace Skep.Networking.Wanted;

/// <summary>One piece of the wanted state. Equal objects mean equal kernel state.</summary>
internal abstract record KernelObject
{
    /// <summary>The kernel holds only one of the objects that have the same identity.</summary>
    public virtual object Identity() => this;
}

/// <summary>An element of an nftables set, or with a value of a map.</summary>
internal sealed record Element(string Set, string Key, string? Value = null) : KernelObject
{
    public override object Identity() => (Set, Key);
}

/// <summary>An nftables chain in addition to those of <see cref="Ruleset"/>, with one rule per line.</summary>
internal sealed record Chain(string Name, string Rules) : KernelObject
{
    public override object Identity() => Name;
}

/// <summary>A VXLAN link.</summary>
/// <param name="Local">The source address of its packets; the wildcard lets routing choose.</param>
/// <param name="Network">The network whose bridge it is a port of; null for the transit link.</param>
/// <param name="Mac">Set for the transit link.</param>
internal sealed record Tunnel(
    string Name, uint Vni, IPEndPoint Local, int Mtu, OverlayNetwork? Network, PhysicalAddress? Mac) : KernelObject
{
    public override object Identity() => (typeof(Tunnel), Name);
}

/// <summary>An entry in a table of a link, which exists only while the link does.</summary>
internal abstract record LinkEntry(string Link) : KernelObject;

/// <summary>The node to which a tunnel sends the frames for a MAC address. Without a node: the entry of the tunnel's bridge.</summary>
internal sealed record Forwarding(string Link, PhysicalAddress Mac, IPEndPoint? Node) : LinkEntry(Link)
{
    public override object Identity() => (Link, Mac, Node is null);
}

/// <summary>A permanent ARP or NDP entry. An overlay's tunnel responds to its containers' requests from these.</summary>
internal sealed record Neighbor(string Link, IPAddress Address, PhysicalAddress Mac) : LinkEntry(Link)
{
    public override object Identity() => (Link, Address);
}

/// <summary>The only route of a routing table: everything goes to one peer.</summary>
internal sealed record ReturnRoute(uint Table, IPAddress Peer) : LinkEntry(Reserved.TransitLink);

/// <summary>A routing policy rule.</summary>
/// <param name="Mark">For <see cref="Lookup"/>: the mark, which is also the number of the routing table.</param>
internal sealed record RoutingRule(bool IPv6, uint Priority, uint Mark = 0) : KernelObject
{
    /// <summary>Unmarked packets skip to <see cref="End"/>, so that they do not pay for one rule per peer.</summary>
    public const uint Skip = 89, Lookup = 90, End = 91;
}

/// <summary>Something on this node needs the kernel's rules. Without it, they are removed.</summary>
internal sealed record Demand(bool IPv6) : KernelObject;

/// <summary>A sysctl of the transit link that is 1 while it is wanted, and otherwise 0.</summary>
internal sealed record TransitSetting(string Name) : KernelObject
{
    /// <summary>The reverse path filter uses a packet's mark: without it, no route leads to a <see cref="RouteAddress"/>.</summary>
    public static TransitSetting ChecksSourceByMark { get; } = new("src_valid_mark");

    /// <summary>Connections may be translated to the loopback. The firewall drops a peer's own packets to it.</summary>
    public static TransitSetting RoutesToLoopback { get; } = new("route_localnet");

    public static TransitSetting[] All => [ChecksSourceByMark, RoutesToLoopback];
}

/// <summary>What tracked connections may lead to. These objects are not installed; <see cref="StaleFlows"/> reads them.</summary>
internal abstract record FlowTarget : KernelObject;

/// <summary>The address of a task that has not ended, or of a gateway.</summary>
internal sealed record LiveAddress(IPAddress Address) : FlowTarget;

internal sealed record VipBackend(IPAddress Vip, IPAddress Task) : FlowTarget;

/// <summary>
/// Where a published port leads: a container, a peer's transit address, or with the wildcard address a socket of the host.
/// </summary>
internal sealed record PortBackend(PortKey Port, IPEndPoint Target) : FlowTarget;

/// <summary>A published port that the kernel translates.</summary>
internal sealed record CapturedPort(PortKey Port, bool IPv6) : FlowTarget;

/// <summary>A part of the <see cref="UplinkPlan"/> that the <see cref="UplinkFilters"/> need.</summary>
internal abstract record Guarded : KernelObject;

/// <summary>A link that has the filters.</summary>
internal sealed record GuardedLink(string Name) : Guarded;

/// <summary>The port of this node's tunnels, which peers reach only through WireGuard.</summary>
internal sealed record GuardedTunnelPort(int Port) : Guarded;

/// <summary>The addresses of containers that respond on published ports.</summary>
internal sealed record GuardedSubnet(IPNetwork Subnet) : Guarded;

/// <summary>An address of the machine, whose packets are dropped only if they come from a <see cref="GuardedPort"/>.</summary>
internal sealed record GuardedHost(IPAddress Address) : Guarded;

internal sealed record GuardedPort(PortKey Port) : Guarded;
