using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Skep.Sketches;

/// <summary>
/// Estimates how often each key was counted. An estimate is never too low, and it is too high by more than ε times the total count only
/// with the probability δ.
/// <para>Update: conservative, which raises only those cells that limit the estimate of the key. The bound stays the same, but the typical
/// error is smaller, especially if few keys are frequent.</para>
/// <para>Memory: 8 bytes × ⌈e/ε⌉ × ⌈ln 1/δ⌉.</para>
/// <para>Papers: Cormode and Muthukrishnan, "An improved data stream summary: the Count-Min sketch", 2005; Estan and Varghese, "New
/// directions in traffic measurement and accounting", 2002 (conservative update).</para>
/// <para>Hash: XXH64 in the compatible profile. Integer keys are hashed as their eight bytes, little-endian; strings as their UTF-8 bytes.
/// Only one thread may write at a time; see <see cref="ConcurrentCountMinSketch"/>. No operation on a key allocates.</para>
/// </summary>
public sealed class CountMinSketch
{
    private const int HeadBytes = 16;
    private const int BatchKeys = 64;

    // The most common depth; its rows are unrolled below.
    private const int UsualDepth = 4;

    private static readonly ulong M0 = CountMinRows.Multiplier(0);
    private static readonly ulong M1 = CountMinRows.Multiplier(1);
    private static readonly ulong M2 = CountMinRows.Multiplier(2);
    private static readonly ulong M3 = CountMinRows.Multiplier(3);

    private readonly KeyHasher<XxHash64> _hasher;
    private readonly long[] _cells;
    private readonly uint _width;
    private readonly int _depth;

    /// <summary>Creates an empty sketch.</summary>
    /// <param name="epsilon">ε: the maximum error, as a fraction of the total count.</param>
    /// <param name="delta">δ: the probability that the error of an estimate is larger.</param>
    /// <param name="seed">The seed for the keyed profile; null for the compatible one.</param>
    /// <exception cref="ArgumentOutOfRangeException">No sketch can be made with one of the numbers.</exception>
    public CountMinSketch(double epsilon, double delta = 0.02, SketchSeed? seed = null)
        : this(CountMinRows.Width(epsilon), CountMinRows.Depth(delta), seed)
    {
    }

    internal CountMinSketch(int width, int depth, SketchSeed? seed)
    {
        _width = (uint)width;
        _depth = depth;
        _cells = new long[checked(width * depth)];
        _hasher = new KeyHasher<XxHash64>(seed);
    }

    /// <summary>The hash function that the sketch uses.</summary>
    public SketchProfile Profile => Seed is null ? SketchProfile.Compatible : SketchProfile.Keyed;

    /// <summary>The sum of all counts.</summary>
    public long Total { get; private set; }

    /// <summary>The number of cells in a row.</summary>
    public int Width => (int)_width;

    /// <summary>The number of rows.</summary>
    public int Depth => _depth;

    /// <summary>ε: the maximum error, as a fraction of the total count.</summary>
    public double Epsilon => Math.E / _width;

    /// <summary>δ: the probability that the error of an estimate is larger.</summary>
    public double Delta => Math.Exp(-_depth);

    /// <summary>The memory for the cells, in bytes.</summary>
    public long SizeBytes => (long)_cells.Length * sizeof(long);

    internal SketchSeed? Seed => _hasher.Seed;

    internal Span<long> Cells => _cells;

    /// <summary>Counts a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="count">How many times to count it: at least 1.</param>
    /// <exception cref="ArgumentOutOfRangeException">The count is below 1.</exception>
    /// <exception cref="OverflowException">The sum of all counts would exceed 2⁶³ − 1; nothing was counted.</exception>
    public void Add(ReadOnlySpan<byte> key, long count = 1) => AddHash(_hasher.Hash(key), count);

    /// <inheritdoc cref="Add(ReadOnlySpan{byte}, long)"/>
    public void Add(string key, long count = 1) => AddHash(_hasher.Hash(key), count);

    /// <inheritdoc cref="Add(ReadOnlySpan{byte}, long)"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(long key, long count = 1) => AddHash(_hasher.Hash((ulong)key), count);

