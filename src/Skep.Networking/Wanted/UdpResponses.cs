using System.Net;
using Skep.Networking.Model;

namespace Skep.Networking.Wanted;

/// <summary>
/// Corrects the source address of UDP responses from the machine's own sockets on published ports. A socket on the wildcard address
/// responds from the address that routing prefers. If the request was translated to another one, conntrack would not recognize the
/// response, and would not translate it back. Pure.
/// </summary>
/// <remarks>A map could hold each request's address, but rules cannot change its values, and older versions of nft fail on IPv6.</remarks>
internal static class UdpResponses
{
    /// <summary>The chain for requests, after their translation.</summary>
    public const string RememberChain = "udp_remember";

    /// <summary>The set of the ports on which a process or the relay listens on the wildcard address.</summary>
    public const string Ports = "udp_wildcard_ports";

    private const string SearchChain = "udp_find_source";

    // Conntrack's defaults for the number of flows, and for the longest time that one may be idle.
    private const string Limits = "flags dynamic,timeout; size 262144; timeout 120s;";

    private static readonly string IsPublished = $"ct mark & {Marks.AnyMask | Marks.Published} == {Marks.Published}";

    /// <summary>The flows, as a client's address and port, and the server's: with its address, and without.</summary>
    public static IEnumerable<string> SetDeclarations => IPFamily.Both.SelectMany<IPFamily, string>(static f =>
    [
        $"set udp_flows{f} {{ type {f.Type} . inet_service . {f.Type} . inet_service; {Limits} }}",
        $"set udp_flows_to_any{f} {{ type {f.Type} . inet_service . inet_service; {Limits} }}",
    ]);

    /// <summary>The rules that run before connection tracking. A response from the address of its request stays as it is.</summary>
    public static IEnumerable<string> CorrectSource =>
        from f in IPFamily.Both
        let response = Sides.OfResponse(f)
        select $"{response.FlowToAny} @udp_flows_to_any{f} {response.Flow} != @udp_flows{f} jump {SearchChain}";

    /// <summary>The rules for recognized responses, before their translation. A server may keep sending to a silent client.</summary>
    public static IEnumerable<string> Renew =>
        from f in IPFamily.Both
        let response = Sides.OfResponse(f)
        select $"{response.Flow} @udp_flows{f} ct direction reply update @udp_flows{f} {{ {response.Flow} }} "
            + $"{IsPublished} update @udp_flows_to_any{f} {{ {response.FlowToAny} }}";

    /// <summary>The chains whose rules depend on the machine's addresses.</summary>
    public static Chain[] Chains(HostFacts host) =>
    [
        new(RememberChain, string.Join('\n', IPFamily.Both.Where(f => NeedsCorrection(host, f)).Select(Remember))),

        // No attempt matches if the machine no longer has the request's address.
        new(SearchChain, string.Join('\n', SourcesOf(host).Select(Attempt).Append("drop"))),
    ];

    // Large sets slow down other programs' calls of nft, so they stay empty if the only address is on a link. One on the loopback, as in a
    // routed network, is not the address that requests are translated to.
    private static bool NeedsCorrection(HostFacts host, IPFamily f)
    {
        HashSet<string> bridges = [.. host.EngineBridges];
        string[] links = [.. from a in host.RoutableAddresses where IPFamily.Of(a.Address) == f && !bridges.Contains(a.Link) select a.Link];
        return links.Length > 1 || links is ["lo"];
    }

    // A client may also use the target port directly, on another address. Those flows are known, so their responses stay as they are.
    private static string Remember(IPFamily f)
    {
        var request = Sides.OfRequest(f);
        return $"udp dport @{Ports} update @udp_flows{f} {{ {request.Flow} }} "
            + $"ct direction original {IsPublished} update @udp_flows_to_any{f} {{ {request.FlowToAny} }}";
    }

    private static IEnumerable<IPAddress> SourcesOf(HostFacts host) =>
        [.. host.RoutableAddresses.Select(static a => a.Address), Reserved.Self4, Reserved.Self6];

    private static string Attempt(IPAddress source)
    {
        var f = IPFamily.Of(source);
        return $"{f.Ip} saddr set {source} {Sides.OfResponse(f).Flow} @udp_flows{f} return";
    }

    /// <summary>The fields of a packet that identify its client and its server.</summary>
    private sealed record Sides(string Client, string ServerAddress, string ServerPort)
    {
        public string Flow => $"{Client} . {ServerAddress} . {ServerPort}";

        public string FlowToAny => $"{Client} . {ServerPort}";

        public static Sides OfRequest(IPFamily f) => new($"{f.Ip} saddr . udp sport", $"{f.Ip} daddr", "udp dport");

        public static Sides OfResponse(IPFamily f) => new($"{f.Ip} daddr . udp dport", $"{f.Ip} saddr", "udp sport");
    }
}
