using System.Text;
using System.Text.Json;
using Skep.Sketches;

namespace Skep.Pipelines.Measures;

/// <summary>Writes the results of sketches, each with its bounds, as fields of the JSON object that is open.</summary>
public static class SketchJson
{
    /// <summary>Writes an estimated number of distinct keys.</summary>
    /// <param name="what">The name of its field.</param>
    public static void Write(Utf8JsonWriter writer, Estimate estimate, string what)
    {
        writer.WriteNumber(what, (long)Math.Round(estimate.Value));
        writer.WriteNumber("standard_error", Math.Round(estimate.StandardError));
        writer.WriteNumber("at_least_95", (long)Math.Floor(estimate.Low()));
        writer.WriteNumber("at_most_95", (long)Math.Ceiling(estimate.High()));
    }

    /// <summary>Writes the most frequent keys.</summary>
    /// <param name="count">How many keys.</param>
    public static void Write(Utf8JsonWriter writer, HeavyHitters sketch, int count)
    {
        writer.WriteStartArray("top");
        foreach (HeavyHitter hit in sketch.Top(count))
        {
            writer.WriteStartObject();
            writer.WriteString("key", Encoding.UTF8.GetString(hit.Key));
            writer.WriteNumber("at_least", hit.AtLeast);
            writer.WriteNumber("at_most", hit.Count);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteNumber("others_at_most", OthersAtMost(sketch, count));
        writer.WriteNumber("total", sketch.Total);
    }

    /// <summary>Writes how often keys occur.</summary>
    public static void Write(Utf8JsonWriter writer, CountMinSketch sketch, IReadOnlyList<string> keys)
    {
        writer.WriteStartArray("keys");
        foreach (string key in keys)
        {
            FrequencyEstimate estimate = sketch.Estimate(key);
            writer.WriteStartObject();
            writer.WriteString("key", key);
            writer.WriteNumber("at_least", estimate.Low);
            writer.WriteNumber("at_most", estimate.Count);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteNumber("confidence", 1 - sketch.Delta);
        writer.WriteNumber("total", sketch.Total);
    }

    /// <summary>The upper bound for the count of any key that is not among the most frequent.</summary>
    public static long OthersAtMost(HeavyHitters sketch, int count) =>
        sketch.Top(count + 1) is { } more && more.Count > count ? Math.Max(more[count].Count, sketch.Floor) : sketch.Floor;
}
