using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Skep.Sketches;

/// <summary>The hash function of a compatible sketch, which has no key.</summary>
internal interface IHashFamily
{
    static abstract ulong Hash(ReadOnlySpan<byte> key);

    /// <summary>Returns the same hash as for the eight bytes of the key, little-endian.</summary>
    ulong Hash(ulong key);
}

/// <summary>
/// Hashes keys of all types: with the family's function in the compatible profile, and with SipHash-1-3 in the keyed one.
/// </summary>
internal readonly struct KeyHasher<TFamily>(SketchSeed? seed)
    where TFamily : struct, IHashFamily
{
    private const int StackBytes = 512;

    private readonly TFamily _family = new();
    private readonly bool _keyed = seed is not null;
    private readonly ulong _k0 = seed?.K0 ?? 0;
    private readonly ulong _k1 = seed?.K1 ?? 0;

    public SketchSeed? Seed { get; } = seed;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong Hash(ulong key) => _keyed ? HashKeyed(key) : _family.Hash(key);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong Hash(ReadOnlySpan<byte> key) => _keyed ? SipHash.Hash13(_k0, _k1, key) : TFamily.Hash(key);

    // A separate method: inlined into the callers' loops, it would use registers that the other hash function needs.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ulong HashKeyed(ulong key) => SipHash.Hash13(_k0, _k1, key);

    /// <summary>Returns the hash of the string's UTF-8 bytes.</summary>
    [SkipLocalsInit]
    public ulong Hash(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        int max = Encoding.UTF8.GetMaxByteCount(key.Length);
        byte[]? rented = max > StackBytes ? ArrayPool<byte>.Shared.Rent(max) : null;
        Span<byte> bytes = rented ?? stackalloc byte[StackBytes];
        ulong hash = Hash(bytes[..Encoding.UTF8.GetBytes(key, bytes)]);
        if (rented is not null)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
        return hash;
    }
}

/// <summary>Hashes many keys in one call.</summary>
internal static class ManyKeys
{
    /// <summary>Hashes numbers; <paramref name="hashes"/> must have space for all results.</summary>
    public static void HashMany(this in KeyHasher<XxHash64> hasher, ReadOnlySpan<ulong> keys, Span<ulong> hashes)
    {
        if (hasher.Seed is null)
        {
            XxHash64.HashMany(keys, hashes);
            return;
        }
        for (int i = 0; i < keys.Length; i++)
        {
            hashes[i] = hasher.Hash(keys[i]);
        }
    }
}
