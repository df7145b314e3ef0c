namespace Skep.Pipelines.Measures;

/// <summary>
/// Counts numbers in buckets whose bounds grow by a constant factor, so that each percentile has a bounded relative error (DDSketch). When
/// the buckets run out, each pair becomes one, and the error doubles. The outcome does not depend on the order of additions and merges.
/// </summary>
internal sealed class LogHistogram
{
    public const int MaxBytes = MaxBuckets * (sizeof(int) + sizeof(long));

    private const int MaxBuckets = 1024;

    // Four halvings fit all decimals into the buckets.
    private const int MaxHalvings = 4;

    // Below the smallest positive decimal, so that a bucket has the sign of its numbers.
    private const double Unit = 1e-29;

    private SortedList<int, long> _counts = [];
    private int _halvings;

    public double RelativeError => 0.01 * (1 << _halvings);

    // The logarithm of the factor between bounds. A little is left of the error for rounding the result.
    private double Step => 1.98 * RelativeError;

    public static LogHistogram Read(BinaryReader reader)
    {
        var histogram = new LogHistogram { _halvings = reader.ReadByte() };
        int buckets = reader.ReadInt32();
        if (histogram._halvings > MaxHalvings || buckets >= MaxBuckets)
        {
            throw new FormatException("its histogram is too large");
        }

        for (int i = 0; i < buckets; i++)
        {
            histogram.Add(reader.ReadInt32(), reader.ReadInt64());
        }

        return histogram;
    }

    public void Add(double number) =>
        Add(number == 0 ? 0 : Math.Sign(number) * (int)Math.Ceiling(Math.Log(Math.Abs(number) / Unit) / Step), 1);

    public void Merge(LogHistogram other)
    {
        while (_halvings < other._halvings)
        {
            Halve();
        }

        foreach ((int bucket, long count) in other._counts)
        {
            Add(Coarser(bucket, _halvings - other._halvings), count);
        }
    }

    /// <summary>Estimates the number at a rank, where the smallest has rank 1.</summary>
    public double At(long rank)
    {
        int index = 0;
        while ((rank -= _counts.GetValueAtIndex(index)) > 0)
        {
            index++;
        }

        int bucket = _counts.GetKeyAtIndex(index);
        return Math.Sign(bucket) * Unit * Math.Exp(Math.Abs(bucket) * Step) * 2 / (Math.Exp(Step) + 1);
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write((byte)_halvings);
        writer.Write(_counts.Count);
        foreach ((int bucket, long count) in _counts)
        {
            writer.Write(bucket);
            writer.Write(count);
        }
    }

    private static int Coarser(int bucket, int halvings) => Math.Sign(bucket) * (((Math.Abs(bucket) - 1) >> halvings) + 1);

    private void Add(int bucket, long count)
    {
        _counts[bucket] = _counts.GetValueOrDefault(bucket) + count;
        while (_counts.Count >= MaxBuckets)
        {
            Halve();
        }
    }

    private void Halve()
    {
        var halved = new SortedList<int, long>();
        foreach ((int bucket, long count) in _counts)
        {
            int pair = Coarser(bucket, 1);
            halved[pair] = halved.GetValueOrDefault(pair) + count;
        }

        (_counts, _halvings) = (halved, _halvings + 1);
    }
}
