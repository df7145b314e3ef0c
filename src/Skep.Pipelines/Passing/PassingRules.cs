using Skep.Pipelines.Records;

namespace Skep.Pipelines.Passing;

/// <summary>What a pipeline that passes records on does to them, besides its filter.</summary>
/// <param name="Unique">Null to keep repeated records.</param>
public sealed record PassingRules(Selection Select, Uniqueness? Unique);

/// <summary>Drops the records whose field has had the same value before, as far as a Bloom filter can tell.</summary>
/// <param name="ErrorRate">The share of new values that may be dropped too.</param>
/// <param name="MaxKeys">How many values the filter holds at that rate.</param>
public sealed record Uniqueness(JsonPath Field, double ErrorRate, long MaxKeys)
{
    public const double MinErrorRate = 0.00001, MaxErrorRate = 0.1;

    // Each key sets this many bits of one block. Blocks fill unevenly, which costs up to half as much again.
    private const double BitsSet = 8, Overhead = 1.5;

    /// <summary>The most memory that the filter needs.</summary>
    public long FilterBytes => (long)(MaxKeys * Overhead * BitsSet / -Math.Log(1 - Math.Pow(ErrorRate, 1 / BitsSet)) / 8) + 1024;
}
