using System.Net;
using System.Net.Sockets;

namespace Skep.Networking.Model;

/// <summary>The local end of a node's tunnels.</summary>
/// <param name="Address">The address that other nodes send to. Behind NAT, it is not one of the machine's.</param>
/// <param name="Port">The UDP port.</param>
/// <param name="Uplink">The link that carries the tunnels.</param>
/// <param name="UplinkMtu">That link's MTU.</param>
public sealed record DataPath(IPAddress Address, int Port, string Uplink, int UplinkMtu)
{
    public const int DefaultPort = 4789, DefaultWireGuardPort = 4244;

    private const int VxlanOverhead = 50, VxlanOverhead6 = 70, WireGuardOverhead = 80;

    /// <summary>Whether the uplink has no hardware address, like that of a VPN. The tunnels then never use another link.</summary>
    public bool IsVpn { get; init; }

    /// <summary>The MTU of the WireGuard link while the tunnels send through it; otherwise null.</summary>
    public int? WireGuardMtu { get; init; }

    public bool IsIPv6 => Address.AddressFamily == AddressFamily.InterNetworkV6;

    /// <summary>The bytes of the outer IP, UDP and VXLAN headers and the inner Ethernet header, and those of WireGuard.</summary>
    public int Overhead => (WireGuardMtu, IsIPv6) switch
    {
        (not null, _) => VxlanOverhead + WireGuardOverhead,
        (_, true) => VxlanOverhead6,
        _ => VxlanOverhead,
    };

    /// <summary>The MTU inside the tunnels.</summary>
    public int Mtu => WireGuardMtu is { } link ? link - VxlanOverhead : Math.Min(UplinkMtu, 9000) - Overhead;
}
