using System.Text;
using System.Text.Json;
using Skep.Pipelines.Counting;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Measures;

namespace Skep.Pipelines.Merging;

/// <summary>What all partitions have in a window.</summary>
/// <param name="Start">Its start, in milliseconds since 1970.</param>
/// <param name="Measure">The merged sketch or count.</param>
/// <param name="Tally">The outcomes of the records.</param>
/// <param name="Offsets">Which records it covers.</param>
public sealed record WindowResult(long Start, Measure Measure, RecordTally Tally, IReadOnlyList<OffsetRange> Offsets)
{
    /// <summary>The key of its record: a repeated result has the same.</summary>
    public byte[] KeyFor(PipelineDefinition definition)
    {
        return Encoding.UTF8.GetBytes(definition.KeyOf(Start));
    }

    /// <summary>The value of its record: a JSON object.</summary>
    public byte[] ToJson(PipelineDefinition definition)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            writer.WriteStartObject();
            writer.WriteString("pipeline", definition.Name);
            writer.WriteString("start", PipelineDefinition.TimeText(Start));
            writer.WriteString("end", PipelineDefinition.TimeText(Start + (long)definition.Window.TotalMilliseconds));
            Measure.WriteResult(writer);
            Tally.Write(writer);
            writer.WriteNumber("late", Tally.Late);
            writer.WriteNumber("early", Tally.Early);
            writer.WriteStartArray("offsets");
            foreach (OffsetRange range in Offsets)
            {
                writer.WriteStartObject();
                writer.WriteNumber("partition", range.Partition);
                writer.WriteNumber("first", range.First);
                writer.WriteNumber("last", range.Last);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
            writer.WriteEndObject();
        }

        return bytes.ToArray();
    }
}
