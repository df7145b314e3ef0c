using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;

namespace Skep.Networking.Model;

/// <summary>struct sock_filter. A jump skips that many instructions.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Operand);

/// <summary>Builds classic BPF programs (linux/filter.h). They have two registers: the accumulator, and an index.</summary>
internal static class Bpf
{
    public const int MaxInstructions = 4096;

    /// <summary>Special offsets for <see cref="Load"/>.</summary>
    public const uint EtherType = 0xffff_f000, PacketMark = EtherType + 20;

    /// <summary>Offsets that hold on links with and without an Ethernet header.</summary>
    public const uint IPHeader = 0xfff0_0000, SourceOfIPv4 = IPHeader + 12, SourceOfIPv6 = IPHeader + 8;

    /// <summary>Values of <see cref="EtherType"/>.</summary>
    public const uint IPv4 = 0x0800, IPv6 = 0x86dd;

    private const ushort Jump = 0x05, JumpIfEqual = 0x15, JumpIfGreater = 0x25, JumpIfAtLeast = 0x35, JumpIfAnyBit = 0x45;

    /// <summary>The verdicts of a filter of tc(8). <see cref="Pass"/> leaves the packet to the next filter.</summary>
    public static readonly Instruction Drop = Return(2), Pass = Return(uint.MaxValue);

    /// <summary>
    /// Drops a packet as if the network had lost it (TC_ACT_STOLEN). A local TCP socket takes <see cref="Drop"/> for a full queue, and
    /// gives up its connection after 7 seconds.
    /// </summary>
    public static readonly Instruction DropSilently = Return(4);

    public static readonly Instruction LoadIndex = Statement(0x87, 0), SetIndexToIPv4HeaderLength = Statement(0xb1, IPHeader);

    public static Instruction Load(uint offset) => Statement(0x20, offset);

    public static Instruction Load16(uint offset) => Statement(0x28, offset);

    public static Instruction Load8(uint offset) => Statement(0x30, offset);

    public static Instruction Load16Indexed(uint offset) => Statement(0x48, offset);

    public static Instruction SetIndex(uint value) => Statement(0x01, value);

    public static Instruction And(uint mask) => Statement(0x54, mask);

    public static Instruction Return(uint value) => Statement(0x06, value);

    public static Instruction[] IfEqual(uint value, params Instruction[] body) => If(JumpIfEqual, value, body);

    public static Instruction[] IfAnyBit(uint mask, params Instruction[] body) => If(JumpIfAnyBit, mask, body);

    public static Instruction[] IfBetween(uint first, uint last, Instruction statement) =>
        If(JumpIfAtLeast, first, [new(JumpIfGreater, 1, 0, last), statement]);

    /// <summary>Runs the body if the address at an offset is in a subnet. It overwrites the accumulator.</summary>
    public static Instruction[] IfIn(uint offset, IPNetwork subnet, params Instruction[] body)
    {
        byte[] address = subnet.BaseAddress.GetAddressBytes();
        for (int start = 0; 8 * start < subnet.PrefixLength; start += sizeof(uint))
        {
            int bits = subnet.PrefixLength - (8 * start);
            Instruction[] mask = bits < 32 ? [And(uint.MaxValue << (32 - bits))] : [];
            body = [Load(offset + (uint)start), .. mask, .. IfEqual(BinaryPrimitives.ReadUInt32BigEndian(address.AsSpan(start)), body)];
        }
        return body;
    }

    // Only an unconditional jump can skip more than 255 instructions.
    private static Instruction[] If(ushort jump, uint operand, Instruction[] body) => body.Length <= byte.MaxValue
        ? [new(jump, 0, (byte)body.Length, operand), .. body]
        : [new(jump, 1, 0, operand), Statement(Jump, (uint)body.Length), .. body];

    private static Instruction Statement(ushort code, uint operand) => new(code, 0, 0, operand);
}
