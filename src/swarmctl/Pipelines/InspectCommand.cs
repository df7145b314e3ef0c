using System.CommandLine;
using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Passing;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Services;
using Swarmctl.Sketches;
using Swarmctl.Streams;
using Swarmctl.Tasks;

namespace Swarmctl.Pipelines;

/// <summary><c>pipeline inspect</c>: the definition, the lag, and its last result.</summary>
internal static class InspectCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("NAME");

    public static Command Make() => PipelineCommands.Make(
        "inspect", "Show a pipeline with its lag, rate and latest result", RunAsync, Words);

    private static async Task RunAsync(Session s, StreamsRun streams, CancellationToken ct)
    {
        Pipeline pipeline = await Pipeline.FindAsync(s, streams.Words(Words, 1, 1, "NAME")[0], ct);
        PipelineDefinition definition = pipeline.Read();
        IReadOnlyList<SwarmTask> tasks = (await s.Control.ListTasksAsync(
            new() { Filters = new() { ServiceIds = { pipeline.Service.Id } } }, cancellationToken: ct)).Tasks;
        DownNodes down = await DownNodes.ReadAsync(s, ct);
        List<PartitionLag> lags = [.. (await GroupCommands.ReadAsync(streams, definition.Group, ct)).Where(
            l => l.Topic == definition.Source)];
        JsonElement? last = definition.Passing is null ? await LastResult.FindAsync(streams, definition, ct) : null;
        PassingTally? passed = definition.Passing is null ? null : await PassingProgress.ReadAsync(streams, definition, ct);
        if (PassingProgress.WhyFull(definition, passed ?? default) is { } full)
        {
            s.Around.Warn(full);
        }
        double? rate = last?.GetProperty("records").GetInt64() / definition.Window.TotalSeconds;
        bool isExactlyOnce = PipelineService.IsExactlyOnce(pipeline.Service.Spec);
        if (s.Json)
        {
            streams.WriteJson(w =>
            {
                w.WriteStartObject();
                DefinitionText.Write(w, definition);
                w.WriteBoolean("exactly_once", isExactlyOnce);
                w.WriteNumber("running", tasks.Count(down.IsRunning));
                w.WriteNumber("lag", lags.Sum(static l => l.Lag));
                WriteNumber(w, "records_per_second", rate);
                if (passed is { } tally)
                {
                    PassingProgress.Write(w, tally);
                }
                w.WritePropertyName("last_result");
                if (last is { } result)
                {
                    result.WriteTo(w);
                }
                else
                {
                    w.WriteNullValue();
                }
                w.WriteEndObject();
            });
            return;
        }
        var table = TabText.ForObject();
        DefinitionText.Write(table, definition);
        table.Line($"Tasks\t: {ServiceCount.Of(pipeline.Service, tasks, down)}")
            .LineIf("Problem", WhyNotRunning(definition.Name, tasks, down))
            .Line($"Delivery\t: {(isExactlyOnce ? "exactly once" : "at least once")}")
            .Line($"Lag\t: {lags.Sum(static l => l.Lag):N0} records{(passed is null ? ", including the open window" : "")}")
            .LineIf("Records", passed is { } total ? PassingProgress.Summary(total) : null)
            .LineIf("Rate", rate is null ? null : $"{rate:N1} records per second in the last window");
        s.Output.Write(table);
        if (passed is not null)
        {
            return;
        }
        s.Output.WriteLine();
        s.Output.WriteLine(last is null ? "No window has ended yet." : "Last result:");
        foreach (JsonProperty property in last?.EnumerateObject() ?? default)
        {
            s.Output.WriteLine($"  {KeyText.Printable(property.Name)}: {KeyText.Printable(property.Value.ToString())}");
        }
    }

    /// <returns>null if a task is running.</returns>
    internal static string? WhyNotRunning(string name, IReadOnlyList<SwarmTask> tasks, DownNodes down)
    {
        if (tasks.Any(down.IsRunning))
        {
            return null;
        }
        SwarmTask? failed = tasks.Where(static t => t.Status is { Err.Length: > 0 }).MaxBy(static t => t.Meta?.CreatedAt);
        string cause = failed is null ? "" : $" (last error: {OneLine.Of(failed.Status.Err)})";
        return $"no task is running{cause}; see swarmctl pipeline why {name}";
    }

    private static void WriteNumber(Utf8JsonWriter writer, string name, double? value)
    {
        if (value is { } number)
        {
            writer.WriteNumber(name, Math.Round(number, 1));
        }
        else
        {
            writer.WriteNull(name);
        }
    }
}
