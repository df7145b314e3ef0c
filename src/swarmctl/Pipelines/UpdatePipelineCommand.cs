using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;
using Swarmctl.Connection;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary>
/// <c>pipeline update</c>: stops a pipeline's tasks, hands their progress over, and starts tasks with the new definition. The service
/// keeps the old definition until the last step, so an interrupted update can be run again.
/// </summary>
internal static class UpdatePipelineCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("FILE");
    private static readonly Option<bool> Restart = new("--restart")
    {
        Description = "Discard the pipeline's progress, and begin again at the definition's start position",
    };

    public static Command Make() => PipelineCommands.Make(
        "update", "Change a pipeline to a new definition, and continue after its last result", RunAsync, Words, Restart);

    private static async Task RunAsync(Session s, StreamsRun streams, CancellationToken ct)
    {
        (byte[] bytes, PipelineDefinition next) = await DefinitionFile.ReadNewAsync(streams.Words(Words, 1, 1, "FILE")[0], s.Around, ct);
        Pipeline pipeline = await Pipeline.FindAsync(s, next.Name, ct);
        PipelineDefinition old = pipeline.Read();
        if ((old.Passing is null) != (next.Passing is null))
        {
            throw new UserException(
                $"{next.Name} cannot change between aggregating and passing records on: remove it, and create it again");
        }
        if (new PipelineUpdate(old, next).Obstacle is { } changed && !s.Flags.GetValue(Restart))
        {
            throw new UserException(
                $"{next.Name} cannot continue after its last result with a change of {changed}: add --restart to begin again at "
                + $"start = {next.Start}");
        }
        if ((await streams.Kafka.MetadataAsync([old.PartsTopic], ct)).Topics[0].ErrorCode != 0)
        {
            throw new UserException(
                $"{old.PartsTopic} is not accessible at {streams.Servers}: use the --server and --user that {old.Name} was created with");
        }

        // Everything that can be refused comes before the tasks are stopped.
        next = await PipelineTopics.CreateAsync(streams, next, partitions => WithRulesAsync(s, old, next, partitions, ct), ct);
        var update = new PipelineUpdate(old, next);
        await PipelineTopics.ResizePartsAsync(streams, old, next, ct);
        IEnumerable<CommittedText>? restart =
            s.Flags.GetValue(Restart) ? await PipelineTopics.PlacesAsync(streams, next.Source, next.Start, ct) : null;
        bool wasExactlyOnce = PipelineService.IsExactlyOnce(pipeline.Service.Spec);
        bool isExactlyOnce = await Guarantee.ChooseAsync(s, streams, next, pipeline.Service.Spec, ct);

        Service stopped = await ChangeAsync(s, pipeline.Service, static spec => spec.Replicated.Replicas = 0, ct);
        try
        {
            if (!await PipelineService.WaitForExitAsync(s, old.Group, ct) && !wasExactlyOnce)
            {
                throw new UserException(
                    $"a task may still be running, and has no transactions to fence it; see swarmctl service ps {old.Group}");
            }
            IPipelineStreams Connect(string id) => new BrokerStreams(streams.Kafka, old, wasExactlyOnce ? id : null);
            await BrokerRetry.RunAsync(() => update.RunAsync(Connect, BatchContent.Of, restart, ct), s.Time, ct);
            Config config = await PipelineService.CreateConfigAsync(s, next, $"{next.Group}.{Random.Shared.Next(0x10000):x4}", bytes, ct);
            await ChangeAsync(s, stopped, spec => PipelineService.Apply(spec, next, config, isExactlyOnce), ct);
        }
        catch
        {
            s.Around.Warn($"the update did not finish, and {old.Name} may be stopped: run this command again");
            throw;
        }
        foreach (Config replaced in pipeline.Configs)
        {
            await s.Control.RemoveConfigAsync(new() { ConfigId = replaced.Id }, cancellationToken: ct);
        }
        s.Output.WriteLine(next.Name);
    }

    private static async Task<PipelineDefinition> WithRulesAsync(
        Session s, PipelineDefinition old, PipelineDefinition next, int partitions, CancellationToken ct)
    {
        if (s.Flags.GetValue(Restart))
        {
            return await TaskRules.ChooseAsync(s, next, partitions, ct);
        }
        return old.HasStrictWindows ? next.WithCurrentRules(partitions) : next;
    }

    private static async Task<Service> ChangeAsync(Session s, Service known, Action<ServiceSpec> change, CancellationToken ct)
    {
        Service current = await s.ServiceAsync(known.Id, ct);
        ServiceSpec spec = current.Spec.Equals(known.Spec)
            ? current.Spec.Clone()
            : throw new UserException($"{known.Spec.Annotations.Name} was changed by another command in the meantime");
        change(spec);
        return (await s.Control.UpdateServiceAsync(
            new() { ServiceId = current.Id, ServiceVersion = current.Meta.Version, Spec = spec }, cancellationToken: ct)).Service;
    }
}
