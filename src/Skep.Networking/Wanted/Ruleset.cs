using System.Net;
using Skep.Networking.Model;

namespace Skep.Networking.Wanted;

/// <summary>
/// The fixed part of the nftables table. Services, ports and nodes are only elements of its sets and maps, so neither a packet nor a change
/// costs more when there are more of them. The project's README follows a packet through it.
/// </summary>
/// <remarks>A random slot passes through the packet's mark, because older versions of nft cannot use <c>numgen</c> in a key.</remarks>
internal static class Ruleset
{
    public const string Family = "inet", Name = "skep";

    /// <summary>The chain whose rules depend on the machine's addresses.</summary>
    public const string ReplySourceChain = "udp_reply_source";

    private const string ClampChain = "clamp_mss";
    private const string Bridges = $"\"{Reserved.BridgePrefix}*\"", Transit = $"\"{Reserved.TransitLink}\"";
    private const string OwnLinks = $"\"{Reserved.LinkPrefix}*\"";

    private static readonly string IsOurs = $"ct mark & {Marks.AnyMask} == {Marks.Allowed}";
    private static readonly string IsViaPeer = $"ct mark & {Marks.ViaPeerMask} == {Marks.ViaPeer}";
    private static readonly string MarkReply = $"ct direction reply {IsViaPeer} meta mark set ct mark";
    private static readonly string FromPeer6 = $"iifname {Transit} meta nfproto ipv6 ct direction original {IsViaPeer}";
    private static readonly string ToRouted = $"ip daddr {RouteAddress.Range}";

    /// <summary>Each set's and map's name, and its declaration.</summary>
    public static IReadOnlyList<(string Name, string Declaration)> Sets { get; } =
    [
        Set("uplink", "ifname"),
        Set("guarded_links", "ifname"),
        Set(UdpClients.Ports, "inet_service"),
        Set(UdpResponses.Ports, "inet_service"),
        Set("vpn_tunnel_ports", "inet_service"),
        Set("own_tunnel_port", "inet_service"),
        Set("tunnel_ports", "inet_service"),
        Set("same_bridge", "ifname . ifname"),
        Set("internal", "ifname"),
        Set("engine_bridges", "ifname"),
        Set("gateways", "ipv4_addr"),
        Set("exposed", "ipv4_addr . inet_proto . inet_service"),
        Set("exposed6", "ipv6_addr . inet_proto . inet_service"),
        Set("bound_loopback", "ipv4_addr"),
        Set("bound_targets", "inet_proto . inet_service"),
        Set("on_default_bridge", "ipv4_addr"),
        Map("peer_marks", "type ether_addr : mark"),
        Map("routed", "type ipv4_addr . inet_service : ipv4_addr . inet_service"),
        .. IPFamily.Both.SelectMany<IPFamily, (string, string)>(static f =>
        [
            Set($"peers{f}", f.Type),
            Set($"peer_addresses{f}", $"{f.Type} . {f.Type}"),
            Set($"edge{f}", f.Type),
            Set($"hairpin{f}", $"{f.Type} . {f.Type}"),
            Set($"multihomed{f}", $"ifname . {f.Type}"),
            Set($"guarded_listeners{f}", $"{f.Type} . inet_service"),
            Map($"vips{f}", $"type ifname . {f.Type} : verdict"),
            Map($"backends{f}", $"type {f.Type} . mark : {f.Type}"),
        ]),
        .. Transports.SelectMany<(string P, IPFamily F), (string, string)>(static t =>
        [
            Map($"{t.P}_ports{t.F}", "type inet_service : verdict"),
            Map($"{t.P}_nodes{t.F}", $"type inet_service . mark : {t.F.Type}"),
            Map($"{t.P}_local{t.F}", "type inet_service : verdict"),
            Map($"{t.P}_tasks{t.F}", $"type inet_service . mark : {t.F.Type} . inet_service"),
            Map($"{t.P}_host{t.F}", "type inet_service : inet_service"),
        ]),
    ];

