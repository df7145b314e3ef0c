using System.Text.Json;
using Skep.Sketches;

namespace Skep.Pipelines.Measures;

/// <summary>Counts how often given keys occur.</summary>
public sealed class FrequencyMeasure(IReadOnlyList<string> keys) : Measure
{
    private const double Epsilon = 5e-5;

    public CountMinSketch Sketch { get; } = new(Epsilon);

    public override void Add(ReadOnlySpan<byte> key) => Sketch.Add(key);

    public override void Merge(Measure other) => Sketch.Merge(((FrequencyMeasure)other).Sketch);

    public override byte[] ToBytes() => Sketch.ToBytes();

    public override void WriteResult(Utf8JsonWriter writer) => SketchJson.Write(writer, Sketch, keys);
}
