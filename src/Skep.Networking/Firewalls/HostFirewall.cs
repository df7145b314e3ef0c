using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.Networking.Wanted;

namespace Skep.Networking.Firewalls;

/// <summary>The rules for IPv4 that ufw, firewalld or an administrator have put into the kernel.</summary>
public sealed class HostFirewall
{
    private const string AnyBridge = Reserved.BridgePrefix + "*";

    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);

    private readonly List<FilterChain> _chains;

    /// <param name="iptables">The output of <c>iptables -S</c>.</param>
    /// <param name="nftables">The output of <c>nft --json list table</c> for each table.</param>
    public HostFirewall(string iptables, IEnumerable<string> nftables) =>
        _chains = [IptablesListing.Parse(iptables), .. nftables.SelectMany(NftablesListing.Parse)];

    /// <summary>The nftables rule that lets the connections pass which Skep's own rules have allowed.</summary>
    public static string AcceptRule { get; } = $"ct mark & 0x{Marks.AnyMask:x} == 0x{Marks.Allowed:x} accept";

    /// <summary>The commands that list Skep's own sets and maps, except those that have the addresses of clients.</summary>
    public static IEnumerable<string> CommandsForOwnSets =>
        Ruleset.Sets.Select(static set => $"nft list {set.Declaration.Split(' ')[0]} {Ruleset.Family} {Ruleset.Name} {set.Name}");

    /// <summary>Reads the rules, which needs root.</summary>
    /// <exception cref="IOException">A command failed.</exception>
    public static async Task<HostFirewall> ReadAsync()
    {
        string iptables = await ListIptablesAsync();
        List<string> tables = [];
        foreach (string table in Command.Find("nft") is null ? [] : NftablesListing.Tables(await ListAsync("chains")))
        {
            tables.Add(await ListAsync($"table {table}"));
        }
        return new(iptables, tables);

        // --terse leaves out the elements of sets, of which a block list has millions.
        static Task<string> ListAsync(string what) => Command.RunAsync("nft", ["--json", "--terse", "list", what], "", CommandTimeout);
    }

    /// <summary>The chain that closes a port of this machine on a link; null if the port may be open.</summary>
    /// <param name="protocol"><c>tcp</c> or <c>udp</c>.</param>
    /// <param name="isPublic">Whether it is for anyone, so that a rule which opens all ports to a few addresses does not count.</param>
    public FilterChain? FindClosing(int port, string protocol, string link, bool isPublic)
    {
        var packet = new Dictionary<Field, string>
        {
            [Field.Protocol] = protocol,
            [Field.Port] = $"{port}",
            [Field.InputLink] = link,
            [Field.State] = "new",
            [Field.Status] = "none",
            [Field.SkepMark] = "no",
        };
        return _chains.Find(chain => !chain.IsForward && chain.Drops(packet, isPublic));
    }

    /// <summary>The chains that drop the connections of containers to virtual IPs, or their queries to the node's DNS server.</summary>
    public IEnumerable<FilterChain> FindBlockingNetworks() => _chains.Where(static chain => chain.Kind switch
    {
        FirewallKind.Ufw or FirewallKind.Iptables => false,
        _ when chain.IsForward => chain.Drops(Translated(AnyBridge, "tcp")),
        _ => chain.Drops(new Dictionary<Field, string>(Translated(AnyBridge, "udp")) { [Field.Port] = $"{Reserved.DnsPort}" }),
    });

    /// <summary>The chains that drop the connections from other nodes to the published ports and routes of local containers.</summary>
    public IEnumerable<FilterChain> FindBlockingIngress() =>
        _chains.Where(static chain => chain.IsForward && chain.Drops(Translated(Reserved.TransitLink, "tcp")));

    /// <summary>Whether firewalld drops the traffic between containers, unless their engine puts each bridge into a zone.</summary>
    /// <remarks>Podman's rules for subnets do not count: it has none for internal networks, and a reload deletes the others.</remarks>
    public bool NeedsZoneForBridges() => _chains.Exists(static chain => chain is { Kind: FirewallKind.Firewalld, IsForward: true }
        && chain.Drops(new Dictionary<Field, string>(Translated(AnyBridge, "tcp")) { [Field.Status] = "none" }, isPublic: true));

    private static async Task<string> ListIptablesAsync()
    {
        try
        {
            return await Command.RunAsync("iptables", ["-w", "5", "-S"], "", CommandTimeout);
        }
        catch (IOException)
        {
            // It is not installed, or its table was written with nft. The other tables can still be checked.
            return "";
        }
    }

    private static Dictionary<Field, string> Translated(string link, string protocol) => new()
    {
        [Field.Protocol] = protocol,
        [Field.InputLink] = link,
        [Field.OutputLink] = AnyBridge,
        [Field.State] = "new",
        [Field.Status] = "dnat",
        [Field.SkepMark] = "yes",
    };
}