    /// <summary>Each chain's name, its hook if it has one, and its rules.</summary>
    public static IReadOnlyList<(string Name, string? Hook, string[] Rules)> Chains { get; } = [.. Translation(), .. Filters()];

    private static IEnumerable<(string P, IPFamily F)> Transports =>
        from protocol in (string[])["tcp", "udp"] from family in IPFamily.Both select (protocol, family);

    /// <summary>The chain that picks one of a virtual IP's backends.</summary>
    public static Chain PickBackend(IPFamily f, int count) =>
        new($"backends{f}_{count}", $"{PickSlot(count)} dnat {f.Ip} to {f.Ip} daddr . meta mark map @backends{f}");

    /// <summary>The chain that picks the node of one of a port's tasks. The slots of local tasks are not in the map.</summary>
    public static Chain PickNode(string p, IPFamily f, int count) => new(
        $"{p}_nodes{f}_{count}",
        $"jump mark_client\n{PickSlot(count)} dnat {f.Ip} to {p} dport . meta mark map @{p}_nodes{f}\ngoto local_tasks");

    /// <summary>The chain that picks one of a port's local containers.</summary>
    public static Chain PickTask(string p, IPFamily f, int count) => new(
        $"{p}_tasks{f}_{count}",
        $"jump mark_client\n{PickSlot(count)} meta l4proto {p} dnat {f.Ip} addr . port to {p} dport . meta mark map @{p}_tasks{f}");

    /// <summary>The key of a slot in the maps of those chains.</summary>
    public static string Slot(object owner, int slot) => $"{owner} . {Marks.FirstSlot + slot}";

    /// <summary>
    /// A UDP socket on the wildcard address usually replies from the primary address of the link towards the client. A request from a peer
    /// is translated to that address, so that its replies are recognized even if <see cref="UdpResponses"/> has forgotten the client.
    /// </summary>
    public static Chain ReplySource(IEnumerable<(string Link, IPAddress Address)> primaries) => new(
        ReplySourceChain,
        string.Join('\n', primaries.Select(static a =>
        {
            var f = IPFamily.Of(a.Address);
            return ToHost("udp", f, $"fib saddr oifname {Quoted(a.Link)} dnat {f.Ip} to {f.Host(a.Address)}");
        })));

    /// <summary>
    /// Limits the MSS of new TCP connections to what the tunnels carry. A running container keeps its MTU when the uplink's is lowered,
    /// and nothing tells its peers on other nodes that their larger packets are dropped.
    /// </summary>
    public static Chain ClampMss(int mtu) => new(
        ClampChain,
        string.Join('\n', IPFamily.Both.Select(f =>
        {
            int mss = mtu - (f.IsIPv6 ? 40 : 20) - 20; // the headers of IP and TCP
            return $"{f.Match} tcp option maxseg size > {mss} tcp option maxseg size set {mss}";
        })));

    /// <summary>A link's name as a string of nft. Characters that could end the string match no link instead.</summary>
    public static string Quoted(string link) =>
        $"\"{string.Concat(link.Select(static c => c is '"' or '\\' or '*' or < '!' or > '~' ? '?' : c))}\"";

