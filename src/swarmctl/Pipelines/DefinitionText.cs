using System.Text.Json;
using Skep.Api;
using Skep.Pipelines.Definition;
using Swarmctl.Output;
using Swarmctl.Sketches;

namespace Swarmctl.Pipelines;

/// <summary>Shows a pipeline's definition.</summary>
internal static class DefinitionText
{
    public static void Write(Utf8JsonWriter writer, PipelineDefinition definition)
    {
        writer.WriteString("name", definition.Name);
        writer.WriteString("source", definition.Source);
        writer.WriteString("filter", definition.Filter?.Text);
        writer.WriteString("field", definition.Field?.Text);
        writer.WriteString("sketch", definition.Passing is null ? definition.Sketch.ToString() : null);
        writer.WriteString("select", definition.Passing?.Select.Text);
        writer.WriteString("unique", definition.Passing?.Unique?.Field.Text);
        writer.WriteString("group_by", definition.GroupBy?.Text);
        writer.WriteNumber("groups", definition.MaxGroups);
        writer.WriteString("time", definition.Time?.Text);
        writer.WriteString("disorder", Time(definition.Disorder));
        writer.WriteString("window", definition.Passing is null ? Time(definition.Window) : null);
        writer.WriteString("target", definition.Target);
        writer.WriteNumber("tasks", definition.Tasks);
        writer.WriteNumber("memory", definition.MemoryBytes);
    }

    public static void Write(TabText table, PipelineDefinition definition) => table
        .Line($"Name\t: {definition.Name}")
        .Line($"Source\t: {definition.Source}")
        .LineIf("Filter", KeyText.Printable(definition.Filter?.Text ?? ""))
        .LineIf("Field", KeyText.Printable(definition.Field?.Text ?? ""))
        .LineIf("Select", KeyText.Printable(definition.Passing?.Select.Text ?? ""))
        .LineIf("Unique", KeyText.Printable(definition.Passing?.Unique?.Field.Text ?? ""))
        .LineIf("Sketch", definition.Passing is null ? $"{definition.Sketch}" : null)
        .LineIf("Group by", definition.GroupBy is { } by ? $"{KeyText.Printable(by.Text)} (up to {definition.MaxGroups} groups)" : null)
        .LineIf("Time", KeyText.Printable(definition.Time?.Text ?? ""))
        .LineIf("Disorder", definition.Disorder > TimeSpan.Zero ? Time(definition.Disorder) : null)
        .LineIf("Window", definition.Passing is null ? Time(definition.Window) : null)
        .Line($"Target\t: {definition.Target}");

    /// <summary>A time without its zeros: 1m rather than 1m0s.</summary>
    public static string Time(TimeSpan time)
    {
        string text = GoDuration.Format(time);
        text = text.EndsWith("m0s", StringComparison.Ordinal) ? text[..^2] : text;
        return text.EndsWith("h0m", StringComparison.Ordinal) ? text[..^2] : text;
    }
}
