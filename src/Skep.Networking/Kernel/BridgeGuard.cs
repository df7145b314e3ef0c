using System.Net;
using Skep.Networking.Model;
using static Skep.Networking.Model.Bpf;

namespace Skep.Networking.Kernel;

/// <summary>
/// Keeps a network closed while Skep's firewall rules are missing, as after <c>nft flush ruleset</c>. These rules mark each packet that
/// they let into a bridge, and a filter drops unmarked ones from other subnets.
/// </summary>
internal static class BridgeGuard
{
    /// <summary>If the kernel has no such filters, its networks work, and only the firewall protects them.</summary>
    /// <exception cref="IOException">A request failed.</exception>
    public static void Install(Link bridge, OverlayNetwork network) =>
        _ = LinkFilters.TrySet(bridge, FilterHook.Egress, ProgramOf(network.IPv4.Range, network.IPv6?.Range));

    // The network's own addresses pass unmarked: a packet to a virtual IP enters the bridge again before the firewall has marked it.
    private static Instruction[] ProgramOf(IPNetwork four, IPNetwork? six) =>
    [
        Load(PacketMark), And(Marks.AnyMask), .. IfEqual(Marks.Allowed, Pass),
        Load(EtherType),
        .. IfEqual(IPv4, [.. IfIn(SourceOfIPv4, four, Pass), Drop]),
        .. six is null ? [] : IfEqual(IPv6, [.. IfIn(SourceOfIPv6, six.Value, Pass), Drop]),
        Pass,
    ];
}
