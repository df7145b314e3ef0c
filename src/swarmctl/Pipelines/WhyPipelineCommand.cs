using System.CommandLine;
using System.Text.Json;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Passing;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Sketches;
using Swarmctl.Streams;
using Swarmctl.Why;

namespace Swarmctl.Pipelines;

/// <summary><c>pipeline why</c>: explains why a pipeline writes no results.</summary>
internal static class WhyPipelineCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("NAME");

    public static Command Make() => PipelineCommands.Make("why", "Explain why a pipeline produces no results, or lags", RunAsync, Words);

    private static async Task RunAsync(Session s, StreamsRun streams, CancellationToken ct)
    {
        Pipeline pipeline = await Pipeline.FindAsync(s, streams.Words(Words, 1, 1, "NAME")[0], ct);
        PipelineDefinition definition = pipeline.Read();
        var reasons = new List<string>();
        ServiceExplanation service = (await WhyCommands.Client(s).WhyServiceAsync(
            new() { Service = pipeline.Service.Id }, cancellationToken: ct)).Service;
        reasons.Add($"{service.RunningTasks} of {service.WantedTasks} tasks are running.");
        foreach (Reason reason in service.Reasons.Concat(service.Tasks.SelectMany(static t => t.Reasons)))
        {
            reasons.Add(reason.Mend.Length > 0 ? $"{reason.Summary} → {reason.Mend}" : reason.Summary);
        }
        await ExplainRecordsAsync(streams, definition, reasons, ct);
        if (s.Json)
        {
            streams.WriteJsonList(reasons.Distinct(), static (w, r) => w.WriteString("reason", r));
            return;
        }
        foreach (string reason in reasons.Distinct())
        {
            s.Output.WriteLine(reason);
        }
    }

    private static async Task ExplainRecordsAsync(
        StreamsRun streams, PipelineDefinition definition, List<string> reasons, CancellationToken ct)
    {
        foreach (string topic in (string[])[definition.Source, definition.Target, definition.PartsTopic])
        {
            await WhyCommand.ExplainTopicAsync(streams, topic, reasons, ct);
        }
        string verb = definition.Passing is null ? "aggregated" : "read";
        foreach (PartitionLag lag in (await GroupCommands.ReadAsync(streams, definition.Group, ct)).Where(
            l => l.Topic == definition.Source && l.Lag > 0).OrderByDescending(static l => l.Lag).Take(5))
        {
            reasons.Add($"{lag.Topic}, partition {lag.Partition}: {lag.Lag} records have not been {verb} yet.");
        }
        if (definition.Passing is not null)
        {
            PassingTally tally = await PassingProgress.ReadAsync(streams, definition, ct);
            reasons.Add($"Records: {PassingProgress.Summary(tally)}.");
            reasons.AddRange(PassingProgress.WhyFull(definition, tally) is { } full ? [$"Warning: {full}."] : []);
        }
        else if (await LastResult.FindAsync(streams, definition, ct) is not { } last)
        {
            reasons.Add(
                $"There is no result yet: the first comes when a window of {DefinitionText.Time(definition.Window)} has ended.");
        }
        else if (last.GetProperty("records").GetInt64() is > 0 and var records)
        {
            long skipped = last.GetProperty("skipped").EnumerateObject().Sum(static p => p.Value.GetInt64());
            long filtered = last.GetProperty("filtered").GetInt64();
            reasons.Add(KeyText.Printable(
                $"The last result, of {last.GetProperty("start").GetString()}, has {records} records: {filtered} were "
                + $"filtered out, and {skipped} were skipped{(skipped == 0 ? "" : ": " + Skipped(last))}."));
            if (last.TryGetProperty("truncated", out JsonElement truncated))
            {
                reasons.Add(KeyText.Printable($"{truncated} of its records were truncated: check their producer's size limit."));
            }
            if (last.TryGetProperty("groups_overflowed", out _))
            {
                reasons.Add($"It had more than {definition.GroupCapacity} groups, so a large one may be in other_groups: raise memory.");
            }
            else if (last.TryGetProperty("other_groups", out _))
            {
                reasons.Add($"It has other_groups: there are more than groups = {definition.MaxGroups}, or their values are too long.");
            }
        }
    }

    private static string Skipped(JsonElement result) => string.Join(", ", result.GetProperty("skipped").EnumerateObject()
        .Where(static p => p.Value.GetInt64() > 0).Select(static p => $"{p.Value.GetInt64()} {p.Name.Replace('_', ' ')}"));
}
