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
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(200);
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
        long begin = s.Time.GetTimestamp();
        while ((await s.Control.ListTasksAsync(new(), cancellationToken: ct)).Tasks.Any(t => t.ServiceAnnotations?.Name == group)
            && s.Time.GetElapsedTime(begin) < Timeout)
        {
            await Task.Delay(Look, s.Time, ct);
        }
        await PipelineConnection.ForgetAsync(s, name, ct);
        try
        {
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
        if (pipeline.Config is { } config)
        {
            await s.Control.RemoveConfigAsync(new() { ConfigId = config.Id }, cancellationToken: ct);
        }
        s.Output.WriteLine(name);
    }
}
