using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Skep.Networking.Kernel;
using Skep.Networking.Model;
using Skep.Node.Addresses;

namespace Skep.Node.DataPaths;

/// <summary>Gathers the facts for <see cref="DataPathChoice"/>. It changes nothing, and sends nothing but DNS queries.</summary>
internal static class DataPathProbe
{
    private const int TemporaryAddressFlag = 0x01;
    private static readonly TimeSpan ResolveTimeout = TimeSpan.FromSeconds(1);

    /// <param name="managers">The other managers, as host:port.</param>
    /// <param name="current">The address of the data path in use.</param>
    public static async Task<DataPathFacts> ReadAsync(
        NodeOptions options, bool isManager, IEnumerable<string> managers, IPAddress? current, CancellationToken ct)
    {
        var facts = new DataPathFacts
        {
            Flag = options.DataPathAddress,
            Port = options.DataPathPort,
            Current = current,
            IsManager = isManager,
        };
        if (facts.Flag == DataPathFlags.None)
        {
            return facts;
        }

        facts = facts with { Links = Links() };
        if (current is not null && facts.LinkWith(current) is not null)
        {
            return facts;
        }

        ConcurrentQueue<string> failures = [];
        IPAddress?[] resolved = await Task.WhenAll(
            managers.Order(StringComparer.Ordinal).Select(manager => ResolveAsync(manager, failures.Enqueue, ct)));
        return facts with
        {
            OwnAddress = isManager ? await OwnAddressAsync(options, facts, failures.Enqueue, ct) : null,
            TowardsManagers =
            [
                .. resolved.OfType<IPAddress>()
                    .Select(manager => facts.LinkWith(manager) is null ? SourceTowards(manager, failures.Enqueue) : IPAddress.Loopback)
                    .OfType<IPAddress>(),
            ],
            Failures = [.. failures],
        };
    }

    private static async Task<IPAddress?> OwnAddressAsync(
        NodeOptions options, DataPathFacts facts, Action<string> failed, CancellationToken ct)
    {
        // A host name may resolve to the loopback here and to another address elsewhere, so it counts only if it names an uplink.
        if (options.AdvertisedRemoteApi is { } advertised && await ResolveAsync(advertised, failed, ct) is { } address
            && (IPAddress.TryParse(HostOf(advertised), out _) || HostOf(advertised) == "localhost"
                || facts.LinkWith(address) is { IsLoopback: false }))
        {
            return address;
        }

        IPAddress listen = ListenAddress.Parse(options.RemoteApi, "--listen-remote-api").Address;
        return ListenAddress.IsWildcard(listen) ? null : listen;
    }

    private static string HostOf(string address) =>
        address.LastIndexOf(':') is > 0 and int colon ? address[..colon].TrimStart('[').TrimEnd(']') : address;

    private static async Task<IPAddress?> ResolveAsync(string hostAndPort, Action<string> failed, CancellationToken ct)
    {
        try
        {
            return (await Dns.GetHostAddressesAsync(HostOf(hostAndPort), ct).WaitAsync(ResolveTimeout, ct)).MinBy(static a => a.IsIPv6());
        }
        catch (Exception e) when (e is SocketException or TimeoutException or ArgumentException)
        {
            // The other managers decide, or the next probe.
            failed($"cannot resolve {HostOf(hostAndPort)}: {e.Message}");
            return null;
        }
    }

    // Connecting a UDP socket only looks up the route.
    private static IPAddress? SourceTowards(IPAddress manager, Action<string> failed)
    {
        try
        {
            using var socket = new Socket(manager.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(manager, DataPath.DefaultPort);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException e)
        {
            failed($"no route to {manager}: {e.Message}");
            return null;
        }
    }

    public static List<MachineLink> Links()
    {
        // Iface Destination Gateway Flags RefCnt Use Metric Mask …
        string? defaultLink = Table("route").Where(static row => row is [_, "00000000", _, _, _, _, _, "00000000", ..])
            .MinBy(static row => long.Parse(row[6], CultureInfo.InvariantCulture))?[0];

        // address index prefix scope flags name
        HashSet<IPAddress> temporary =
        [
            .. Table("if_inet6").Where(static row => (Convert.ToInt32(row[4], 16) & TemporaryAddressFlag) != 0)
                .Select(static row => new IPAddress(Convert.FromHexString(row[0]))),
        ];
        Dictionary<string, LinkFacts> kernel = LinkFacts.Read();
        return
        [
            .. from link in MachineInterfaces.List()
               where !LinkNames.IsSkeps(link.Name)
               let properties = link.GetIPProperties()
               let addresses = properties.UnicastAddresses.Select(static unicast => unicast.Address)
                   .Where(a => !a.IsIPv6LinkLocal && a.GetAddressBytes() is not [169, 254, _, _] && !temporary.Contains(a)).ToList()
               where addresses.Count > 0 && kernel.ContainsKey(link.Name)
               select new MachineLink(link.Name, kernel[link.Name].Mtu, addresses, link.Name == defaultLink)
               {
                   IsVpn = !kernel[link.Name].HasHardwareAddress,
               },
        ];
    }

    /// <summary>The columns of each line of a file in /proc/net; none if the kernel lacks it.</summary>
    internal static IEnumerable<string[]> Table(string name) => File.Exists($"/proc/net/{name}")
        ? File.ReadLines($"/proc/net/{name}").Select(static line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        : [];
}
