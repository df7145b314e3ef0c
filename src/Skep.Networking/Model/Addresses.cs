using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Skep.Networking.Model;

/// <summary>Parses IP addresses, and derives MAC addresses.</summary>
public static class Addresses
{
    /// <summary>The MAC address of every network's bridge on every node. It never crosses a tunnel.</summary>
    internal static PhysicalAddress GatewayMac { get; } = new([0x02, 0x53, 0x4b, 0, 0, 1]);

    public static bool IsIPv6(this IPAddress address) => address.AddressFamily == AddressFamily.InterNetworkV6;

    public static IPAddress? OfFamily(this IEnumerable<IPAddress> addresses, bool ipv6) =>
        addresses.FirstOrDefault(a => a.IsIPv6() == ipv6);

    /// <summary>
    /// The valid addresses among the texts, without prefix lengths and scopes. Text from other nodes reaches the firewall only through
    /// this.
    /// </summary>
    public static IPAddress[] Parse(IEnumerable<string> texts) =>
    [
        .. texts.Select(static t => IPAddress.TryParse(t.Split('/')[0], out IPAddress? a) ? new IPAddress(a.GetAddressBytes()) : null)
            .OfType<IPAddress>(),
    ];

    /// <summary>The MAC address of a container. Engines that do not accept one derive the same.</summary>
    public static PhysicalAddress MacOf(IPAddress ipv4) => new([0x02, 0x42, .. ipv4.GetAddressBytes()]);

    /// <summary>Formats a MAC address as <c>02:42:0a:00:01:03</c>.</summary>
    public static string Text(this PhysicalAddress mac) => string.Join(':', mac.GetAddressBytes().Select(static b => $"{b:x2}"));

    /// <summary>The subnet that has only this address.</summary>
    internal static IPNetwork AsSubnet(this IPAddress address) => new(address, address.IsIPv6() ? 128 : 32);

    /// <summary>The MAC address of a node's transit link.</summary>
    internal static PhysicalAddress TransitMacOf(string nodeId)
    {
        byte[] mac = SHA256.HashData(Encoding.UTF8.GetBytes(nodeId))[..6];
        mac[0] = (byte)((mac[0] & 0xfc) | 0x02); // unicast, locally administered
        return new(mac);
    }
}
