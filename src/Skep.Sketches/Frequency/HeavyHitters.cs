using System.Buffers.Binary;

namespace Skep.Sketches;

/// <summary>
/// Finds the most frequent keys. It combines Space-Saving, a table of the most frequent keys, with a Count-Min sketch. A key outside the
/// table is counted in the Count-Min sketch. When its count there exceeds the lowest count in the table, the key replaces that entry, and
/// is counted in the table from then on. So rare keys do not push frequent ones out, as in plain Space-Saving (Roy, Khan, Alonso,
/// "Augmented sketch", 2016).
/// <para>Certain bounds: the true count of a key is between <see cref="HeavyHitter.AtLeast"/> and <see cref="HeavyHitter.Count"/>. No key
/// outside the table was counted more often than <see cref="Floor"/>, which is at most the total count ÷ capacity, or the lowest count in
/// the table plus the Count-Min error.</para>
/// <para>Memory: about 50 bytes for each entry, its key, and the Count-Min sketch.</para>
/// <para>Papers: Metwally, Agrawal, El Abbadi, "Efficient computation of frequent and top-k elements in data streams", 2005; Cormode and
/// Muthukrishnan 2005 (Count-Min); Agarwal and others, "Mergeable summaries", 2012.</para>
/// <para>Only one thread may write at a time; see <see cref="ConcurrentHeavyHitters"/>. Counting does not allocate once the table is full,
/// unless a new key is longer than the one it replaces.</para>
/// </summary>
public sealed class HeavyHitters
{
    /// <summary>The maximum length of a key, in bytes.</summary>
    public const int MaxKeyBytes = 4096;

    /// <summary>The largest capacity.</summary>
    public const int MaxCapacity = 1 << 20;

    private const int HeadBytes = 16;
    private const int EntryHeadBytes = 20;

    private readonly HitterTable _table;
    private readonly CountMinSketch _behind;

    /// <summary>Creates an empty sketch.</summary>
    /// <param name="capacity">How many keys to store: about ten times as many as you will query.</param>
    /// <param name="epsilon">ε of the Count-Min sketch for the keys outside the table.</param>
    /// <param name="delta">δ of that Count-Min sketch.</param>
    /// <param name="seed">The seed for the keyed profile; null for the compatible one.</param>
    /// <exception cref="ArgumentOutOfRangeException">No sketch can be made with one of the numbers.</exception>
    public HeavyHitters(int capacity, double epsilon = 1e-4, double delta = 0.02, SketchSeed? seed = null)
        : this(CheckCapacity(capacity), new CountMinSketch(epsilon, delta, seed))
    {
    }

    private HeavyHitters(int capacity, CountMinSketch behind)
    {
        Capacity = capacity;
        _table = new HitterTable(capacity);
        _behind = behind;
    }

    /// <summary>The hash function that the sketch uses.</summary>
    public SketchProfile Profile => _behind.Profile;

    /// <summary>How many keys the sketch stores.</summary>
    public int Capacity { get; }

    /// <summary>The sum of all counts.</summary>
    public long Total => _behind.Total;

    /// <summary>The highest possible count of a key that the sketch does not store.</summary>
    public long Floor { get; private set; }

    internal SketchSeed? Seed => _behind.Seed;

    /// <summary>Counts a key.</summary>
    /// <param name="key">The key, with at most <see cref="MaxKeyBytes"/> bytes.</param>
    /// <param name="count">How many times to count it: at least 1.</param>
    /// <exception cref="ArgumentException">The key is too long.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The sum of all counts would exceed 2⁶³ − 1; nothing was counted.</exception>
    /// <exception cref="OverflowException">All counts together would exceed 2⁶³ − 1; nothing was counted.</exception>
    public void Add(ReadOnlySpan<byte> key, long count = 1) => Add(_behind.HashOf(key), key, count);

    /// <inheritdoc cref="Add(ReadOnlySpan{byte}, long)"/>
    public void Add(string key, long count = 1)
    {
        using var text = new TextKey(key);
        Add(text.Bytes, count);
    }

    /// <inheritdoc cref="Add(ReadOnlySpan{byte}, long)"/>
    public void Add(long key, long count = 1) => Add((ulong)key, count);

