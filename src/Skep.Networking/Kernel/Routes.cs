using System.Net;
using Skep.Linux.Netlink;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using static Skep.Linux.Netlink.NetlinkAttributes;

namespace Skep.Networking.Kernel;

/// <summary>Reads and changes routes and rules (rtnetlink(7), linux/fib_rules.h). All methods throw <see cref="IOException"/>.</summary>
internal static class Routes
{
    private const ushort NewRoute = 24, DeleteRoute = 25, GetRoute = 26, NewRule = 32, DeleteRule = 33, GetRule = 34;
    private const int HeaderBytes = 12;
    private const ushort Destination = 1, Link = 4, Gateway = 5, Metric = 6, Table = 15;
    private const ushort GotoTarget = 4, Priority = 6, Mark = 10, Mask = 16, RuleProtocol = 21;
    private const byte MainTable = 254, Unicast = 1, Unreachable = 7, ToTable = 1, Goto = 2, Nop = 3;
    private const uint Invert = 2;

    // Identifies Skep's routes and rules. The number is not assigned to any routing daemon.
    private const byte Protocol = 83;

    /// <summary>Skep's own routes and rules.</summary>
    public static IEnumerable<KernelObject> ListOwn() =>
    [
        .. Dump(GetRoute).Where(static m => m[5] == Protocol && !Find(m.AsSpan(HeaderBytes), Gateway).IsEmpty)
            .Select(static m => new ReturnRoute(Number(m.AsSpan(HeaderBytes), Table), new(Find(m.AsSpan(HeaderBytes), Gateway)))),
        .. Dump(GetRule).Where(static m => Find(m.AsSpan(HeaderBytes), RuleProtocol) is [Protocol]).Select(static m => new RoutingRule(
            m[0] == Rtnetlink.Inet6, Number(m.AsSpan(HeaderBytes), Priority), m[7] == ToTable ? Number(m.AsSpan(HeaderBytes), Mark) : 0)),
    ];

    public static List<HostRoute> ListMain()
    {
        var names = Links.List().Values.ToDictionary(static l => (uint)l.Index, static l => l.Name);
        return [.. Dump(GetRoute).Where(static m => m[4] == MainTable && m[7] == Unicast).Select(m =>
        {
            ReadOnlySpan<byte> all = m.AsSpan(HeaderBytes), gateway = Find(all, Gateway);
            IPAddress destination = m[1] > 0 ? new(Find(all, Destination)) : new IPFamily(m[0] == Rtnetlink.Inet6).Any;
            return new HostRoute(
                new(destination, m[1]), names.GetValueOrDefault(Number(all, Link), ""), gateway.IsEmpty ? null : new(gateway));
        })];
    }

    /// <summary>The subnets of <see cref="SetUnreachable"/>.</summary>
    public static List<IPNetwork> ListUnreachable() =>
    [
        .. Rtnetlink.Dump(GetRoute, Rtnetlink.Inet, HeaderBytes).Where(static m => m[5] == Protocol && m[7] == Unreachable)
            .Select(static m => new IPNetwork(new(Find(m.AsSpan(HeaderBytes), Destination)), m[1])),
    ];

    /// <summary>Keeps packets to an IPv4 subnet from taking the default route while no link has that subnet.</summary>
    public static void SetUnreachable(IPNetwork subnet, bool isPresent)
    {
        byte[] request =
        [
            Rtnetlink.Inet, (byte)subnet.PrefixLength, 0, 0, MainTable, Protocol, 0, Unreachable, 0, 0, 0, 0,
            .. Attribute(Destination, subnet.BaseAddress.GetAddressBytes()), .. Attribute(Metric, (uint)int.MaxValue),
        ];
        Send(isPresent, NewRoute, NetlinkSocket.Replace, DeleteRoute, request);
    }

    public static void Set(ReturnRoute route, Link link, bool isPresent)
    {
        byte[] request =
        [
            Rtnetlink.FamilyOf(route.Peer), 0, 0, 0, 0, Protocol, 0, Unicast, 0, 0, 0, 0,
            .. Attribute(Table, route.Table), .. Attribute(Gateway, route.Peer.GetAddressBytes()), .. Attribute(Link, (uint)link.Index),
        ];
        Send(isPresent, NewRoute, NetlinkSocket.Replace, DeleteRoute, request);
    }

    public static void Set(RoutingRule rule, bool isPresent)
    {
        (byte action, uint flags, byte[] match) = rule.Priority switch
        {
            RoutingRule.Skip => (Goto, Invert,
                [.. Attribute(Mark, Marks.ViaPeer), .. Attribute(Mask, Marks.ViaPeerMask), .. Attribute(GotoTarget, RoutingRule.End)]),
            RoutingRule.Lookup => (ToTable, 0u, [.. Attribute(Mark, rule.Mark), .. Attribute(Table, rule.Mark)]),
            _ => (Nop, 0u, Array.Empty<byte>()),
        };
        byte[] request =
        [
            rule.IPv6 ? Rtnetlink.Inet6 : Rtnetlink.Inet, 0, 0, 0, 0, 0, 0, action, .. BitConverter.GetBytes(flags),
            .. Attribute(Priority, rule.Priority), .. Attribute(RuleProtocol, [Protocol]), .. match,
        ];
        Send(isPresent, NewRule, NetlinkSocket.Create, DeleteRule, request);
    }

    private static IEnumerable<byte[]> Dump(ushort type) =>
        Rtnetlink.Dump(type, 0, HeaderBytes).Where(static m => m[0] is Rtnetlink.Inet or Rtnetlink.Inet6);

    private static void Send(bool isPresent, ushort put, ushort flags, ushort delete, byte[] request)
    {
        if (isPresent)
        {
            Rtnetlink.Put(put, flags, request);
        }
        else
        {
            Rtnetlink.Delete(delete, request);
        }
    }
}