    /// <inheritdoc cref="Add(ReadOnlySpan{byte}, long)"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(ulong key, long count = 1) => AddHash(_hasher.Hash(key), count);

    /// <summary>Counts many numbers; faster than one call for each. A number that occurs several times is counted several times.</summary>
    /// <exception cref="OverflowException">The sum of all counts would exceed 2⁶³ − 1; nothing was counted.</exception>
    public void Add(ReadOnlySpan<ulong> keys)
    {
        Total = checked(Total + keys.Length);
        Span<ulong> hashes = stackalloc ulong[BatchKeys];
        while (keys.Length > 0)
        {
            ReadOnlySpan<ulong> batch = keys[..Math.Min(hashes.Length, keys.Length)];
            _hasher.HashMany(batch, hashes);
            AddHashes(hashes[..batch.Length]);
            keys = keys[batch.Length..];
        }
    }

    /// <summary>Estimates how often a key was counted.</summary>
    public FrequencyEstimate Estimate(ReadOnlySpan<byte> key) => Bound(EstimateHash(_hasher.Hash(key)));

    /// <summary>Estimates how often a string was counted.</summary>
    public FrequencyEstimate Estimate(string key) => Bound(EstimateHash(_hasher.Hash(key)));

    /// <summary>Estimates how often a number was counted.</summary>
    public FrequencyEstimate Estimate(long key) => Bound(EstimateHash(_hasher.Hash((ulong)key)));

    /// <summary>Estimates how often a number was counted.</summary>
    public FrequencyEstimate Estimate(ulong key) => Bound(EstimateHash(_hasher.Hash(key)));

    /// <summary>Adds all counts of another sketch; the bounds hold for the sum.</summary>
    /// <exception cref="MergeRefusedException">The other sketch has another size, profile or seed.</exception>
    /// <exception cref="OverflowException">The sum of all counts would exceed 2⁶³ − 1; nothing was merged.</exception>
    public void Merge(CountMinSketch other)
    {
        ArgumentNullException.ThrowIfNull(other);
        MergeRefusedException.ThrowIfSeedsDiffer(Seed, other.Seed);
        if (other._width != _width || other._depth != _depth)
        {
            throw new MergeRefusedException(
                $"the sketches have different sizes ({_depth} rows of {_width} cells, and {other._depth} of {other._width}), so the "
                + "same key has its counts in different cells; create both with the same ε and δ");
        }
        Total = checked(Total + other.Total);
        for (int i = 0; i < _cells.Length; i++)
        {
            // No cell can exceed the total, which did not overflow.
            _cells[i] += other._cells[i];
        }
    }

    /// <summary>Saves the sketch with a version and a checksum, for <see cref="Parse"/>.</summary>
    public byte[] ToBytes()
    {
        byte[] whole = Envelope.Begin(SketchKind.CountMin, Seed, PayloadBytes, out Span<byte> payload);
        WritePayload(payload);
        return Envelope.Seal(whole);
    }

    /// <summary>Reads a sketch that <see cref="ToBytes"/> saved.</summary>
    /// <param name="bytes">The saved bytes.</param>
    /// <param name="seed">The seed of the sketch, if it has one.</param>
    /// <exception cref="SketchFormatException">The bytes are corrupt, contain another kind of sketch, or need another seed.</exception>
    public static CountMinSketch Parse(ReadOnlySpan<byte> bytes, SketchSeed? seed = null)
    {
        var reader = new PayloadReader(Envelope.Open(bytes, SketchKind.CountMin, seed));
        CountMinSketch sketch = ReadPayload(ref reader, seed);
        reader.ExpectEnd();
        return sketch;
    }

    internal long PayloadBytes => HeadBytes + SizeBytes;

    internal void WritePayload(Span<byte> payload)
    {
        BinaryPrimitives.WriteInt32LittleEndian(payload, (int)_width);
        BinaryPrimitives.WriteInt32LittleEndian(payload[4..], _depth);
        BinaryPrimitives.WriteInt64LittleEndian(payload[8..], Total);
        MemoryMarshal.AsBytes(_cells.AsSpan()).CopyTo(payload[HeadBytes..]);
    }

