using System.Runtime.InteropServices;
using Skep.Linux.Netlink;
using Skep.Networking.Model;
using static Skep.Linux.Netlink.NetlinkAttributes;

namespace Skep.Networking.Kernel;

/// <summary>Which of a link's packets a filter sees. The values are the parents in the qdisc <c>clsact</c>.</summary>
internal enum FilterHook : uint
{
    Ingress = 0xffff_fff2,
    Egress = 0xffff_fff3,
}

/// <summary>Sets Skep's filters of tc(8), which no flush of the firewall removes. All methods throw <see cref="IOException"/>.</summary>
internal static class LinkFilters
{
    // linux/rtnetlink.h, pkt_sched.h and pkt_cls.h
    private const ushort NewQdisc = 36, GetQdisc = 38, NewFilter = 44, DeleteFilter = 45;
    private const int HeaderBytes = 20;
    private const ushort Kind = 1, Options = 2, ProgramLength = 4, Program = 5, ProgramFlags = 8;
    private const uint ClsactHandle = 0xffff_0000, Clsact = 0xffff_fff1, DirectAction = 1;
    private const uint PriorityAndAllProtocols = (0x5300 << 16) | 0x0300, OwnHandle = 1, AllHandles = 0;
    private const int NoEntry = 2, Invalid = 22, NotSupported = 95;

    /// <summary>The indexes of the links with the qdisc <c>ingress</c>, which would apply every filter to received packets.</summary>
    public static HashSet<int> ListIngressOnly() =>
    [
        .. Rtnetlink.Dump(GetQdisc, 0, HeaderBytes).Where(static m => Text(m.AsSpan(HeaderBytes), Kind) == "ingress")
            .Select(static m => BitConverter.ToInt32(m, 4)),
    ];

    /// <summary>Replaces the filter atomically. The first one adds a qdisc, and the kernel drops the link's packets meanwhile.</summary>
    /// <returns>False if the kernel lacks sch_ingress or cls_bpf.</returns>
    public static bool TrySet(Link link, FilterHook hook, Instruction[] program)
    {
        byte[] options =
        [
            .. Attribute(ProgramLength, BitConverter.GetBytes((ushort)program.Length)),
            .. Attribute(Program, MemoryMarshal.AsBytes(program.AsSpan())), .. Attribute(ProgramFlags, DirectAction),
        ];
        try
        {
            Rtnetlink.Put(NewQdisc, NetlinkSocket.Create, [.. Header(link, ClsactHandle, Clsact, 0), .. Attribute(Kind, "clsact")]);
            Rtnetlink.Put(NewFilter, NetlinkSocket.Replace, [.. Filter(link, hook, OwnHandle), .. Nested(Options, options)]);
            return true;
        }
        catch (IOException e) when (e.HResult is NoEntry or NotSupported)
        {
            return false;
        }
    }

    /// <summary>Removes the filter. The qdisc stays, because other programs may use it.</summary>
    public static void Remove(Link link, FilterHook hook)
    {
        try
        {
            Rtnetlink.Delete(DeleteFilter, Filter(link, hook, AllHandles));
        }
        catch (IOException e) when (e.HResult is Invalid or NotSupported)
        {
            // The link never had a filter.
        }
    }

    private static byte[] Filter(Link link, FilterHook hook, uint handle) =>
        [.. Header(link, handle, (uint)hook, PriorityAndAllProtocols), .. Attribute(Kind, "bpf")];

    private static byte[] Header(Link link, uint handle, uint parent, uint info) =>
        [.. MemoryMarshal.AsBytes<uint>([0, (uint)link.Index, handle, parent, info])];
}
