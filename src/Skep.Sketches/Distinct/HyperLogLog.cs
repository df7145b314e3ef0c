using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Skep.Sketches;

/// <summary>
/// Counts distinct keys. In the compatible profile, the hash function, the registers and the results are the same as Redis's: PFCOUNT of
/// <see cref="ToRedisBytes"/> returns <see cref="Count"/>.
/// <para>Memory: 16,384 registers of one byte. With up to 1,536 registers in use, a table of 128 bytes to 8 KiB. A saved sketch has 12,304
/// bytes (6 bits for each register), or less if few are in use.</para>
/// <para>Error: a standard error of 1.04 / √16384 = 0.81 %, without bias, up to more than 10¹⁸ keys.</para>
/// <para>Papers: Flajolet, Fusy, Gandouet, Meunier, "HyperLogLog", 2007; Ertl, "New cardinality estimation algorithms for HyperLogLog
/// sketches", 2017.</para>
/// <para>Integer keys are hashed as their eight bytes, little-endian; strings as their UTF-8 bytes. Only one thread may write at a time;
/// see <see cref="ConcurrentHyperLogLog"/>. Adding a key does not allocate, except for a larger table seven times in a sketch's
/// life.</para>
/// </summary>
public sealed class HyperLogLog
{
    /// <summary>The standard error, as a fraction of the count.</summary>
    public const double RelativeError = 1.04 / 128;

    private readonly KeyHasher<MurmurHash64A> _hasher;
    private SparseRegisters? _sparse = new();
    private byte[]? _dense;

    /// <summary>Creates an empty sketch.</summary>
    /// <param name="seed">The seed for the keyed profile; null for the compatible one.</param>
    public HyperLogLog(SketchSeed? seed = null) => _hasher = new KeyHasher<MurmurHash64A>(seed);

    internal HyperLogLog(byte[] registers, SketchSeed? seed)
        : this(seed)
    {
        _dense = registers;
        _sparse = null;
    }

    /// <summary>The hash function that the sketch uses.</summary>
    public SketchProfile Profile => Seed is null ? SketchProfile.Compatible : SketchProfile.Keyed;

    /// <summary>Whether the sketch stores only the registers in use, because they are few.</summary>
    public bool IsSparse => _dense is null;

    /// <summary>The memory for the registers, in bytes.</summary>
    public long SizeBytes => _dense?.Length ?? _sparse!.SizeBytes;

    internal SketchSeed? Seed => _hasher.Seed;

    /// <summary>Adds a key.</summary>
    public void Add(ReadOnlySpan<byte> key) => AddHash(_hasher.Hash(key));

    /// <summary>Adds a string.</summary>
    public void Add(string key) => AddHash(_hasher.Hash(key));

    /// <summary>Adds a number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(long key) => AddHash(_hasher.Hash((ulong)key));

    /// <summary>Adds a number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(ulong key) => AddHash(_hasher.Hash(key));

    /// <summary>The estimated number of distinct keys, calculated like Redis's PFCOUNT.</summary>
    public long Count()
    {
        Span<byte> registers = stackalloc byte[RegisterEstimator.Registers];
        CopyTo(registers);
        return RegisterEstimator.Count(registers);
    }

    /// <summary>The estimated number of distinct keys, with its standard error.</summary>
    public Estimate Estimate()
    {
        long count = Count();
        return new Estimate(count, count * RelativeError);
    }

    /// <summary>
    /// Estimates how many distinct keys two sketches have in common: |A| + |B| − |A ∪ B|. The standard errors of all three estimates add
    /// up, as the square root of the sum of their squares. This is an upper bound, because the errors are correlated. If the sets are large
    /// and have few keys in common, the error exceeds the result.
    /// </summary>
    /// <exception cref="MergeRefusedException">The sketches differ in profile or seed.</exception>
    public static Estimate Intersection(HyperLogLog first, HyperLogLog second)
    {
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        HyperLogLog both = first.Clone();
        both.Merge(second);
        double a = first.Count(), b = second.Count(), union = both.Count();
        double error = RelativeError * Math.Sqrt((a * a) + (b * b) + (union * union));
        return new Estimate(Math.Clamp(a + b - union, 0, Math.Min(a, b)), error);
    }

    /// <summary>Adds all keys of another sketch.</summary>
    /// <exception cref="MergeRefusedException">The other sketch has another profile or seed.</exception>
    public void Merge(HyperLogLog other)
    {
        ArgumentNullException.ThrowIfNull(other);
        MergeRefusedException.ThrowIfSeedsDiffer(Seed, other.Seed);
        Span<byte> theirs = stackalloc byte[RegisterEstimator.Registers];
        other.CopyTo(theirs);
        for (int register = 0; register < theirs.Length; register++)
        {
            if (theirs[register] > 0)
            {
                Raise(register, theirs[register]);
            }
        }
    }

