using System.Net;

namespace Skep.Networking.Model;

/// <summary>The link names, addresses and ports that Skep uses on every node. The addresses are meaningful on one node only.</summary>
public static class Reserved
{
    /// <summary>The prefix of the names of all links.</summary>
    public const string LinkPrefix = "sk-";

    public const string BridgePrefix = "sk-b";

    public const string TunnelPrefix = "sk-v";

    /// <summary>The VXLAN link that carries connections to published ports between nodes.</summary>
    public const string TransitLink = "sk-transit";

    /// <summary>The WireGuard link that carries all tunnels while traffic is encrypted.</summary>
    public const string WireGuardLink = "sk-wg";

    /// <summary>The ID that managers reserve for the ingress network.</summary>
    public const uint TransitVni = 4096;

    /// <summary>The port of <see cref="Dns"/> and <see cref="BuiltIn"/> is privileged, so no task can take it during a restart.</summary>
    public const int DnsPort = 653;

    public const int BuiltInPort = 654;

    /// <summary>A closed port that peers connect to through the transit link or WireGuard, to check their tunnels.</summary>
    internal const int CheckPort = 652;

    /// <summary>Peers have the numbers from this one to <see cref="LastPeer"/>.</summary>
    internal const uint FirstPeer = 16, LastPeer = 16_382;

    public static IPNetwork Transit4 { get; } = IPNetwork.Parse("169.254.64.0/18");

    public static IPNetwork Transit6 { get; } = IPNetwork.Parse("fd53:6b65:7000::/112");

    /// <summary>The node's own address on the transit link.</summary>
    public static IPAddress Self4 { get; } = TransitAddress(1, ipv6: false);

    public static IPAddress Self6 { get; } = TransitAddress(1, ipv6: true);

    /// <summary>Where containers reach built-in services. TCP connections to any port are redirected to <see cref="BuiltIn"/>.</summary>
    public static IPAddress BuiltInAddress { get; } = TransitAddress(3, ipv6: false);

    /// <summary>Where queries to port 53 of a network's gateway are redirected. The address may not exist yet.</summary>
    public static IPEndPoint Dns => new(Self4, DnsPort);

    public static IPEndPoint BuiltIn => new(Self4, BuiltInPort);

    internal static bool IsOwnLink(string name) => name.StartsWith(LinkPrefix, StringComparison.Ordinal);

    /// <summary>Replaces a source address that the other node may have, too. No node has this one.</summary>
    internal static IPAddress Anonymous(bool ipv6) => TransitAddress(2, ipv6);

    internal static IPAddress TransitAddress(uint number, bool ipv6)
    {
        byte[] bytes = (ipv6 ? Transit6 : Transit4).BaseAddress.GetAddressBytes();
        bytes[^2] |= (byte)(number >> 8);
        bytes[^1] = (byte)number;
        return new IPAddress(bytes);
    }
}