    private static (string, string?, string[])[] Translation() =>
    [
        ("nat_prerouting", "type nat hook prerouting priority -110",
        [
            $"iifname {Transit} goto from_peer",
            $"iifname {Bridges} ip daddr @gateways tcp dport 53 goto dns",
            $"iifname {Bridges} ip daddr @gateways udp dport 53 goto dns",
            "iifname @internal ip daddr @gateways goto built_in",
            $"iifname != @uplink ip daddr {Reserved.BuiltInAddress} goto built_in",
            .. IPFamily.Both.Select(static f => $"iifname . {f.Ip} daddr vmap @vips{f}"),
            "iifname @internal return",
            .. IPFamily.Both.Select(static f => $"iifname @uplink {f.Ip} daddr @edge{f} goto local_tasks"),
            "fib daddr type local goto published",
        ]),
        ("nat_output", "type nat hook output priority -110",
        [
            "ip daddr 127.0.0.0/8 return",
            "ip6 daddr ::1 return",
            "fib daddr type local goto published",
        ]),
        ("dns", null,
        [
            $"ct mark set {Marks.Allowed}",
            $"meta l4proto tcp dnat ip to {Reserved.Dns}",
            $"meta l4proto udp dnat ip to {Reserved.Dns}",
        ]),
        ("built_in", null, [$"meta l4proto tcp ct mark set {Marks.Allowed} dnat ip to {Reserved.BuiltIn}"]),
        ("published", null, [.. Transports.Select(static t => $"{t.F.Match} {t.P} dport vmap @{t.P}_ports{t.F}")]),
        ("local_tasks", null, [.. Transports.Select(static t => $"{t.F.Match} {t.P} dport vmap @{t.P}_local{t.F}")]),
        ("host_task", null,
        [
            "jump mark_client",
            .. IPFamily.Both.Select(static f => ToHost("udp", f, $"fib saddr type local dnat {f.Ip} to {f.Ip} saddr")),
            .. Transports.Select(static t => ToHost(t.P, t.F, "redirect to")),
        ]),
        ("mark_client", null,
        [
            $"iifname {Transit} return",
            $"ct mark set {Marks.Published}",
            $"iifname {Bridges} ct mark set {Marks.PublishedInside}",
            $"iifname @engine_bridges ct mark set {Marks.PublishedInside}",
        ]),
        ("from_peer", null,
        [
            "ct mark set ether saddr map @peer_marks",
            $"ct mark & {Marks.ViaPeerMask} != {Marks.ViaPeer} drop",
            $"{ToRouted} goto from_router",
            $"icmp type echo-request dnat ip to {Reserved.Self4}",
            $"jump {ReplySourceChain}",
            "jump local_tasks",
            $"tcp dport {Reserved.CheckPort} dnat ip to {Reserved.Self4}",
            "drop", // The client retransmits, and by then the peer's table is newer.
        ]),
        ("from_router", null, ["meta l4proto tcp dnat ip addr . port to ip daddr . tcp dport map @routed", "goto no_backend"]),
        ("no_backend", null, ["meta l4proto tcp reject with tcp reset", "reject"]),
        ("nat_postrouting", "type nat hook postrouting priority 90",
        [
            $"oifname {Transit} goto to_peer",
            $"{IsViaPeer} ct original {ToRouted} masquerade", // A container sees its gateway, as for a router on its own node.
            $"ct mark {Marks.Egress} masquerade",
            $"oifname {Bridges} ip saddr 127.0.0.0/8 masquerade", // Podman's own rule needs a mark, which Skep's has replaced.
            $"ct mark {Marks.PublishedInside} masquerade",
            $"oifname @internal {IsOurs} ct mark & {Marks.Published} == {Marks.Published} masquerade", // It has no default route.
            .. IPFamily.Both.Select(static f => $"ct status dnat {f.Ip} saddr . {f.Ip} daddr @hairpin{f} masquerade"),
        ]),

        // The peer cannot reply to a source address that it has itself, or that one of its containers may have.
        ("to_peer", null,
        [
            // Each node has another address for the peer, so connections from the same port of two routers are distinct there.
            $"{ToRouted} snat ip to rt ip nexthop",
            .. from f in IPFamily.Both
               from source in (string[])
               [
                   $"ct mark {Marks.PublishedInside}", "fib saddr type local", $"{f.Ip} saddr . {f.Ip} daddr @peer_addresses{f}",
               ]
               select $"{f.Match} {source} snat {f.Ip} to {Reserved.Anonymous(f.IsIPv6)}",
        ]),
    ];

