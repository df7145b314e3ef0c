using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Skep.Sketches;

/// <summary>
/// Returns whether a key was added: "no" is certain, "yes" is wrong with the false-positive rate. It is a split-block Bloom filter; in the
/// compatible profile it has the same bits as a filter in a Parquet file.
/// <para>Memory: blocks of 32 bytes; about 10.5 bits for each key at a rate of 1 %, and 16.9 at 0.1 %. An operation on a key touches one
/// cache line.</para>
/// <para>Error: (1 − (31/32)^k)^8 in a block with k keys, averaged over all blocks (k has a Poisson distribution).</para>
/// <para>Papers: Bloom 1970; Putze, Sanders, Singler, "Cache-, hash- and space-efficient Bloom filters", 2007; Apple, "Split block Bloom
/// filters", 2021; Apache Parquet's BloomFilter.md.</para>
/// <para>Integer keys are hashed as their eight bytes, little-endian, like Parquet's INT64; strings as their UTF-8 bytes. Either one thread
/// may write, or several may read; see <see cref="ConcurrentBloomFilter"/>. No operation on a key allocates.</para>
/// </summary>
public sealed unsafe class BloomFilter
{
    // A multiple of the loads that a processor can have in progress at the same time.
    private const int BatchKeys = 64;

    private readonly KeyHasher<XxHash64> _hasher;
    private readonly BlockArray _blocks;

    // The address of the first block, so that a lookup needs no extra indirection.
    private readonly uint* _first;
    private readonly ulong _count;

    /// <summary>Creates an empty filter for a given number of keys.</summary>
    /// <param name="keys">
    /// How many distinct keys the filter is sized for. With more keys it still works, but the false-positive rate rises.
    /// </param>
    /// <param name="falsePositiveRate">
    /// The probability, between 0 and 1, that <see cref="Contains(ReadOnlySpan{byte})"/> returns true for a key that was never added.
    /// </param>
    /// <param name="seed">The seed for the keyed profile; null for the compatible one.</param>
    /// <exception cref="ArgumentOutOfRangeException">No filter can be made with one of the numbers.</exception>
    public BloomFilter(long keys, double falsePositiveRate = 0.01, SketchSeed? seed = null)
        : this(new BlockArray(BloomSizing.Blocks(keys, falsePositiveRate)), seed)
    {
    }

    internal BloomFilter(BlockArray blocks, SketchSeed? seed)
    {
        _blocks = blocks;
        _first = blocks.First;
        _count = (uint)blocks.Count;
        _hasher = new KeyHasher<XxHash64>(seed);
    }

    /// <summary>The hash function that the filter uses.</summary>
    public SketchProfile Profile => Seed is null ? SketchProfile.Compatible : SketchProfile.Keyed;

    /// <summary>The memory for the bits, in bytes.</summary>
    public long SizeBytes => (long)_blocks.Count * SplitBlock.SizeBytes;

    internal SketchSeed? Seed => _hasher.Seed;

    internal BlockArray Blocks => _blocks;

    /// <summary>Adds a key.</summary>
    public void Add(ReadOnlySpan<byte> key) => AddHash(_hasher.Hash(key));

    /// <summary>Adds a text.</summary>
    public void Add(string key) => AddHash(_hasher.Hash(key));

    /// <summary>Adds a number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(long key) => AddHash(_hasher.Hash((ulong)key));

    /// <summary>Adds a number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(ulong key) => AddHash(_hasher.Hash(key));

    /// <summary>Returns false if the key was certainly never added; true if it was added, or for a false positive.</summary>
    public bool Contains(ReadOnlySpan<byte> key) => ContainsHash(_hasher.Hash(key));

    /// <summary>Returns false if the string was certainly never added; true if it was added, or for a false positive.</summary>
    public bool Contains(string key) => ContainsHash(_hasher.Hash(key));

    /// <summary>Returns false if the number was certainly never added; true if it was added, or for a false positive.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Contains(long key) => ContainsHash(_hasher.Hash((ulong)key));

    /// <summary>Returns false if the number was certainly never added; true if it was added, or for a false positive.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Contains(ulong key) => ContainsHash(_hasher.Hash(key));

