using System.Net;
using System.Net.NetworkInformation;
using Skep.Linux.Netlink;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using static Skep.Linux.Netlink.NetlinkAttributes;

namespace Skep.Networking.Kernel;

/// <summary>A network interface, as the kernel reports it.</summary>
/// <param name="Master">The index of its bridge, or 0.</param>
/// <param name="Local">For VXLAN: the source address, or the IPv4 wildcard if there is none, and the port.</param>
/// <param name="CallsFirewall">For a bridge: whether the frames that it forwards pass the IP firewall.</param>
internal sealed record Link(
    int Index, string Name, string Kind, PhysicalAddress Mac, int Mtu, bool IsUp, int Master,
    uint Vni, IPEndPoint Local, bool CallsFirewall, bool Hairpins, bool Learns);

/// <summary>
/// Reads and changes links and their addresses (rtnetlink(7), linux/if_link.h). All methods throw <see cref="IOException"/>.
/// </summary>
internal static class Links
{
    private const ushort NewLink = 16, DeleteLink = 17, GetLink = 18, NewAddress = 20, GetAddress = 22;
    private const int LinkHeaderBytes = 16, AddressHeaderBytes = 8;
    private const ushort Mac = 1, Name = 3, Mtu = 4, Master = 10, Info = 18;
    private const ushort Kind = 1, Data = 2, PortData = 5;
    private const ushort Vni = 1, Local4 = 4, Learning = 7, Proxy = 11, UdpPort = 15, Local6 = 17;
    private const ushort PortHairpin = 4, PortLearning = 8, CallIptables = 36, CallIp6tables = 37;
    private const ushort Address = 1, LocalAddress = 2;
    private const byte Up = 1, NoDuplicateDetection = 2;

    public static Dictionary<string, Link> List() =>
        Rtnetlink.Dump(GetLink, 0, LinkHeaderBytes).Select(Read).DistinctBy(static l => l.Name).ToDictionary(static l => l.Name);

    /// <summary>The addresses of all links, by link index.</summary>
    public static IEnumerable<(int Link, IPAddress Address)> ListAddresses() => Rtnetlink.Dump(GetAddress, 0, AddressHeaderBytes)
        .Where(static m => m[0] is Rtnetlink.Inet or Rtnetlink.Inet6)
        .Select(static m => (BitConverter.ToInt32(m, 4), ReadAddress(m.AsSpan(AddressHeaderBytes))));

    /// <summary>Creates a tunnel that is down. It neither learns nor floods: it sends only what its entries say.</summary>
    public static void Create(Tunnel tunnel)
    {
        byte[] vxlan =
        [
            .. Attribute(Vni, tunnel.Vni), .. Attribute(UdpPort, Rtnetlink.Port(tunnel.Local.Port)),
            .. Attribute(tunnel.Local.Address.IsIPv6() ? Local6 : Local4, tunnel.Local.Address.GetAddressBytes()),
            .. Flag(Learning, false), .. Flag(Proxy, tunnel.Network is not null),
        ];

        // EEXIST is an error here: another link has the VXLAN ID on this port.
        NetlinkSocket.Request(
            NetlinkSocket.Route, NewLink, NetlinkSocket.Create,
            [
                .. Header(0), .. Attribute(Name, tunnel.Name), .. Attribute(Mtu, (uint)tunnel.Mtu),
                .. tunnel.Mac is { } mac ? Attribute(Mac, mac.GetAddressBytes()) : [],
                .. Nested(Info, [.. Attribute(Kind, "vxlan"), .. Nested(Data, vxlan)]),
            ]);
    }

    /// <summary>Changes the source address of a tunnel over IPv4, which keeps its entries and its traffic.</summary>
    public static void SetSource(Link tunnel, IPAddress source) => Change(
        Header(tunnel.Index), Nested(Info, [.. Attribute(Kind, "vxlan"), .. Nested(Data, Attribute(Local4, source.GetAddressBytes()))]));

    /// <summary>Creates a WireGuard link of the kernel. It fails with EOPNOTSUPP if the kernel has none.</summary>
    public static void CreateWireGuard(string name) => NetlinkSocket.Request(
        NetlinkSocket.Route, NewLink, NetlinkSocket.Create,
        [.. Header(0), .. Attribute(Name, name), .. Nested(Info, Attribute(Kind, "wireguard"))]);

