using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Pipelines.Definition;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Services;
using Swarmctl.Streams;
using Swarmctl.Tasks;

namespace Swarmctl.Pipelines;

/// <summary><c>swarmctl pipeline …</c>: windowed aggregations over topics, without user code.</summary>
internal static class PipelineCommands
{
    public static Command All() => CommandFactory.Group(
        "pipeline", "Aggregate the records of topics in windows, or filter them into other topics",
        CreateCommand.Make(),
        InspectCommand.Make(),
        CommandFactory.Make("ls", "List pipelines", ListAsync),
        RemovePipelineCommand.Make(),
        RunCommand.Make(),
        TryCommand.Make(),
        UpdatePipelineCommand.Make(),
        WhyPipelineCommand.Make());

    /// <summary>Creates a command that calls both managers and brokers.</summary>
    public static Command Make(
        string name, string description, Func<Session, StreamsRun, CancellationToken, Task> run, params Symbol[] parts) =>
        CommandFactory.Make(
            name, description,
            (s, ct) => StreamsRun.RunAsync(s.Flags, (streams, token) => run(s, streams, token), ct),
            [.. parts, .. StreamsRun.Connection]);

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        var pipelines = new List<(PipelineDefinition Definition, Service Service)>();
        foreach (Pipeline pipeline in await Pipeline.AllAsync(s, ct))
        {
            try
            {
                pipelines.Add((pipeline.Read(), pipeline.Service));
            }
            catch (UserException e)
            {
                s.Around.Warn(e.Message);
            }
        }
        DownNodes down = await DownNodes.ReadAsync(s, ct);
        ILookup<string, SwarmTask> tasks =
            (await s.Control.ListTasksAsync(new(), cancellationToken: ct)).Tasks.ToLookup(static t => t.ServiceId);
        if (s.Json)
        {
            s.WriteJsonList(pipelines, (w, p) =>
            {
                DefinitionText.Write(w, p.Definition);
                w.WriteNumber("running", tasks[p.Service.Id].Count(down.IsRunning));
            });
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Source", "Sketch", "Window", "Target", "Tasks");
        pipelines.ForEach(p => table.Line(string.Join(
            '\t', p.Definition.Name, p.Definition.Source,
            p.Definition.Passing is null ? $"{p.Definition.Sketch}\t{DefinitionText.Time(p.Definition.Window)}" : "-\t-",
            p.Definition.Target, ServiceCount.Of(p.Service, tasks[p.Service.Id], down))));
        s.Output.Write(table);
    }
}
