namespace Skep.Scheduling;

/// <summary>Amounts of the resources that count for a share. Only frameworks use the last two.</summary>
public readonly record struct Quantities(long NanoCpus, long MemoryBytes, long DiskBytes = 0, long Gpus = 0)
{
    /// <summary>More than any request.</summary>
    public static readonly Quantities Unlimited = new(long.MaxValue, long.MaxValue, long.MaxValue, long.MaxValue);

    public static Quantities operator +(Quantities a, Quantities b) =>
        new(a.NanoCpus + b.NanoCpus, a.MemoryBytes + b.MemoryBytes, a.DiskBytes + b.DiskBytes, a.Gpus + b.Gpus);

    /// <summary>The difference, which may be negative.</summary>
    public static Quantities operator -(Quantities a, Quantities b) =>
        new(a.NanoCpus - b.NanoCpus, a.MemoryBytes - b.MemoryBytes, a.DiskBytes - b.DiskBytes, a.Gpus - b.Gpus);

    public static Quantities operator -(Quantities a) => default(Quantities) - a;

    /// <summary>A multiple; a product that is too large becomes the largest number.</summary>
    public Quantities Times(int count)
    {
        return new(Of(NanoCpus), Of(MemoryBytes), Of(DiskBytes), Of(Gpus));

        long Of(long amount) => long.CreateSaturating((Int128)amount * count);
    }

    /// <summary>The smaller amount of each resource.</summary>
    public Quantities Min(Quantities other) => new(
        Math.Min(NanoCpus, other.NanoCpus),
        Math.Min(MemoryBytes, other.MemoryBytes),
        Math.Min(DiskBytes, other.DiskBytes),
        Math.Min(Gpus, other.Gpus));

    /// <summary>With negative amounts clamped to zero.</summary>
    public Quantities NotBelowZero() => new(Math.Max(0, NanoCpus), Math.Max(0, MemoryBytes), Math.Max(0, DiskBytes), Math.Max(0, Gpus));

    /// <summary>Whether this has at least as much of each resource.</summary>
    public bool Contains(Quantities other) =>
        NanoCpus >= other.NanoCpus && MemoryBytes >= other.MemoryBytes && DiskBytes >= other.DiskBytes && Gpus >= other.Gpus;

    /// <summary>How many times this contains the CPU and memory of a task; <see cref="int.MaxValue"/> at most.</summary>
    public int Holds(Quantities each) => (int)Math.Min(
        int.MaxValue,
        Math.Min(
            each.NanoCpus > 0 && NanoCpus < long.MaxValue ? NanoCpus / each.NanoCpus : long.MaxValue,
            each.MemoryBytes > 0 && MemoryBytes < long.MaxValue ? MemoryBytes / each.MemoryBytes : long.MaxValue));

    /// <summary>The dominant share: the largest fraction of any resource of a total.</summary>
    public double ShareOf(Quantities total) => Math.Max(
        Math.Max(Part(NanoCpus, total.NanoCpus), Part(MemoryBytes, total.MemoryBytes)),
        Math.Max(Part(DiskBytes, total.DiskBytes), Part(Gpus, total.Gpus)));

    private static double Part(long amount, long total) => total > 0 ? (double)amount / total : 0;
}