    public static void CreateBridge(string name, int mtu) => NetlinkSocket.Request(
        NetlinkSocket.Route, NewLink, NetlinkSocket.Create,
        [.. Header(0, Up), .. Attribute(Name, name), .. Attribute(Mtu, (uint)mtu), .. Nested(Info, Attribute(Kind, "bridge"))]);

    public static void Delete(Link link) => Rtnetlink.Delete(DeleteLink, Header(link.Index));

    public static void SetUp(Link link, int mtu) => Change(Header(link.Index, Up), Attribute(Mtu, (uint)mtu));

    /// <summary>Gives a network's bridge the gateway's MAC address, and passes its frames through the firewall for virtual IPs.</summary>
    public static void ConfigureBridge(Link bridge) => Change(
        Header(bridge.Index, Up),
        [
            .. Attribute(Mac, Addresses.GatewayMac.GetAddressBytes()),
            .. Nested(Info, [.. Attribute(Kind, "bridge"), .. Nested(Data, [.. Flag(CallIptables, true), .. Flag(CallIp6tables, true)])]),
        ]);

    /// <summary>
    /// Makes a tunnel a port of a bridge. The bridge must not learn from it, because its ARP replies have local addresses.
    /// </summary>
    public static void Attach(Link tunnel, Link bridge)
    {
        Change(Header(tunnel.Index), Attribute(Master, (uint)bridge.Index));
        Change(Header(tunnel.Index), Nested(Info, Nested(PortData, Flag(PortLearning, false))));
    }

    /// <summary>
    /// Lets a bridge send frames back to the port that they came from, for a task that reaches itself through a virtual IP.
    /// </summary>
    public static void EnableHairpin(Link port) => Change(Header(port.Index), Nested(Info, Nested(PortData, Flag(PortHairpin, true))));

    public static void AddAddress(Link link, IPAddress address, int prefixLength) => Rtnetlink.Put(
        NewAddress, NetlinkSocket.Create,
        [
            Rtnetlink.FamilyOf(address), (byte)prefixLength, NoDuplicateDetection, 0, .. BitConverter.GetBytes(link.Index),
            .. Attribute(LocalAddress, address.GetAddressBytes()),
        ]);

    private static void Change(byte[] header, byte[] attributes) =>
        NetlinkSocket.Request(NetlinkSocket.Route, NewLink, 0, [.. header, .. attributes]);

    private static byte[] Header(int index, uint flags = 0) =>
        [0, 0, 0, 0, .. BitConverter.GetBytes(index), .. BitConverter.GetBytes(flags), .. BitConverter.GetBytes(flags)];

    private static byte[] Flag(ushort type, bool value) => Attribute(type, [value ? (byte)1 : (byte)0]);

    private static IPAddress ReadAddress(ReadOnlySpan<byte> all) =>
        new(Find(all, LocalAddress) is { IsEmpty: false } local ? local : Find(all, Address));

    private static Link Read(byte[] message)
    {
        ReadOnlySpan<byte> all = message.AsSpan(LinkHeaderBytes), info = Find(all, Info), port = Find(info, PortData);
        string kind = Text(info, Kind);
        ReadOnlySpan<byte> vxlan = kind == "vxlan" ? Find(info, Data) : [];
        ReadOnlySpan<byte> local = Find(vxlan, Local6) is { IsEmpty: false } six ? six : Find(vxlan, Local4);
        return new(
            BitConverter.ToInt32(message, 4), Text(all, Name), kind, new(Find(all, Mac).ToArray()), (int)Number(all, Mtu),
            (BitConverter.ToUInt32(message, 8) & Up) != 0, (int)Number(all, Master), Number(vxlan, Vni),
            new(local.IsEmpty ? IPAddress.Any : new IPAddress(local), (int)BigEndian(vxlan, UdpPort)),
            kind == "bridge" && Find(Find(info, Data), CallIptables) is [1], Find(port, PortHairpin) is [1],
            Find(port, PortLearning) is [1]);
    }
}
