using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;
using Swarmctl.Connection;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary><c>pipeline create</c>: validates a definition, and creates the topics, config and service that run it.</summary>
internal static class CreateCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("FILE");

    public static Command Make() => PipelineCommands.Make(
        "create", "Create a pipeline from a definition file (\"-\" for standard input)", RunAsync, Words);

    private static async Task RunAsync(Session s, StreamsRun streams, CancellationToken ct)
    {
        string file = streams.Words(Words, 1, 1, "FILE")[0];
        (byte[] bytes, PipelineDefinition definition) = await DefinitionFile.ReadNewAsync(file, s.Around, ct);
        string group = definition.Group;
        if ((await s.Control.ListServicesAsync(new() { Filters = new() { Names = { group } } }, cancellationToken: ct)).Services.Count > 0
            || (await s.Control.ListConfigsAsync(new() { Filters = new() { Names = { group } } }, cancellationToken: ct)).Configs.Count > 0)
        {
            throw new UserException(
                $"pipeline {definition.Name} already exists: change it with swarmctl pipeline update, remove it with "
                + $"swarmctl pipeline rm {definition.Name}, or choose another name");
        }

        definition = await PipelineTopics.CreateAsync(
            streams, definition, partitions => TaskRules.ChooseAsync(s, definition, partitions, ct), ct);
        bool isExactlyOnce = await Guarantee.ChooseAsync(s, streams, definition, existing: null, ct);

        // The config is created first: of two concurrent creations with one name, only the one that gets it commits the start offsets.
        Config config = await PipelineService.CreateConfigAsync(s, definition, group, bytes, ct);
        try
        {
            // The start offsets are fixed here, not when the first task runs.
            CommittedText[] places =
            [
                .. await PipelineTopics.PlacesAsync(streams, definition.Source, definition.Start, ct),
                .. await PipelineTopics.PlacesAsync(streams, definition.PartsTopic, "end", ct),
            ];
            await BrokerRetry.RunAsync(() => new BrokerStreams(streams.Kafka, definition).CommitAsync(places, ct), s.Time, ct);
            ServiceSpec service = await PipelineService.NewAsync(s, streams, definition, ct);
            PipelineService.Apply(service, definition, config, isExactlyOnce);
            await s.Control.CreateServiceAsync(new() { Spec = service }, cancellationToken: ct);
        }
        catch
        {
            await s.Control.RemoveConfigAsync(new() { ConfigId = config.Id }, cancellationToken: CancellationToken.None);
            await PipelineConnection.ForgetAsync(s, definition.Name, CancellationToken.None);
            throw;
        }
        s.Output.WriteLine(definition.Name);
    }
}
