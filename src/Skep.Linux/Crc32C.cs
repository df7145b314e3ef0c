using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Skep.Linux;

/// <summary>CRC-32C (Castagnoli, as in iSCSI, RFC 3720), hardware-accelerated if possible.</summary>
public static class Crc32C
{
    /// <summary>The checksum of the bytes, or of two concatenated spans.</summary>
    public static uint Compute(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default) =>
        ~Append(Append(uint.MaxValue, first), second);

    private static uint Append(uint crc, ReadOnlySpan<byte> data)
    {
        // A binary that is compiled ahead of time tests for the instruction at run time: once here, but at each call of BitOperations.
        if (Sse42.X64.IsSupported)
        {
            ulong wide = crc;
            foreach (ulong word in MemoryMarshal.Cast<byte, ulong>(data))
            {
                wide = Sse42.X64.Crc32(wide, word);
            }

            crc = (uint)wide;
            foreach (byte b in data[(data.Length & ~(sizeof(ulong) - 1))..])
            {
                crc = Sse42.Crc32(crc, b);
            }

            return crc;
        }

        while (data.Length >= sizeof(ulong))
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(data));
            data = data[sizeof(ulong)..];
        }

        foreach (byte b in data)
        {
            crc = BitOperations.Crc32C(crc, b);
        }

        return crc;
    }
}