    /// <inheritdoc cref="Add(ReadOnlySpan{byte}, long)"/>
    public void Add(ulong key, long count = 1)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, key);
        Add(_behind.HashOf(key), bytes, count);
    }

    /// <summary>Returns the most frequent keys in descending order; keys with equal counts are ordered by their bytes.</summary>
    public IReadOnlyList<HeavyHitter> Top(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        var all = new List<HeavyHitter>(_table.Count);
        foreach (ref readonly HitterTable.Entry entry in _table.Entries)
        {
            all.Add(new HeavyHitter(entry.Key.ToArray(), entry.Upper, entry.Lower));
        }
        all.Sort(static (a, b) => a.Count != b.Count ? b.Count.CompareTo(a.Count) : a.Key.AsSpan().SequenceCompareTo(b.Key));
        return all.Count <= count ? all : all.GetRange(0, count);
    }

    /// <summary>Estimates how often a key was counted; the estimate is never below the true count.</summary>
    public FrequencyEstimate Estimate(ReadOnlySpan<byte> key)
    {
        ulong hash = _behind.HashOf(key);
        int number = _table.Find(hash, key);
        FrequencyEstimate estimate = _behind.Bound(_behind.EstimateHash(hash));
        return number < 0
            ? estimate with { Count = Math.Min(estimate.Count, Floor) }
            : new FrequencyEstimate(_table.Entries[number].Upper, _table.Entries[number].Upper - _table.Entries[number].Lower, 1);
    }

    /// <inheritdoc cref="Estimate(ReadOnlySpan{byte})"/>
    public FrequencyEstimate Estimate(string key)
    {
        using var text = new TextKey(key);
        return Estimate(text.Bytes);
    }

    /// <inheritdoc cref="Estimate(ReadOnlySpan{byte})"/>
    public FrequencyEstimate Estimate(long key) => Estimate((ulong)key);

    /// <inheritdoc cref="Estimate(ReadOnlySpan{byte})"/>
    public FrequencyEstimate Estimate(ulong key)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, key);
        return Estimate(bytes);
    }

    /// <summary>Adds all counts of another sketch; the bounds hold for the sum.</summary>
    /// <exception cref="MergeRefusedException">The other sketch has another capacity, Count-Min size, profile or seed.</exception>
    /// <exception cref="OverflowException">The sum of all counts would exceed 2⁶³ − 1; nothing was merged.</exception>
    public void Merge(HeavyHitters other)
    {
        ArgumentNullException.ThrowIfNull(other);
        if (other.Capacity != Capacity)
        {
            throw new MergeRefusedException(
                $"the sketches store different numbers of keys ({Capacity} and {other.Capacity}), so the bounds of the larger one would "
                + "no longer hold; create both with the same capacity");
        }

        // Collects both sketches' bounds for every stored key, before merging changes them.
        var union = new List<(byte[] Key, ulong Hash, long Upper, long Lower)>();
        foreach (ref readonly HitterTable.Entry entry in _table.Entries)
        {
            (long upper, long lower) = other.Bounds(entry.Hash, entry.Key);
            union.Add((entry.Key.ToArray(), entry.Hash, entry.Upper + upper, entry.Lower + lower));
        }
        foreach (ref readonly HitterTable.Entry entry in other._table.Entries)
        {
            if (_table.Find(entry.Hash, entry.Key) < 0)
            {
                (long upper, long lower) = Bounds(entry.Hash, entry.Key);
                union.Add((entry.Key.ToArray(), entry.Hash, entry.Upper + upper, entry.Lower + lower));
            }
        }
        _behind.Merge(other._behind);
        Floor += other.Floor;
        union.Sort(static (a, b) => a.Upper != b.Upper ? b.Upper.CompareTo(a.Upper) : a.Key.AsSpan().SequenceCompareTo(b.Key));
        if (union.Count > Capacity)
        {
            Floor = Math.Max(Floor, union[Capacity].Upper);
        }
        _table.Clear();
        for (int i = 0; i < union.Count; i++)
        {
            if (i < Capacity)
            {
                _table.Insert(union[i].Hash, union[i].Key, union[i].Upper, union[i].Lower);
            }
            else
            {
                _behind.RaiseHash(union[i].Hash, union[i].Upper);
            }
        }
    }

    /// <summary>Returns an independent copy.</summary>
    public HeavyHitters Clone()
    {
        var copy = new HeavyHitters(Capacity, new CountMinSketch(_behind.Width, _behind.Depth, Seed));
        copy.Merge(this);
        return copy;
    }

    /// <summary>Saves the sketch with a version and a checksum, for <see cref="Parse"/>.</summary>
    public byte[] ToBytes()
    {
        long keyBytes = 0;
        foreach (ref readonly HitterTable.Entry entry in _table.Entries)
        {
            keyBytes += EntryHeadBytes + entry.Key.Length;
        }
        byte[] whole = Envelope.Begin(SketchKind.HeavyHitters, Seed, HeadBytes + keyBytes + _behind.PayloadBytes, out Span<byte> at);
        BinaryPrimitives.WriteInt32LittleEndian(at, Capacity);
        BinaryPrimitives.WriteInt32LittleEndian(at[4..], _table.Count);
        BinaryPrimitives.WriteInt64LittleEndian(at[8..], Floor);
        at = at[HeadBytes..];
        foreach (ref readonly HitterTable.Entry entry in _table.Entries)
        {
            BinaryPrimitives.WriteInt64LittleEndian(at, entry.Upper);
            BinaryPrimitives.WriteInt64LittleEndian(at[8..], entry.Lower);
            BinaryPrimitives.WriteInt32LittleEndian(at[16..], entry.Key.Length);
            entry.Key.CopyTo(at[EntryHeadBytes..]);
            at = at[(EntryHeadBytes + entry.Key.Length)..];
        }
        _behind.WritePayload(at);
        return Envelope.Seal(whole);
    }

    /// <summary>Reads a sketch that <see cref="ToBytes"/> saved.</summary>
    /// <param name="bytes">The saved bytes.</param>
    /// <param name="seed">The seed of the sketch, if it has one.</param>
    /// <exception cref="SketchFormatException">The bytes are corrupt, contain another kind of sketch, or need another seed.</exception>
    public static HeavyHitters Parse(ReadOnlySpan<byte> bytes, SketchSeed? seed = null)
    {
        var reader = new PayloadReader(Envelope.Open(bytes, SketchKind.HeavyHitters, seed));
        int capacity = reader.ReadInt32(), count = reader.ReadInt32();
        long floor = reader.ReadInt64();
        if (capacity is < 1 or > MaxCapacity || count < 0 || count > capacity || count > reader.LeftBytes / EntryHeadBytes || floor < 0)
        {
            throw new SketchFormatException($"{count} keys in a table for {capacity}, with a floor of {floor}, are impossible");
        }
        PayloadReader entries = reader;
        for (int i = 0; i < count; i++)
        {
            reader.Take(EntryHeadBytes - sizeof(int));
            reader.Take(reader.ReadInt32());
        }
        var sketch = new HeavyHitters(capacity, CountMinSketch.ReadPayload(ref reader, seed)) { Floor = floor };
        reader.ExpectEnd();
        for (int i = 0; i < count; i++)
        {
            sketch.Restore(entries.ReadInt64(), entries.ReadInt64(), entries.Take(entries.ReadInt32()));
        }
        return floor <= sketch.Total
            ? sketch
            : throw new SketchFormatException($"the floor {floor} exceeds the sum of all counts, {sketch.Total}");
    }

    internal ulong HashOf(ReadOnlySpan<byte> key) => _behind.HashOf(key);

    internal void Add(ulong hash, ReadOnlySpan<byte> key, long count)
    {
        if (key.Length > MaxKeyBytes)
        {
            throw new ArgumentException($"a key may have at most {MaxKeyBytes} bytes; this one has {key.Length}", nameof(key));
        }
        int number = _table.Find(hash, key);
        if (number >= 0)
        {
            // Count it only in the table: this is fastest for frequent keys, and leaves the Count-Min cells to the rare ones.
            _behind.AddToTotal(count);
            _table.Raise(number, count);
            return;
        }
        long counted = _behind.AddHash(hash, count);

        // A key outside the table was counted at most Floor times before; Count-Min may give a lower bound.
        long upper = Math.Min(counted, Floor + count);
        if (!_table.IsFull)
        {
            _table.Insert(hash, key, upper, count);
        }
        else if (upper > _table.Lowest)
        {
            Floor = Math.Max(Floor, _table.Lowest);
            _behind.RaiseHash(_table.LowestHash, _table.Lowest);
            _table.Insert(hash, key, upper, count);
        }
        else
        {
            Floor = Math.Max(Floor, upper);
        }
    }

    private (long Upper, long Lower) Bounds(ulong hash, ReadOnlySpan<byte> key)
    {
        int number = _table.Find(hash, key);
        return number < 0
            ? (Math.Min(Floor, _behind.EstimateHash(hash)), 0)
            : (_table.Entries[number].Upper, _table.Entries[number].Lower);
    }

    private void Restore(long upper, long lower, ReadOnlySpan<byte> key)
    {
        ulong hash = _behind.HashOf(key);
        if (key.Length > MaxKeyBytes || lower < 0 || lower > upper || upper > Total || _table.Find(hash, key) >= 0)
        {
            throw new SketchFormatException(
                $"a key of {key.Length} bytes with {lower} to {upper} of {Total} counts is impossible, or appears twice");
        }
        _table.Insert(hash, key, upper, lower);
    }

    private static int CheckCapacity(int capacity)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(capacity);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(capacity, MaxCapacity);
        return capacity;
    }
}