    private static (string, string?, string[])[] Filters() =>
    [
        ("raw_prerouting", "type filter hook prerouting priority -300", MovedFlows.Rules),

        // Its type makes the kernel route a packet again, because the machine may route by source address.
        ("correct_source", "type route hook output priority -310", [.. UdpResponses.CorrectSource]),
        ("raw_output", "type filter hook output priority -300", MovedFlows.Rules),
        ("prerouting", "type filter hook prerouting priority -150",
        [
            // The engine translates a port on the loopback before the kernel would drop a neighbor's packet to that address.
            "iifname != \"lo\" ip daddr @bound_loopback drop",

            // Podman's bridges have route_localnet, with which a container could reach what listens on the host's loopback.
            $"iifname {Bridges} ip daddr 127.0.0.0/8 drop",
            $"iifname {Bridges} ether daddr {Addresses.GatewayMac.Text()} fib saddr . iif oif missing jump foreign_source",
            .. IPFamily.Both.Select(
                static f => $"udp dport @tunnel_ports iifname != @uplink {f.Ip} saddr @peers{f} fib saddr . iif oif missing drop"),
        ]),

        // Podman gives a container a default route on each network, so a response may leave through another one than its request came.
        ("foreign_source", null,
        [
            .. IPFamily.Both.Select(static f => $"ct direction reply ct status dnat iifname . {f.Ip} saddr @multihomed{f} return"),
            "drop",
        ]),

        // firewalld's reverse path filter for IPv6 has the priority 10, and looks up the route with the packet's mark. A request from a
        // peer passes it only with the peer's mark, and must be routed without. For its reply, it is the other way around.
        ("before_rpfilter", "type filter hook prerouting priority 5", [$"{FromPeer6} meta mark set ct mark"]),
        ("after_rpfilter", "type filter hook prerouting priority 15", [$"{FromPeer6} meta mark set 0", MarkReply]),
        ("route_output", "type route hook output priority -150",
        [
            MarkReply,
            .. UdpResponses.Renew,
            $"{ToRouted} {IsViaPeer} tcp flags & rst == rst meta mark set ct mark", // A reset for a closed socket lacks its mark.
        ]),
        ("input", "type filter hook input priority -10",
        [
            "udp dport @own_tunnel_port goto tunnel_input",
            .. UdpClients.Remember.Select(static rule => $"iifname {Transit} {rule}"),
            "ct state established,related accept",
            $"{IsOurs} accept",
            $"ip daddr {Reserved.Self4} th dport {Reserved.DnsPort}-{Reserved.BuiltInPort} drop",
            $"iifname {Transit} drop",
            "iifname @internal meta l4proto != ipv6-icmp drop",
        ]),
        ("after_nat_input", "type filter hook input priority 110", [$"meta l4proto udp jump {UdpResponses.RememberChain}"]),
        ("tunnel_input", null, ["iifname \"lo\" drop", "ct status dnat drop", "goto only_peers"]),
        ("only_peers", null, [.. IPFamily.Both.Select(static f => $"{f.Ip} saddr @peers{f} accept"), "counter drop"]),
        ("forward", "type filter hook forward priority -10",
        [
            // Such a reply would not be translated back, and the client's reset to its real source would end the connection.
            $"iifname {Bridges} ct state invalid meta l4proto tcp drop",
            "iifname . oifname @same_bridge goto allow",
            "udp dport @tunnel_ports iifname != @uplink oifname @uplink goto only_peers",
            $"{IsOurs} accept",
            $"iifname {Transit} drop",
            "iifname @internal drop",

            // The engine forwards anything that is routed to the target of a published port. The rule cannot name the container, whose
            // address is unknown until it has started.
            "oifname @engine_bridges iifname != @engine_bridges meta l4proto . th dport @bound_targets ct direction original "
                + "ct status & dnat == 0 drop",

            // Podman has no such rule, and Docker's are gone after a flush.
            "oifname @engine_bridges iifname != @engine_bridges ip daddr @on_default_bridge ct direction original "
                + "ct status & dnat == 0 drop",

            // Ports in host mode, which the engine translates.
            $"iifname {Bridges} ct status dnat ct mark set {Marks.Egress} accept",
            $"oifname {Bridges} ct status dnat goto allow",
            $"oifname {OwnLinks} drop",
            $"iifname {Bridges} oifname != @engine_bridges ct state new ct mark set {Marks.Egress} accept",
            $"iifname {Bridges} drop",
        ]),
        ("allow", null, [$"{IsOurs} accept", $"ct mark set {Marks.Allowed}", "accept"]),
        ("output", "type filter hook output priority -10",
        [
            // Only a packet from a process has an owner. The packets of tunnels inherit it from the packet inside, along with the mark.
            $"udp dport @tunnel_ports meta mark != {Marks.Allowed} meta skuid >= 0 drop",
            $"oifname {Transit} {ToRouted} goto router_to_peer",
            $"oifname {Bridges} goto host_to_network",
            $"oifname \"{Reserved.TunnelPrefix}*\" drop", // Any process may bind a socket to a link.
        ]),
        ("router_to_peer", null, [$"meta mark & {Marks.ViaPeerMask} == {Marks.ViaPeer} ct mark set meta mark accept", "goto no_backend"]),
        ("host_to_network", null,
        [
            // While the agent restarts, resolvers retry after a timeout; after a refusal they would fail.
            "icmp type destination-unreachable ct protocol udp ct original proto-dst 53 drop",
            "ct state established,related accept",
            $"meta mark {Marks.Allowed} accept",
            "ip daddr . meta l4proto . th dport @exposed accept",
            "ip6 daddr . meta l4proto . th dport @exposed6 accept",
            "icmpv6 type != echo-request accept",
            "reject with icmpx type admin-prohibited",
        ]),
        ("postrouting", "type filter hook postrouting priority -150",
        [
            // Without the VPN's link, the default route would carry the tunnels in plain text.
            $"udp dport @vpn_tunnel_ports oifname != @uplink oifname != {OwnLinks} fib saddr type local drop",
            "oifname @guarded_links jump no_plain_text",
            $"oifname {Transit} tcp flags & syn == syn tcp option maxseg size set rt mtu",
            $"oifname {Bridges} tcp flags & syn == syn jump {ClampChain}",

            // A peer's mark would route the tunnel's own packet into the tunnel again.
            $"oifname {OwnLinks} meta mark set {Marks.Allowed}",
        ]),

        // Packets that belong into a tunnel, and have lost their routing rule, their link or their conntrack entry.
        ("no_plain_text", null,
        [
            $"ct direction reply {IsViaPeer} drop",
            $"{IsOurs} ip daddr {Reserved.Transit4} drop",
            $"{IsOurs} ip6 daddr {Reserved.Transit6} drop",
            $"ip saddr {Reserved.Self4} ct direction original drop",
            $"ip6 saddr {Reserved.Self6} ct direction original drop",
            .. IPFamily.Both.Select(static f => $"ct state new tcp flags & ack == ack {f.Ip} saddr . tcp sport @guarded_listeners{f} drop"),
            .. UdpClients.DropNewFlows,

            // The error that quotes a peer's request, which arrived before the table was restored.
            $"meta l4proto icmp ct original ip daddr {Reserved.Transit4} drop",
            $"meta l4proto ipv6-icmp ct original ip6 daddr {Reserved.Transit6} drop",
        ]),

        // BridgeGuard and UplinkGuard need a mark, which another firewall may have changed since.
        ("mark_for_filters", "type filter hook postrouting priority 1000",
        [
            $"oifname {Bridges} meta mark set {Marks.Allowed}",
            $"oifname @guarded_links meta mark 0 ct state != invalid meta mark set {Marks.Allowed}",
        ]),
    ];

    private static string PickSlot(int count) => $"meta mark set numgen random mod {count} offset {Marks.FirstSlot}";

    private static string ToHost(string p, IPFamily f, string translation) =>
        $"{f.Match} meta l4proto {p} {translation} : {p} dport map @{p}_host{f}";

    private static (string, string) Set(string name, string type) => (name, $"set {name} {{ type {type}; }}");

    private static (string, string) Map(string name, string type) => (name, $"map {name} {{ {type}; }}");
}
