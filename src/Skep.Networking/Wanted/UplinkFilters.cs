using System.Net;
using System.Net.Sockets;
using Skep.Networking.Model;
using static Skep.Networking.Model.Bpf;

namespace Skep.Networking.Wanted;

/// <summary>
/// The programs that keep plain text off the machine's own links while Skep's firewall rules are missing. The machine's other traffic, such
/// as SSH, passes. Pure.
/// </summary>
internal static class UplinkFilters
{
    private const uint FragmentOfIPv4 = IPHeader + 6, ProtocolOfIPv4 = IPHeader + 9, DestinationOfIPv4 = IPHeader + 16;
    private const uint ProtocolOfIPv6 = IPHeader + 6, DestinationOfIPv6 = IPHeader + 24;
    private const uint IPv4HeaderBytes = 20, IPv6HeaderBytes = 40, IcmpHeaderBytes = 8, FragmentOffsetBits = 0x1fff;

    // With the length of the IP header as the index.
    private const uint SourcePort = IPHeader, DestinationPort = IPHeader + 2;

    /// <summary>Closes the tunnels' port. Inside WireGuard they use IPv4, so nothing listens for IPv6.</summary>
    public static Instruction[] Ingress(int tunnelPort)
    {
        Instruction[] ofUdp =
        [
            Load16(FragmentOfIPv4), .. IfAnyBit(FragmentOffsetBits, Pass),
            SetIndexToIPv4HeaderLength, Load16Indexed(DestinationPort), .. IfEqual((uint)tunnelPort, Drop),
        ];
        return [Load(EtherType), .. IfEqual(IPv4, [Load8(ProtocolOfIPv4), .. IfEqual((uint)ProtocolType.Udp, ofUdp)]), Pass];
    }

    /// <summary>Enforces the <see cref="UplinkPlan"/>. The firewall marks what it lets out, so this examines only the rest.</summary>
    public static Instruction[] Egress(IReadOnlyList<Guarded> guarded) =>
    [
        Load(PacketMark), .. IfAnyBit(uint.MaxValue, Pass),
        Load(EtherType),
        .. IfEqual(IPv4, OfFamily(guarded, Reserved.Transit4, SourceOfIPv4, DestinationOfIPv4)),
        .. IfEqual(IPv6, OfFamily(guarded, Reserved.Transit6, SourceOfIPv6, DestinationOfIPv6)),
        Pass,
    ];

    private static Instruction[] OfFamily(IReadOnlyList<Guarded> guarded, IPNetwork transit, uint source, uint destination)
    {
        bool ipv6 = transit.BaseAddress.IsIPv6();
        IEnumerable<IPNetwork> subnets =
            guarded.OfType<GuardedSubnet>().Select(static g => g.Subnet).Where(subnet => subnet.BaseAddress.IsIPv6() == ipv6);
        IEnumerable<IPAddress> hosts = guarded.OfType<GuardedHost>().Select(static g => g.Address).Where(host => host.IsIPv6() == ipv6);
        PortKey[] ports = [.. guarded.OfType<GuardedPort>().Select(static g => g.Port)];
        return
        [
            .. IfIn(destination, transit, DropSilently),
            .. IfFromAny(source, hosts, [.. DropPorts(ports, ipv6), .. DropQuotedRequests(ipv6), Pass]),
            .. IfIn(source, transit, DropSilently),
            .. subnets.SelectMany(subnet => IfIn(source, subnet, Drop)),
            Pass,
        ];
    }

    private static Instruction[] IfFromAny(uint source, IEnumerable<IPAddress> addresses, Instruction[] body) =>
        [SetIndex(0), .. addresses.SelectMany(address => IfIn(source, address.AsSubnet(), SetIndex(1))), LoadIndex, .. IfEqual(1, body)];

    private static Instruction[] DropPorts(PortKey[] ports, bool ipv6)
    {
        // Only the first fragment of a datagram has its port.
        Instruction forFragments = Array.Exists(ports, static port => port.IsUdp) ? Drop : Pass;
        Instruction[] loadProtocol = ipv6
            ? [SetIndex(IPv6HeaderBytes), Load8(ProtocolOfIPv6), .. IfEqual((uint)ProtocolType.IPv6FragmentHeader, forFragments)]
            : [SetIndexToIPv4HeaderLength, Load16(FragmentOfIPv4), .. IfAnyBit(FragmentOffsetBits, forFragments), Load8(ProtocolOfIPv4)];
        return
        [
            .. loadProtocol,
            .. IfEqual((uint)ProtocolType.Tcp, DropSourcePorts(ports.Where(static port => !port.IsUdp), DropSilently)),
            .. IfEqual((uint)ProtocolType.Udp, DropSourcePorts(ports.Where(static port => port.IsUdp), Drop)),
        ];
    }

    // Without the rules, a peer's request is undeliverable. The ICMP error goes to the client, and quotes the request.
    private static Instruction[] DropQuotedRequests(bool ipv6)
    {
        const uint Quoted4 = DestinationOfIPv4 + IPv4HeaderBytes + IcmpHeaderBytes;
        const uint Quoted6 = DestinationOfIPv6 + IPv6HeaderBytes + IcmpHeaderBytes;
        return ipv6
            ? [Load8(ProtocolOfIPv6), .. IfEqual((uint)ProtocolType.IcmpV6, IfIn(Quoted6, Reserved.Transit6, Drop))]
            : [Load8(ProtocolOfIPv4), .. IfEqual((uint)ProtocolType.Icmp, IfIn(Quoted4, Reserved.Transit4, Drop))];
    }

    private static Instruction[] DropSourcePorts(IEnumerable<PortKey> ports, Instruction verdict)
    {
        // Consecutive ports have the same distance to their positions.
        IEnumerable<IEnumerable<uint>> ranges =
            ports.Select(static port => (uint)port.Port).Order().Index().GroupBy(static p => p.Item - p.Index, static p => p.Item);
        return [Load16Indexed(SourcePort), .. ranges.SelectMany(range => IfBetween(range.First(), range.Last(), verdict)), Pass];
    }
}
