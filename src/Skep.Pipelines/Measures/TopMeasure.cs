using System.Text.Json;
using Skep.Sketches;

namespace Skep.Pipelines.Measures;

/// <summary>Finds the most frequent keys.</summary>
/// <param name="count">How many keys the result has.</param>
public sealed class TopMeasure(HeavyHitters sketch, int count) : Measure
{
    /// <summary>The maximum key length in bytes, so that the memory of a window is known before there is a record.</summary>
    public const int MaxKeyLength = 1024;

    /// <summary>The most keys that a result can have.</summary>
    public const int MaxKeys = 1000;

    private const int MinCapacity = 1000;
    private const int EntryBytes = 100;

    /// <summary>Counts nothing yet.</summary>
    /// <param name="count">How many keys the result has.</param>
    public TopMeasure(int count)
        : this(new HeavyHitters(CapacityFor(count), EpsilonFor(count)), count)
    {
    }

    public HeavyHitters Sketch => sketch;

    public override int MaxKeyBytes => MaxKeyLength;

    /// <summary>The most memory that it needs, in bytes.</summary>
    public static long BytesFor(int count) =>
        ((long)CapacityFor(count) * (MaxKeyLength + EntryBytes)) + new CountMinSketch(EpsilonFor(count)).SizeBytes;

    public override void Add(ReadOnlySpan<byte> key) => sketch.Add(key);

    public override void Merge(Measure other) => sketch.Merge(((TopMeasure)other).Sketch);

    public override byte[] ToBytes() => sketch.ToBytes();

    public override void WriteResult(Utf8JsonWriter writer) => SketchJson.Write(writer, sketch, count);

    // About ten times as many keys as the result has.
    private static int CapacityFor(int count) => Math.Max(MinCapacity, 10 * count);

    // No key outside the table has more than this part of all counts, by the table's size alone.
    private static double EpsilonFor(int count) => 1.0 / CapacityFor(count);
}
