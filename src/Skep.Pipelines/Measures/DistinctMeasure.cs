using System.Text.Json;
using Skep.Sketches;

namespace Skep.Pipelines.Measures;

/// <summary>Counts distinct keys.</summary>
public sealed class DistinctMeasure(HyperLogLog sketch) : Measure
{
    public HyperLogLog Sketch => sketch;

    public override void Add(ReadOnlySpan<byte> key) => sketch.Add(key);

    public override void Merge(Measure other) => sketch.Merge(((DistinctMeasure)other).Sketch);

    public override byte[] ToBytes() => sketch.ToBytes();

    public override void WriteResult(Utf8JsonWriter writer) => SketchJson.Write(writer, sketch.Estimate(), "distinct");
}
