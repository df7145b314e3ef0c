using System.CommandLine;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Definition;
using Swarmctl.Connection;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary><c>pipeline rm</c>: removes what <c>pipeline create</c> created, except the results and their topic.</summary>
internal static class RemovePipelineCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("NAME");

    public static Command Make() => PipelineCommands.Make(
        "remove", "Remove pipelines; their results stay in the target topics", RunAsync, Words).Alias("rm");

    private static Task RunAsync(Session s, StreamsRun streams, CancellationToken ct) =>
        s.EachAsync(streams.Words(Words, 1, int.MaxValue, "NAME [NAME...]"), name => RemoveAsync(s, streams, name, ct));

    private static async Task RemoveAsync(Session s, StreamsRun streams, string name, CancellationToken ct)
    {
        Pipeline pipeline = await Pipeline.FindAsync(s, name, ct);
        string group = PipelineDefinition.GroupOf(name), parts = PipelineDefinition.PartsOf(name);
        if (pipeline.Service is { } service)
        {
            await s.Control.RemoveServiceAsync(new() { ServiceId = service.Id }, cancellationToken: ct);
        }

        // A task that still runs would commit its offsets again.
        await PipelineService.WaitForExitAsync(s, group, ct);
        await PipelineConnection.ForgetAsync(s, name, ct);
        try
        {
            if (pipeline.Service is { } removed && PipelineService.IsExactlyOnce(removed.Spec))
            {
                await FenceAsync(streams, pipeline.Read(), ct);
            }
            await streams.Kafka.SendAsync<DeleteTopicsResponse>(
                new DeleteTopicsRequest { TopicNames = [parts], TimeoutMs = 30_000 }, version: 5, ct);
            await streams.Kafka.SendAsync<DeleteGroupsResponse>(
                await streams.Kafka.CoordinatorAsync(group, ct), new DeleteGroupsRequest { Groups = [group] }, version: 2, ct);
        }
        catch (Exception e) when (e is IOException or KafkaException or UserException)
        {
            s.Around.Warn($"{name} was removed, but not its consumer group {group} and its topic {parts}: {e.Message}");
        }

        // The config is removed last, so that an interrupted removal can still find the pipeline.
        foreach (string id in pipeline.Configs.Select(static c => c.Id))
        {
            await s.Control.RemoveConfigAsync(new() { ConfigId = id }, cancellationToken: ct);
        }
        s.Output.WriteLine(name);
    }

    // A transaction that a task left open would hold back the target's consumers until it timed out.
    private static async Task FenceAsync(StreamsRun streams, PipelineDefinition definition, CancellationToken ct)
    {
        foreach (string id in Enumerable.Range(1, definition.Tasks).Select(definition.CounterId).Prepend(definition.MergerId))
        {
            await BrokerRetry.RunAsync(() => new BrokerStreams(streams.Kafka, definition, id).FenceAsync(ct), streams.Around.Time, ct);
        }
    }
}
