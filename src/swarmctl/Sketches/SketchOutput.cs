using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Skep.Pipelines.Measures;
using Skep.Sketches;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Sketches;

/// <summary>Prints the results of sketches as a table or as one JSON object. Every estimate comes with its bounds.</summary>
internal static class SketchOutput
{
    public static void Write(CommandEnvironment around, bool json, Action<Utf8JsonWriter> asJson, Action<TextWriter> asText)
    {
        if (!json)
        {
            asText(around.Output);
            return;
        }
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            writer.WriteStartObject();
            asJson(writer);
            writer.WriteEndObject();
        }
        around.Output.WriteLine(Encoding.UTF8.GetString(bytes.ToArray()));
    }

    public static void Write(CommandEnvironment around, bool json, Estimate estimate, string what, ITally? tally = null) => Write(
        around, json,
        w =>
        {
            SketchJson.Write(w, estimate, what);
            tally?.Write(w);
        },
        o =>
        {
            o.Write(TabText.ForList().Header(Title(what), "Standard error", "With 95 % between")
                .Line(
                    $"{estimate.Value:N0}\t{estimate.StandardError:N0}\t{Math.Floor(estimate.Low()):N0} and "
                    + $"{Math.Ceiling(estimate.High()):N0}"));
            tally?.Write(o);
        });

    public static void Write(CommandEnvironment around, bool json, HeavyHitters sketch, int count, ITally? tally = null)
    {
        IReadOnlyList<HeavyHitter> top = sketch.Top(count);
        if (top.Any(static hit => !Utf8.IsValid(hit.Key)))
        {
            around.Error.WriteLine(
                "Warning: some keys are not UTF-8 text; if the file has an older Windows encoding, read it with `iconv -f "
                + "WINDOWS-1252 -t UTF-8 FILE | swarmctl sketch …`");
        }
        Write(
            around, json,
            w =>
            {
                SketchJson.Write(w, sketch, count);
                tally?.Write(w);
            },
            o =>
            {
                TabText table = TabText.ForList().Header("At least", "At most", "Key");
                foreach (HeavyHitter hit in top)
                {
                    table.Line($"{hit.AtLeast:N0}\t{hit.Count:N0}\t{KeyText.Printable(Encoding.UTF8.GetString(hit.Key))}");
                }
                o.Write(table);
                o.WriteLine(
                    $"No other key was counted more than {SketchJson.OthersAtMost(sketch, count):N0} times, of {sketch.Total:N0} in "
                    + "all.");
                tally?.Write(o);
            });
    }

    public static void Write(CommandEnvironment around, bool json, CountMinSketch sketch, string[] keys, ITally? tally = null) => Write(
        around, json,
        w =>
        {
            SketchJson.Write(w, sketch, keys);
            tally?.Write(w);
        },
        o =>
        {
            TabText table = TabText.ForList().Header("At least", "At most", "Key");
            foreach (string key in keys)
            {
                FrequencyEstimate estimate = sketch.Estimate(key);
                table.Line($"{estimate.Low:N0}\t{estimate.Count:N0}\t{KeyText.Printable(key)}");
            }
            o.Write(table);
            o.WriteLine(
                $"\"At most\" is guaranteed, \"at least\" holds in {100 * (1 - sketch.Delta):0.0} of 100 cases; "
                + $"{sketch.Total:N0} keys in all.");
            tally?.Write(o);
        });

    public static void Write(CommandEnvironment around, bool json, BloomFilter filter, ITally? tally = null) => Write(
        around, json,
        w =>
        {
            w.WriteNumber("false_positive_rate", filter.FalsePositiveRate());
            w.WriteNumber("size_bytes", filter.SizeBytes);
            tally?.Write(w);
        },
        o =>
        {
            o.Write(
                TabText.ForList().Header("False positives", "Size").Line($"{filter.FalsePositiveRate():P4}\t{filter.SizeBytes:N0} bytes"));
            tally?.Write(o);
        });

    private static string Title(string what) => char.ToUpperInvariant(what[0]) + what[1..];
}