    /// <summary>Returns an independent copy.</summary>
    public HyperLogLog Clone()
    {
        Span<byte> registers = stackalloc byte[RegisterEstimator.Registers];
        CopyTo(registers);
        return OfRegisters(registers, Seed);
    }

    /// <summary>Saves the sketch with a version and a checksum, for <see cref="Parse"/>.</summary>
    public byte[] ToBytes()
    {
        byte[] registers = RegistersAsRedis();
        byte[] whole = Envelope.Begin(SketchKind.HyperLogLog, Seed, registers.Length, out Span<byte> payload);
        registers.CopyTo(payload);
        return Envelope.Seal(whole);
    }

    /// <summary>Reads a sketch that <see cref="ToBytes"/> saved.</summary>
    /// <param name="bytes">The saved bytes.</param>
    /// <param name="seed">The seed of the sketch, if it has one.</param>
    /// <exception cref="SketchFormatException">The bytes are corrupt, contain another kind of sketch, or need another seed.</exception>
    public static HyperLogLog Parse(ReadOnlySpan<byte> bytes, SketchSeed? seed = null) =>
        OfRedis(Envelope.Open(bytes, SketchKind.HyperLogLog, seed), seed);

    /// <summary>
    /// Returns the sketch in the form in which Redis stores it in a string: after SET, the commands PFCOUNT, PFADD and PFMERGE work with
    /// it.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// The sketch is keyed. Redis would hash the same keys differently and count them twice.
    /// </exception>
    public byte[] ToRedisBytes() => Seed is null
        ? RegistersAsRedis()
        : throw new InvalidOperationException("Redis does not know the hash function of a keyed sketch; create one without a seed");

    /// <summary>Reads a HyperLogLog from the value that Redis's GET returns, sparse or dense.</summary>
    /// <exception cref="SketchFormatException">The bytes are not a HyperLogLog of Redis, or are corrupt.</exception>
    public static HyperLogLog ParseRedis(ReadOnlySpan<byte> bytes) => OfRedis(bytes, seed: null);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static byte ValueOf(ulong hash) =>
        (byte)(BitOperations.TrailingZeroCount((hash >> RegisterEstimator.P) | (1UL << RegisterEstimator.Q)) + 1);

    internal void CopyTo(Span<byte> registers)
    {
        if (_dense is not null)
        {
            _dense.CopyTo(registers);
            return;
        }
        registers.Clear();
        _sparse!.CopyTo(registers);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void AddHash(ulong hash)
    {
        byte value = ValueOf(hash);
        nuint register = (nuint)hash & (RegisterEstimator.Registers - 1);
        byte[]? registers = _dense;
        if (registers is null)
        {
            Raise((int)register, value);
            return;
        }

        // The mask limits the index to the number of registers, so no bounds check is needed.
        ref byte at = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(registers), register);
        if (at < value)
        {
            at = value;
        }
    }

    private void Raise(int register, byte value)
    {
        if (_sparse is not null && !_sparse.TryRaise(register, value))
        {
            byte[] all = new byte[RegisterEstimator.Registers];
            _sparse.CopyTo(all);
            _dense = all;
            _sparse = null;
        }
        if (_dense is not null && _dense[register] < value)
        {
            _dense[register] = value;
        }
    }

    private byte[] RegistersAsRedis()
    {
        Span<byte> registers = stackalloc byte[RegisterEstimator.Registers];
        CopyTo(registers);
        return RedisString.Write(registers);
    }

    private static HyperLogLog OfRedis(ReadOnlySpan<byte> bytes, SketchSeed? seed)
    {
        Span<byte> registers = stackalloc byte[RegisterEstimator.Registers];
        RedisString.Read(bytes, registers);
        return OfRegisters(registers, seed);
    }

    private static HyperLogLog OfRegisters(ReadOnlySpan<byte> registers, SketchSeed? seed)
    {
        if (registers.Length - registers.Count((byte)0) > SparseRegisters.MaxCount)
        {
            return new HyperLogLog(registers.ToArray(), seed);
        }
        var sketch = new HyperLogLog(seed);
        for (int register = 0; register < registers.Length; register++)
        {
            if (registers[register] > 0)
            {
                sketch.Raise(register, registers[register]);
            }
        }
        return sketch;
    }
}
