using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Skep.DataPlane.Packets;

/// <summary>
/// The Internet checksum (RFC 1071), computed completely or incrementally (RFC 1624). Sums are kept in the machine's byte order, because
/// reversing the bytes of a one's complement sum gives the sum of the reversed words. Results are in network byte order.
/// </summary>
public static class Checksum
{
    // Four vectors of 128 bits. swarmd is compiled for processors without AVX, so it has no wider ones.
    private const int StepBytes = 64;

    /// <summary>Adds bytes to a sum. If there are several parts, only the last one may have an odd length.</summary>
    public static ulong Add(ulong sum, ReadOnlySpan<byte> data)
    {
        ref byte start = ref MemoryMarshal.GetReference(data);
        int i = 0;
        if (Vector128.IsHardwareAccelerated && data.Length >= StepBytes)
        {
            // Adds 32-bit words in 64-bit lanes, so no carry is lost in fewer than 2^30 steps. The lanes are added whole, and their upper
            // words separately; the difference is the sum of the lower words.
            Vector128<ulong> whole = Vector128<ulong>.Zero, upper = Vector128<ulong>.Zero;
            for (; i <= data.Length - StepBytes; i += StepBytes)
            {
                ref ulong words = ref Unsafe.As<byte, ulong>(ref Unsafe.Add(ref start, i));
                Vector128<ulong> a = Vector128.LoadUnsafe(ref words), b = Vector128.LoadUnsafe(ref words, 2);
                Vector128<ulong> c = Vector128.LoadUnsafe(ref words, 4), d = Vector128.LoadUnsafe(ref words, 6);
                whole += (a + b) + (c + d);
                upper += ((a >>> 32) + (b >>> 32)) + ((c >>> 32) + (d >>> 32));
            }
            sum = AddCarry(sum, Vector128.Sum(whole - (upper << 32) + upper));
        }
        for (; i <= data.Length - sizeof(ulong); i += sizeof(ulong))
        {
            sum = AddCarry(sum, Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref start, i)));
        }
        if (i <= data.Length - sizeof(uint))
        {
            sum = AddCarry(sum, Unsafe.ReadUnaligned<uint>(ref Unsafe.Add(ref start, i)));
            i += sizeof(uint);
        }
        if (i <= data.Length - sizeof(ushort))
        {
            sum = AddCarry(sum, Unsafe.ReadUnaligned<ushort>(ref Unsafe.Add(ref start, i)));
            i += sizeof(ushort);
        }
        if (i < data.Length)
        {
            // A missing last byte counts as 0.
            sum = AddCarry(sum, BitConverter.IsLittleEndian ? data[i] : (uint)data[i] << 8);
        }
        return sum;
    }

    /// <summary>Converts a sum to the checksum for a header.</summary>
    public static ushort Finish(ulong sum)
    {
        ushort folded = (ushort)~Fold(sum);
        return BitConverter.IsLittleEndian ? BinaryPrimitives.ReverseEndianness(folded) : folded;
    }

    /// <summary>Computes the checksum of bytes; 0 if they contain a correct checksum.</summary>
    public static ushort Of(ReadOnlySpan<byte> data) => Finish(Add(0, data));

    /// <summary>Whether the checksum of an IPv4 header without options is valid.</summary>
    /// <param name="header">Its 20 bytes.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool IsValid(ReadOnlySpan<byte> header)
    {
        ref byte start = ref MemoryMarshal.GetReference(header[..IpParser.V4Bytes]);
        ulong a = Unsafe.ReadUnaligned<ulong>(ref start), b = Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref start, 8));
        ulong sum = (uint)a + (a >> 32) + (uint)b + (b >> 32) + Unsafe.ReadUnaligned<uint>(ref Unsafe.Add(ref start, 16));
        sum = (sum & 0xFFFF) + ((sum >> 16) & 0xFFFF) + (sum >> 32);
        return (sum & 0xFFFF) + (sum >> 16) == 0xFFFF;
    }

    /// <summary>The sum of the pseudo header of TCP, UDP and ICMPv6 (RFC 9293, 3.1; RFC 8200, 8.1).</summary>
    /// <param name="source">Source address.</param>
    /// <param name="destination">Destination address, of the same family.</param>
    /// <param name="protocol">Protocol number.</param>
    /// <param name="lengthBytes">Transport header and payload.</param>
    [SkipLocalsInit]
    public static ulong PseudoHeader(IpAddr source, IpAddr destination, byte protocol, int lengthBytes)
    {
        Span<byte> header = stackalloc byte[40];
        int size = source.SizeBytes;
        source.Write(header);
        destination.Write(header[size..]);
        BinaryPrimitives.WriteUInt32BigEndian(header[(2 * size)..], (uint)lengthBytes);
        BinaryPrimitives.WriteUInt32BigEndian(header[(2 * size + 4)..], protocol);
        return Add(0, header[..(2 * size + 8)]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong AddCarry(ulong sum, ulong value)
    {
        sum += value;
        return sum + (sum < value ? 1UL : 0);
    }

    private static ushort Fold(ulong sum)
    {
        sum = (sum & 0xFFFF_FFFF) + (sum >> 32);
        sum = (sum & 0xFFFF_FFFF) + (sum >> 32);
        sum = (sum & 0xFFFF) + (sum >> 16);
        sum = (sum & 0xFFFF) + (sum >> 16);
        return (ushort)((sum & 0xFFFF) + (sum >> 16));
    }
}