    internal static CountMinSketch ReadPayload(ref PayloadReader reader, SketchSeed? seed)
    {
        int width = reader.ReadInt32(), depth = reader.ReadInt32();
        long total = reader.ReadInt64();
        if (width is < 1 or > CountMinRows.MaxWidth || depth is < 1 or > CountMinRows.MaxDepth || total < 0
            || (long)width * depth * sizeof(long) > reader.LeftBytes)
        {
            throw new SketchFormatException(
                $"{depth} rows of {width} cells with {total} counts do not fit the {reader.LeftBytes} bytes of the payload");
        }
        var sketch = new CountMinSketch(width, depth, seed) { Total = total };
        reader.Take(width * depth * sizeof(long)).CopyTo(MemoryMarshal.AsBytes(sketch._cells.AsSpan()));
        if (sketch._cells.AsSpan().ContainsAnyExceptInRange(0, total))
        {
            throw new SketchFormatException($"a cell is not between 0 and {total}, the sum of all counts");
        }
        return sketch;
    }

    internal ulong HashOf(ReadOnlySpan<byte> key) => _hasher.Hash(key);

    internal ulong HashOf(string key) => _hasher.Hash(key);

    internal ulong HashOf(ulong key) => _hasher.Hash(key);

    internal FrequencyEstimate Bound(long count) => new(count, (long)Math.Ceiling(Epsilon * Total), 1 - Delta);

    /// <summary>Counts a key by its hash, and returns the new estimate for it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal long AddHash(ulong hash, long count)
    {
        AddToTotal(count);
        return _depth == UsualDepth ? AddFour(hash, count) : AddAny(hash, count);
    }

    /// <summary>Adds to the total only, for a key that is counted elsewhere until <see cref="RaiseHash"/> moves its count here.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void AddToTotal(long count)
    {
        if (count < 1)
        {
            ThrowCount(count);
        }
        Total = checked(Total + count);
    }

    /// <summary>Raises the count of a key to at least this value; the total already contains it.</summary>
    internal void RaiseHash(ulong hash, long count)
    {
        for (int row = 0; row < _depth; row++)
        {
            ref long cell = ref _cells[CountMinRows.Cell(hash, row, _width)];
            cell = Math.Max(cell, count);
        }
    }

    internal long EstimateHash(ulong hash)
    {
        long min = long.MaxValue;
        for (int row = 0; row < _depth; row++)
        {
            min = Math.Min(min, _cells[CountMinRows.Cell(hash, row, _width)]);
        }
        return min;
    }

    internal void SetTotal(long total) => Total = total;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void AddHashes(ReadOnlySpan<ulong> hashes)
    {
        foreach (ulong hash in hashes)
        {
            _ = _depth == UsualDepth ? AddFour(hash, 1) : AddAny(hash, 1);
        }
    }

    // Not inlined: in a caller's loop, the compiler would turn Min and Max into unpredictable branches instead of conditional moves.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private long AddFour(ulong hash, long count)
    {
        // Every index is below width × depth by construction, so no bounds check is needed.
        ref long first = ref MemoryMarshal.GetArrayDataReference(_cells);
        ref long a = ref Unsafe.Add(ref first, CountMinRows.Cell(hash, M0, 0, _width));
        ref long b = ref Unsafe.Add(ref first, CountMinRows.Cell(hash, M1, 1, _width));
        ref long c = ref Unsafe.Add(ref first, CountMinRows.Cell(hash, M2, 2, _width));
        ref long d = ref Unsafe.Add(ref first, CountMinRows.Cell(hash, M3, 3, _width));
        long raised = Math.Min(Math.Min(a, b), Math.Min(c, d)) + count;
        a = Math.Max(a, raised);
        b = Math.Max(b, raised);
        c = Math.Max(c, raised);
        d = Math.Max(d, raised);
        return raised;
    }

    private long AddAny(ulong hash, long count)
    {
        long raised = EstimateHash(hash) + count;
        for (int row = 0; row < _depth; row++)
        {
            ref long cell = ref _cells[CountMinRows.Cell(hash, row, _width)];
            cell = Math.Max(cell, raised);
        }
        return raised;
    }

    private static void ThrowCount(long count) =>
        throw new ArgumentOutOfRangeException(nameof(count), count, "a key must be counted at least once");
}
