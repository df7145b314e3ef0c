using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Skep.Streams.Compaction;

/// <summary>SipHash-2-4 with a result of 128 bits. Nobody who lacks the secret can construct two inputs with the same hash.</summary>
internal readonly struct SipHash(ReadOnlySpan<byte> secret)
{
    public const int SecretBytes = 16;

    private readonly ulong _k0 = BinaryPrimitives.ReadUInt64LittleEndian(secret);
    private readonly ulong _k1 = BinaryPrimitives.ReadUInt64LittleEndian(secret[8..]);

    public (ulong Low, ulong High) Of(ReadOnlySpan<byte> data)
    {
        ulong v0 = _k0 ^ 0x736f6d6570736575, v1 = _k1 ^ 0x646f72616e646f6d ^ 0xee;
        ulong v2 = _k0 ^ 0x6c7967656e657261, v3 = _k1 ^ 0x7465646279746573;
        ulong last = (ulong)data.Length << 56;
        for (int i = 0; i < data.Length % 8; i++)
        {
            last |= (ulong)data[(data.Length & ~7) + i] << (8 * i);
        }

        for (int at = 0; at <= data.Length; at += 8)
        {
            ulong word = at + 8 <= data.Length ? BinaryPrimitives.ReadUInt64LittleEndian(data[at..]) : last;
            v3 ^= word;
            Mix(2, ref v0, ref v1, ref v2, ref v3);
            v0 ^= word;
        }

        v2 ^= 0xee;
        Mix(4, ref v0, ref v1, ref v2, ref v3);
        ulong low = v0 ^ v1 ^ v2 ^ v3;
        v1 ^= 0xdd;
        Mix(4, ref v0, ref v1, ref v2, ref v3);
        return (low, v0 ^ v1 ^ v2 ^ v3);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Mix(int rounds, ref ulong v0, ref ulong v1, ref ulong v2, ref ulong v3)
    {
        for (int i = 0; i < rounds; i++)
        {
            v0 += v1;
            v2 += v3;
            v1 = BitOperations.RotateLeft(v1, 13) ^ v0;
            v3 = BitOperations.RotateLeft(v3, 16) ^ v2;
            v0 = BitOperations.RotateLeft(v0, 32) + v3;
            v2 += v1;
            v1 = BitOperations.RotateLeft(v1, 17) ^ v2;
            v3 = BitOperations.RotateLeft(v3, 21) ^ v0;
            v2 = BitOperations.RotateLeft(v2, 32);
        }
    }
}
