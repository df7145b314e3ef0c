using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Kafka;
using Skep.Pipelines.Definition;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Services;
using Swarmctl.Streams;
using Swarmctl.Tasks;

namespace Swarmctl.Pipelines;

/// <summary><c>swarmctl pipeline …</c>: counts the records of topics without a program of the user's.</summary>
internal static class PipelineCommands
{
    public static Command All() => CommandFactory.Group(
        "pipeline", "Count records of topics in windows of time, as tasks of the cluster",
        CreateCommand.Make(),
        InspectCommand.Make(),
        CommandFactory.Make("ls", "List pipelines", ListAsync),
        RemovePipelineCommand.Make(),
        RunCommand.Make(),
        WhyPipelineCommand.Make());

    /// <summary>Makes a command that asks managers and brokers.</summary>
    public static Command Make(
        string name, string description, Func<Session, StreamsRun, CancellationToken, Task> run, params Symbol[] parts) =>
        CommandFactory.Make(
            name, description,
            async (s, ct) =>
            {
                using var streams = new StreamsRun(s.Flags);
                try
                {
                    await run(s, streams, ct);
                }
                catch (Exception e) when (e is IOException or KafkaFormatException or InvalidDataException)
                {
                    throw new UserException(e.Message);
                }
            },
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
            using var streams = new StreamsRun(s.Flags);
            streams.WriteJsonList(pipelines, (w, p) =>
            {
                DefinitionText.Write(w, p.Definition);
                w.WriteNumber("running", tasks[p.Service.Id].Count(down.IsRunning));
            });
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Source", "Sketch", "Window", "Target", "Tasks");
        pipelines.ForEach(p => table.Line(string.Join(
            '\t', p.Definition.Name, p.Definition.Source, p.Definition.Sketch, DefinitionText.Time(p.Definition.Window),
            p.Definition.Target, ServiceCount.Of(p.Service, tasks[p.Service.Id], down))));
        s.Output.Write(table);
    }
}
