using System.Text.Json;
using Skep.Sketches;

namespace Skep.Pipelines.Measures;

/// <summary>Finds the most frequent keys.</summary>
/// <param name="sketch">What has been counted.</param>
/// <param name="count">How many keys the answer has.</param>
public sealed class TopMeasure(HeavyHitters sketch, int count) : Measure
{
    /// <summary>The longest key that is taken, in bytes: with it, the memory of a window is known before there is a record.</summary>
    public const int MaxKeyLength = 1024;

    /// <summary>The most keys that an answer can have.</summary>
    public const int MaxKeys = 1000;

    private const int MinCapacity = 1000;
    private const int EntryBytes = 100;

    /// <summary>Counts nothing yet.</summary>
    /// <param name="count">How many keys the answer has.</param>
    public TopMeasure(int count)
        : this(new HeavyHitters(CapacityFor(count), EpsilonFor(count)), count)
    {
    }

    /// <summary>What has been counted.</summary>
    public HeavyHitters Sketch => sketch;

    public override int MaxKeyBytes => MaxKeyLength;

    /// <summary>The most memory that it needs, in bytes.</summary>
    public static long BytesFor(int count) =>
        ((long)CapacityFor(count) * (MaxKeyLength + EntryBytes)) + new CountMinSketch(EpsilonFor(count)).SizeBytes;

    public override void Add(ReadOnlySpan<byte> key) => sketch.Add(key);

    public override void Merge(Measure other) => sketch.Merge(((TopMeasure)other).Sketch);

    public override byte[] ToBytes() => sketch.ToBytes();

    public override void WriteAnswer(Utf8JsonWriter writer) => SketchJson.Write(writer, sketch, count);

    // About ten times as many keys as the answer has.
    private static int CapacityFor(int count) => Math.Max(MinCapacity, 10 * count);

    // No key outside the table has more than this part of all counts, by the table's size alone.
    private static double EpsilonFor(int count) => 1.0 / CapacityFor(count);
}