    /// <summary>
    /// Adds many numbers. This is faster than one call for each, especially if the filter is larger than the processor's cache.
    /// </summary>
    public void Add(ReadOnlySpan<ulong> keys)
    {
        Span<ulong> hashes = stackalloc ulong[BatchKeys];
        while (keys.Length > 0)
        {
            ReadOnlySpan<ulong> batch = HashAhead(keys, hashes);
            AddHashes(batch);
            keys = keys[batch.Length..];
        }
    }

    /// <summary>
    /// Looks up many numbers. This is faster than one call for each, especially if the filter is larger than the processor's cache.
    /// </summary>
    /// <param name="keys">The numbers.</param>
    /// <param name="found">Receives the result of <see cref="Contains(ulong)"/> for each number.</param>
    /// <returns>The number of true results.</returns>
    /// <exception cref="ArgumentException"><paramref name="found"/> has fewer elements than <paramref name="keys"/>.</exception>
    public int Contains(ReadOnlySpan<ulong> keys, Span<bool> found)
    {
        if (found.Length < keys.Length)
        {
            throw new ArgumentException($"the span holds {found.Length} results, but there are {keys.Length} keys", nameof(found));
        }
        Span<ulong> hashes = stackalloc ulong[BatchKeys];
        int sum = 0;
        while (keys.Length > 0)
        {
            ReadOnlySpan<ulong> batch = HashAhead(keys, hashes);
            fixed (ulong* at = batch)
            {
                sum += ContainsHashes(at, found[..batch.Length]);
            }
            keys = keys[batch.Length..];
            found = found[batch.Length..];
        }
        return sum;
    }

    /// <summary>The current false-positive rate, calculated from the filter's bits.</summary>
    public double FalsePositiveRate()
    {
        double sum = 0;
        Span<uint> words = _blocks.Words;
        for (int at = 0; at < words.Length; at += SplitBlock.Lanes)
        {
            double passes = 1;
            for (int lane = 0; lane < SplitBlock.Lanes; lane++)
            {
                passes *= BitOperations.PopCount(words[at + lane]) / 32.0;
            }
            sum += passes;
        }
        return sum / _blocks.Count;
    }

    /// <summary>
    /// The estimated number of distinct keys in the filter, calculated from its bits. For a full filter, the result only means "very many".
    /// </summary>
    public long EstimateCount()
    {
        // A key leaves each bit of a lane unset with the probability 31/32, and the number of keys in a block has a Poisson distribution.
        long unset = 0, bits = SizeBytes * 8;
        foreach (uint lane in _blocks.Words)
        {
            unset += 32 - BitOperations.PopCount(lane);
        }
        return (long)Math.Round(-32 * Math.Log(Math.Max(0.5, unset) / bits) * _blocks.Count);
    }

    /// <summary>Adds all keys of another filter.</summary>
    /// <exception cref="MergeRefusedException">The other filter has another size, profile or seed.</exception>
    public void Merge(BloomFilter other)
    {
        ArgumentNullException.ThrowIfNull(other);
        MergeRefusedException.ThrowIfSeedsDiffer(Seed, other.Seed);
        if (other._blocks.Count != _blocks.Count)
        {
            throw new MergeRefusedException(
                $"the filters have different sizes ({_blocks.Count} and {other._blocks.Count} blocks), so the same key sets different "
                + "bits; create both for the same number of keys and the same rate");
        }
        Span<uint> ours = _blocks.Words;
        ReadOnlySpan<uint> theirs = other._blocks.Words;
        for (int i = 0; i < ours.Length; i++)
        {
            ours[i] |= theirs[i];
        }
    }

    /// <summary>Saves the filter with a version and a checksum, for <see cref="Parse"/>.</summary>
    public byte[] ToBytes()
    {
        byte[] whole = Envelope.Begin(SketchKind.Bloom, Seed, SizeBytes, out Span<byte> payload);
        _blocks.Bytes.CopyTo(payload);
        return Envelope.Seal(whole);
    }

