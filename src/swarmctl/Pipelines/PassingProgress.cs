using System.Text.Json;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Passing;
using Skep.Pipelines.Running;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary>Shows what a pipeline that passes records on has done with them.</summary>
internal static class PassingProgress
{
    public static async Task<PassingTally> ReadAsync(StreamsRun streams, PipelineDefinition definition, CancellationToken ct)
    {
        IReadOnlyList<CommittedText> committed = await new BrokerStreams(streams.Kafka, definition).CommittedAsync(ct);
        return committed.Where(c => c.Topic == definition.Source)
            .Aggregate(default(PassingTally), static (sum, c) => sum.Plus(PassingTally.Parse(c.Text)));
    }

    public static string Summary(PassingTally tally) =>
        $"{tally.Passed:N0} passed, {tally.Filtered:N0} filtered, {tally.Repeated:N0} repeated, {tally.Skipped:N0} skipped";

    /// <summary>Null if the filter of <c>unique</c> has had the capacity for all values.</summary>
    public static string? WhyFull(PipelineDefinition definition, PassingTally tally) =>
        tally.Unremembered == 0 ? null : $"{Full(definition)} ({tally.Unremembered:N0} records have found it full)";

    public static string Full(PipelineDefinition definition) =>
        $"the filter of unique is full, so repeats of newer values pass: raise unique keys = {definition.Passing?.Unique?.MaxKeys} with "
        + "swarmctl pipeline update";

    public static void Write(Utf8JsonWriter writer, PassingTally tally)
    {
        writer.WriteStartObject("records");
        writer.WriteNumber("passed", tally.Passed);
        writer.WriteNumber("filtered", tally.Filtered);
        writer.WriteNumber("repeated", tally.Repeated);
        writer.WriteNumber("skipped", tally.Skipped);
        writer.WriteNumber("unremembered", tally.Unremembered);
        writer.WriteEndObject();
    }
}
