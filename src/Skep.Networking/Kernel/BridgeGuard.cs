using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using Skep.Linux.Netlink;
using Skep.Networking.Model;
using static Skep.Linux.Netlink.NetlinkAttributes;

namespace Skep.Networking.Kernel;

/// <summary>
/// Keeps a network closed while Skep's firewall rules are missing, as after <c>nft flush ruleset</c>. These rules mark each packet that
/// they let into a bridge, and a filter of tc(8), which no flush removes, drops unmarked ones from other subnets. All methods throw
/// <see cref="IOException"/>.
/// </summary>
internal static class BridgeGuard
{
    // linux/rtnetlink.h, pkt_sched.h and pkt_cls.h
    private const ushort NewQdisc = 36, NewFilter = 44, DeleteFilter = 45;
    private const ushort Kind = 1, Options = 2, ProgramLength = 4, Program = 5, ProgramFlags = 8;
    private const uint ClsactHandle = 0xffff_0000, Clsact = 0xffff_fff1, Egress = 0xffff_fff3, DirectAction = 1;
    private const uint PriorityAndAllProtocols = (0x5300 << 16) | 0x0300;
    private const int NoEntry = 2, Invalid = 22, NotSupported = 95;

    // linux/filter.h
    private const ushort Load = 0x20, And = 0x54, JumpIfEqual = 0x15, Return = 0x06;
    private const uint Protocol = 0xffff_f000, Mark = Protocol + 20, Drop = 2, Continue = uint.MaxValue;
    private const uint IPv4 = 0x0800, IPv6 = 0x86dd, SourceOfIPv4 = 26, SourceOfIPv6 = 22;

    public static void Install(Link bridge, OverlayNetwork network)
    {
        Instruction[] program = ProgramOf(network.IPv4.Range, network.IPv6?.Range ?? new(IPAddress.IPv6Any, 0));
        byte[] options =
        [
            .. Attribute(ProgramLength, BitConverter.GetBytes((ushort)program.Length)),
            .. Attribute(Program, MemoryMarshal.AsBytes(program.AsSpan())), .. Attribute(ProgramFlags, DirectAction),
        ];
        try
        {
            Rtnetlink.Put(NewQdisc, NetlinkSocket.Create, [.. Header(bridge, ClsactHandle, Clsact, 0), .. Attribute(Kind, "clsact")]);
            Rtnetlink.Put(NewFilter, NetlinkSocket.Replace, [.. Filter(bridge), .. Nested(Options, options)]);
        }
        catch (IOException e) when (e.HResult is NoEntry or NotSupported)
        {
            // The kernel lacks sch_ingress or cls_bpf. Its networks work, and only the firewall protects them.
        }
    }

    public static void Remove(Link bridge)
    {
        try
        {
            Rtnetlink.Delete(DeleteFilter, Filter(bridge));
        }
        catch (IOException e) when (e.HResult is Invalid or NotSupported)
        {
            // The bridge never had a filter.
        }
    }

    // The network's own addresses pass unmarked: a packet to a virtual IP enters the bridge again before the firewall has marked it.
    private static Instruction[] ProgramOf(IPNetwork four, IPNetwork six) =>
    [
        new(Load, 0, 0, Mark),
        new(And, 0, 0, Marks.AnyMask),
        new(JumpIfEqual, 13, 0, Marks.Allowed), // to Continue
        new(Load, 0, 0, Protocol),
        new(JumpIfEqual, 0, 3, IPv4), // else to IPv6
        .. Compare(SourceOfIPv4, four, word: 0, ifEqual: 8, otherwise: 7), // to Continue, else to Drop
        new(JumpIfEqual, 0, 7, IPv6), // else to Continue
        .. Compare(SourceOfIPv6, six, word: 0, ifEqual: 0, otherwise: 3), // else to Drop
        .. Compare(SourceOfIPv6, six, word: 1, ifEqual: 1, otherwise: 0), // to Continue
        new(Return, 0, 0, Drop),
        new(Return, 0, 0, Continue),
    ];

    // Compares 32 bits of an address in the frame with those of a subnet.
    private static Instruction[] Compare(uint offset, IPNetwork subnet, int word, byte ifEqual, byte otherwise)
    {
        uint mask = (uint)(ulong.MaxValue << (32 - Math.Clamp(subnet.PrefixLength - (32 * word), 0, 32)));
        uint bits = BinaryPrimitives.ReadUInt32BigEndian(subnet.BaseAddress.GetAddressBytes().AsSpan(4 * word));
        return [new(Load, 0, 0, offset + (4 * (uint)word)), new(And, 0, 0, mask), new(JumpIfEqual, ifEqual, otherwise, bits)];
    }

    private static byte[] Filter(Link bridge) => [.. Header(bridge, 1, Egress, PriorityAndAllProtocols), .. Attribute(Kind, "bpf")];

    private static byte[] Header(Link link, uint handle, uint parent, uint info) =>
        [.. MemoryMarshal.AsBytes<uint>([0, (uint)link.Index, handle, parent, info])];

    /// <summary>A jump skips that many instructions.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Operand);
}
