using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Skep.Sketches;

/// <summary>
/// One block of 256 bits. It has eight lanes of 32 bits, and each key sets one bit in each lane. The salts and the choice of bits follow
/// Parquet (parquet-format, BloomFilter.md). All implementations have the same result: AVX2, SSE2 (lookups only), portable
/// <see cref="Vector256"/>, and scalar.
/// </summary>
internal static class SplitBlock
{
    public const int Lanes = 8;
    public const int SizeBytes = 32;

    private static readonly uint[] Salts =
        [0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d, 0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31];

    private static Vector256<uint> SaltVector
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Vector256.Create(0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d, 0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Set(ref uint block, uint key)
    {
        if (Vector256.IsHardwareAccelerated || Avx2.IsSupported)
        {
            (Vector256.LoadUnsafe(ref block) | Mask(key)).StoreUnsafe(ref block);
        }
        else
        {
            SetScalar(ref block, key);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool Has(ref uint block, uint key)
    {
        if (Avx2.IsSupported)
        {
            return Avx.TestC(Vector256.LoadUnsafe(ref block), Mask(key));
        }
        if (Sse2.IsSupported)
        {
            Vector128<uint> low = MaskSse2(Vector128.Create(0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d), key);
            Vector128<uint> high = MaskSse2(Vector128.Create(0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31), key);
            return (Vector128.AndNot(low, Vector128.LoadUnsafe(ref block)) | Vector128.AndNot(high, Vector128.LoadUnsafe(ref block, 4)))
                == Vector128<uint>.Zero;
        }
        return Vector256.IsHardwareAccelerated
            ? Vector256.AndNot(MaskPortable(key), Vector256.LoadUnsafe(ref block)) == Vector256<uint>.Zero
            : HasScalar(ref block, key);
    }

    /// <summary>The same for a key in memory, from where the processor can load it directly into all lanes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static unsafe bool Has(uint* block, uint* key) => Avx2.IsSupported
        ? Avx.TestC(Vector256.Load(block), Mask(Avx2.BroadcastScalarToVector256(key)))
        : Has(ref *block, *key);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<uint> Mask(Vector256<uint> key) =>
        Avx2.ShiftLeftLogicalVariable(Vector256<uint>.One, Vector256.ShiftRightLogical(SaltVector * key, 27));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<uint> Mask(uint key) => Avx2.IsSupported
        ? Mask(Vector256.Create(key))
        : MaskPortable(key);

    // There is no portable instruction that shifts each lane by another amount. Instead, 2^n is made as a float with the exponent n and
    // converted to an integer.
    internal static Vector256<uint> MaskPortable(uint key)
    {
        Vector256<uint> exponents = Vector256.ShiftRightLogical(SaltVector * Vector256.Create(key), 27) + Vector256.Create(127u);
        return Vector256.ConvertToUInt32(Vector256.ShiftLeft(exponents, 23).AsSingle());
    }

    // As in MaskPortable. The conversion is signed: 2^31 overflows, and the result of an overflow is 0x80000000, which is the wanted bit.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<uint> MaskSse2(Vector128<uint> salts, uint key)
    {
        Vector128<uint> exponents = ((salts * Vector128.Create(key)) >>> 27) + Vector128.Create(127u);
        return Sse2.ConvertToVector128Int32WithTruncation((exponents << 23).AsSingle()).AsUInt32();
    }

    internal static uint LaneMask(uint key, int lane) => 1u << (int)((key * Salts[lane]) >> 27);

    internal static void SetScalar(ref uint block, uint key)
    {
        for (int lane = 0; lane < Lanes; lane++)
        {
            Unsafe.Add(ref block, lane) |= LaneMask(key, lane);
        }
    }

    internal static bool HasScalar(ref uint block, uint key)
    {
        for (int lane = 0; lane < Lanes; lane++)
        {
            if ((Unsafe.Add(ref block, lane) & LaneMask(key, lane)) == 0)
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Sets the bits of a key while other threads may set theirs; no bit is lost.</summary>
    public static void SetShared(ref uint block, uint key)
    {
        ref ulong pairs = ref Unsafe.As<uint, ulong>(ref block);
        Vector256<ulong> mask = Mask(key).AsUInt64();
        for (int pair = 0; pair < Lanes / 2; pair++)
        {
            ref ulong at = ref Unsafe.Add(ref pairs, pair);
            ulong wanted = mask.GetElement(pair);

            // In a filter with many keys the bits are often set already; only reading them leaves the cache line shared.
            if ((Volatile.Read(ref at) & wanted) != wanted)
            {
                Interlocked.Or(ref at, wanted);
            }
        }
    }
}
