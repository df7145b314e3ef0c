using Skep.Networking.Firewalls;

namespace Skep.Node.Preflight;

/// <summary>A port that other machines must reach.</summary>
/// <param name="Flag">The flag that sets it.</param>
/// <param name="Links">It is closed if it is closed on all of them.</param>
internal sealed record InboundPort(string Flag, int Number, string Protocol, IReadOnlyList<string> Links)
{
    public bool IsRouter => Flag.StartsWith("--router-", StringComparison.Ordinal);

    /// <summary>Not for WireGuard, whose own packets open the firewall for the responses.</summary>
    public bool IsPlainTunnel => Flag == "--data-path-port";

    public override string ToString() => $"{Number}/{Protocol}";
}

/// <param name="HasPeers">Whether the node knows of another one. A single node works without its tunnels.</param>
internal sealed record FirewallNeeds(IReadOnlyList<InboundPort> Ports, bool HasDataPath, bool HasPeers, bool HasPodman);

/// <summary>Checks that the machine's firewall lets the node's traffic pass, and gives the commands that open it. Pure.</summary>
internal static class FirewallCheck
{
    public const string Name = "firewall";

    private const string NoZone = "firewalld drops the traffic between Podman's containers. To allow it: "
        + "sudo firewall-cmd --permanent --zone=trusted --add-interface=sk-b+ && sudo firewall-cmd --reload";

    public static CheckResult Decide(HostFirewall firewall, FirewallNeeds needs)
    {
        List<(InboundPort Port, FilterChain By)> closed =
        [
            .. from port in needs.Ports
               let chains = port.Links.Select(link => firewall.FindClosing(port.Number, port.Protocol, link, port.IsRouter)).ToList()
               where chains.Count > 0 && !chains.Contains(null)
               select (port, chains[0]!),
        ];
        string? ofNetworks = null, ofIngress = null;
        if (needs.HasDataPath)
        {
            ofNetworks = DescribeDropped([.. firewall.FindBlockingNetworks()], "overlay networks")
                ?? (needs.HasPodman && firewall.NeedsZoneForBridges() ? NoZone : null);
            ofIngress = DescribeDropped([.. firewall.FindBlockingIngress()], "published ports and routes from other nodes");
        }
        string[] problems = [.. ((string?[])[ofNetworks ?? ofIngress, DescribeClosed(closed)]).OfType<string>()];
        if (problems.Length == 0)
        {
            return new(Name, CheckLevel.Ok, "no rule on this machine is known to block the node's traffic");
        }
        string? ofPeers = needs.HasPeers ? ofIngress ?? DescribeClosed(closed.FindAll(static c => c.Port.IsPlainTunnel)) : null;
        return new(Name, CheckLevel.Warning, string.Join(". Also, ", problems))
        {
            WhyNoNetworks = ofNetworks ?? ofPeers,
            WhyRouterIsClosed = DescribeClosed(closed.FindAll(static c => c.Port.IsRouter)),
        };
    }

    private static string? DescribeDropped(FilterChain[] chains, string what)
    {
        IEnumerable<string> fixes = chains.Select(static chain => chain.Kind == FirewallKind.Firewalld
            ? "set StrictForwardPorts=no in /etc/firewalld/firewalld.conf, and run sudo firewall-cmd --reload"
            : $"sudo nft 'insert rule {chain.Table} {chain.Name} {HostFirewall.AcceptRule}'");
        return chains.Length == 0
            ? null
            : $"{NameOf(chains[0])} drops the traffic of {what}. To allow it{SaveHint(chains[0])}: {string.Join(" && ", fixes.Distinct())}";
    }

    private static string? DescribeClosed(List<(InboundPort Port, FilterChain By)> closed)
    {
        IEnumerable<string> texts =
            from port in closed
            group port.Port by port.By into ports
            let list = string.Join(", ", ports.Select(static port => $"{port} ({port.Flag})"))
            select $"{NameOf(ports.Key)} blocks {list}. To open{SaveHint(ports.Key)}: {string.Join(" && ", Commands(ports.Key, ports))}";
        return closed.Count == 0 ? null : string.Join(". Also, ", texts);
    }

    private static IEnumerable<string> Commands(FilterChain chain, IEnumerable<InboundPort> ports) => chain.Kind switch
    {
        FirewallKind.Ufw => ports.Select(static port => $"sudo ufw allow {port}"),
        FirewallKind.Firewalld =>
            [$"sudo firewall-cmd --permanent{string.Concat(ports.Select(static p => $" --add-port={p}"))}", "sudo firewall-cmd --reload"],
        FirewallKind.Iptables => ports.Select(static port => $"sudo iptables -I INPUT -p {port.Protocol} --dport {port.Number} -j ACCEPT"),
        _ => ports.Select(port => $"sudo nft insert rule {chain.Table} {chain.Name} {port.Protocol} dport {port.Number} accept"),
    };

    private static string SaveHint(FilterChain chain) =>
        chain.Kind is FirewallKind.Ufw or FirewallKind.Firewalld ? "" : " (also add this to your saved rules)";

    private static string NameOf(FilterChain chain) =>
        chain.Kind == FirewallKind.Nftables ? $"the nftables table {chain.Table}" : chain.Kind.ToString().ToLowerInvariant();
}
