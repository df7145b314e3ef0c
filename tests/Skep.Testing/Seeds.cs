namespace Skep.Testing;

/// <summary>
/// Which seeds a test tries, and how many. They are the same in every run, so that a commit never fails for an older
/// bug. Only <c>./test --soak</c> draws new ones.
/// </summary>
public static class Seeds
{
    private static readonly bool IsFull = Environment.GetEnvironmentVariable("SKEP_FULL") == "1";

    private static readonly bool IsSoak = Environment.GetEnvironmentVariable("SKEP_SOAK") is { Length: > 0 };

    /// <summary>What a test adds to its seeds: 0, a new number in each process under SKEP_SOAK, or SKEP_SEED.</summary>
    public static int First { get; } = ChooseFirst();

    /// <summary>A number of seeds or rounds: for plain <c>./test</c>, under SKEP_FULL=1, and under SKEP_SOAK.</summary>
    public static int For(int quick, int full, int soak)
    {
        if (IsSoak)
        {
            return soak;
        }
        return IsFull ? full : quick;
    }

    /// <summary><paramref name="count"/> seeds in a row, the lowest <paramref name="from"/> above <see cref="First"/>.</summary>
    public static IEnumerable<int> Take(int count, int from = 0) => Enumerable.Range(First + from, count);

    private static int ChooseFirst()
    {
        if (Environment.GetEnvironmentVariable("SKEP_SEED") is { Length: > 0 } given)
        {
            return int.TryParse(given, out int seed)
                ? seed
                : throw new FormatException($"SKEP_SEED is '{given}': expected the number that a soak run printed.");
        }
        if (!IsSoak)
        {
            return 0;
        }
        int drawn = Random.Shared.Next(100_000, 100_000_000);
        Console.WriteLine($"This run draws new seeds. To repeat it, set SKEP_SEED={drawn} as well.");
        return drawn;
    }
}
