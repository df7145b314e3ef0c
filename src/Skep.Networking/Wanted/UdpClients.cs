namespace Skep.Networking.Wanted;

/// <summary>
/// Remembers the UDP clients that reach a process or the relay through a peer while traffic is encrypted. A response that has lost its
/// conntrack entry is a new flow, which would take the default route. Pure.
/// </summary>
internal static class UdpClients
{
    /// <summary>The set of the ports whose clients are remembered.</summary>
    public const string Ports = "guarded_udp_ports";

    // As long as conntrack keeps an idle flow by default. The kernel limits each set to 65,535 elements.
    public static IEnumerable<string> SetDeclarations => IPFamily.Both.Select(static f =>
        $"set udp_clients{f} {{ type {f.Type} . inet_service . inet_service; flags dynamic,timeout; timeout 120s; }}");

    /// <summary>The rules for the translated requests of peers.</summary>
    public static IEnumerable<string> Remember =>
        IPFamily.Both.Select(static f => $"udp dport @{Ports} update @udp_clients{f} {{ {f.Ip} saddr . udp sport . udp dport }}");

    /// <summary>The rules for the packets that leave through the machine's own links.</summary>
    public static IEnumerable<string> DropNewFlows =>
        IPFamily.Both.Select(static f => $"ct state new {f.Ip} daddr . udp dport . udp sport @udp_clients{f} drop");
}