    /// <summary>Reads a filter that <see cref="ToBytes"/> saved.</summary>
    /// <param name="bytes">The saved bytes.</param>
    /// <param name="seed">The seed of the filter, if it has one.</param>
    /// <exception cref="SketchFormatException">The bytes are corrupt, contain another kind of sketch, or need another seed.</exception>
    public static BloomFilter Parse(ReadOnlySpan<byte> bytes, SketchSeed? seed = null) =>
        OfBits(Envelope.Open(bytes, SketchKind.Bloom, seed), seed);

    /// <summary>
    /// Returns the filter in the form in which Parquet files contain it: a header in Thrift's compact protocol, and the bits.
    /// </summary>
    /// <exception cref="InvalidOperationException">The filter is keyed, so no reader of Parquet could use it.</exception>
    public byte[] ToParquetBytes() => Seed is null
        ? [.. ParquetHeader.Write(checked((int)SizeBytes)), .. _blocks.Bytes]
        : throw new InvalidOperationException(
            "Parquet readers do not know the hash function of a keyed filter; create one without a seed");

    /// <summary>Reads a filter in the form in which Parquet files contain it.</summary>
    /// <exception cref="SketchFormatException">
    /// The header does not describe an uncompressed split-block filter with XXH64, or the bits are truncated.
    /// </exception>
    public static BloomFilter ParseParquet(ReadOnlySpan<byte> bytes)
    {
        int bitBytes = ParquetHeader.Read(bytes, out int headerBytes);
        return bytes.Length - headerBytes == bitBytes
            ? OfBits(bytes[headerBytes..], seed: null)
            : throw new SketchFormatException($"the header announces {bitBytes} bytes of bits, but there are {bytes.Length - headerBytes}");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void AddHash(ulong hash)
    {
        SplitBlock.Set(ref *BlockArray.At(_first, _count, hash), (uint)hash);

        // The pointer alone does not keep the blocks alive.
        GC.KeepAlive(this);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool ContainsHash(ulong hash)
    {
        bool has = SplitBlock.Has(ref *BlockArray.At(_first, _count, hash), (uint)hash);
        GC.KeepAlive(this);
        return has;
    }

    // These loops are separate methods, because .NET compiles a method with stackalloc only once, before it knows the types. They use local
    // variables, which the compiler keeps in registers; it would read fields again after every write.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void AddHashes(ReadOnlySpan<ulong> hashes)
    {
        uint* start = _first;
        ulong length = _count;
        foreach (ulong hash in hashes)
        {
            SplitBlock.Set(ref *BlockArray.At(start, length, hash), (uint)hash);
        }
        GC.KeepAlive(this);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private int ContainsHashes(ulong* hashes, Span<bool> found)
    {
        uint* start = _first;
        ulong length = _count;
        for (int i = 0; i < found.Length; i++)
        {
            found[i] = SplitBlock.Has(BlockArray.At(start, length, hashes[i]), (uint*)(hashes + i));
        }
        GC.KeepAlive(this);

        // Counted afterwards, 32 at a time: a counter in the loop would need one more register than there is.
        return found.Count(true);
    }

    // Hashes some keys and prefetches their blocks, so that the processor loads many from memory at the same time.
    private ReadOnlySpan<ulong> HashAhead(ReadOnlySpan<ulong> keys, Span<ulong> hashes)
    {
        keys = keys[..Math.Min(hashes.Length, keys.Length)];
        hashes = hashes[..keys.Length];
        _hasher.HashMany(keys, hashes);
        if (!_blocks.IsSmall && Sse.IsSupported)
        {
            foreach (ulong hash in hashes)
            {
                Sse.Prefetch0(BlockArray.At(_first, _count, hash));
            }
        }
        return hashes;
    }

    private static BloomFilter OfBits(ReadOnlySpan<byte> bits, SketchSeed? seed)
    {
        if (bits.Length == 0 || bits.Length % SplitBlock.SizeBytes != 0 || bits.Length / SplitBlock.SizeBytes > BloomSizing.MaxBlocks)
        {
            throw new SketchFormatException(
                $"a filter has 1 to {BloomSizing.MaxBlocks} blocks of {SplitBlock.SizeBytes} bytes; {bits.Length} bytes do not fit this");
        }
        var blocks = new BlockArray(bits.Length / SplitBlock.SizeBytes);
        bits.CopyTo(blocks.Bytes);
        return new BloomFilter(blocks, seed);
    }
}
