using System.Net;
using Skep.Networking.Model;
using Skep.Networking.Wanted;

namespace Skep.Networking.Kernel;

/// <summary>Reads the machine's facts, and sets its sysctls. All methods throw <see cref="IOException"/>.</summary>
internal static class Host
{
    private const string Four = "/proc/sys/net/ipv4", Six = "/proc/sys/net/ipv6/conf";

    /// <summary>Whether new links get IPv6.</summary>
    public static bool HasIPv6 => Read($"{Six}/default/disable_ipv6") == "0";

    /// <param name="withListeners">False leaves <see cref="HostFacts.Listeners"/> empty.</param>
    public static HostFacts Facts(bool withListeners)
    {
        var links = Links.List().Values.ToDictionary(static l => l.Index);
        return new(
            [.. Links.ListAddresses().Where(a => links.ContainsKey(a.Link)).Select(a => (links[a.Link].Name, a.Address))],
            (withListeners ? Ports(Listeners.Tcp, isUdp: false).Concat(Ports(Listeners.Udp, isUdp: true)) : []).ToHashSet(),
            HasIPv6);
    }

    /// <summary>Enables forwarding, and lets the transit link receive packets from clients that other links lead to.</summary>
    public static void Configure(bool ipv6)
    {
        Write($"{Four}/ip_forward", "1");
        LoosenSourceCheck(Reserved.TransitLink);
        if (ipv6 && Read($"{Six}/all/forwarding") == "0")
        {
            // With forwarding, a link ignores router advertisements, and the machine would lose its default route.
            foreach (Link link in Links.List().Values.Where(static l => l.Master == 0 && Read($"{Six}/{l.Name}/accept_ra") == "1"))
            {
                Write($"{Six}/{link.Name}/accept_ra", "2");
            }
            Write($"{Six}/all/forwarding", "1");
        }
    }

    /// <summary>Lets a link receive packets from addresses that other links lead to.</summary>
    /// <remarks>The kernel uses the higher of the link's setting and the machine's: 0 is off, 1 strict, 2 loose.</remarks>
    public static void LoosenSourceCheck(string link) =>
        Write($"{Four}/conf/{link}/rp_filter", Read($"{Four}/conf/all/rp_filter") == "0" ? "0" : "2");

    public static void RouteLoopbackAddresses(string link) => Write($"{Four}/conf/{link}/route_localnet", "1");

    public static bool HasLink(string link) => Directory.Exists($"{Four}/conf/{link}");

    public static void EnableForwarding(string link) => Write($"{Four}/conf/{link}/forwarding", "1");

    public static void Set(TransitSetting setting, bool isOn) =>
        Write($"{Four}/conf/{Reserved.TransitLink}/{setting.Name}", isOn ? "1" : "0");

    /// <summary>
    /// Loads the module that passes bridged frames through the firewall, without enabling that for the host's other bridges.
    /// </summary>
    public static async Task LoadBridgeFilterAsync()
    {
        const string settings = "/proc/sys/net/bridge";
        if (!Directory.Exists(settings))
        {
            await Command.RunAsync("modprobe", ["br_netfilter"]);
            Array.ForEach(["iptables", "ip6tables", "arptables"], static table => Write($"{settings}/bridge-nf-call-{table}", "0"));
        }
    }

    private static IEnumerable<(PortKey, IPAddress)> Ports(IEnumerable<IPEndPoint> listeners, bool isUdp) =>
        listeners.Select(local => (new PortKey(local.Port, isUdp), local.Address));

    /// <summary>The content of a file in /proc; empty if it does not exist.</summary>
    public static string Read(string path) => File.Exists(path) ? File.ReadAllText(path).Trim() : "";

    private static void Write(string path, string value)
    {
        try
        {
            if (Read(path) != value)
            {
                using var file = new FileStream(path, FileMode.Open, FileAccess.Write);
                file.WriteByte((byte)value[0]);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"cannot set {path} to {value}: {e.Message}", e);
        }
    }
}
