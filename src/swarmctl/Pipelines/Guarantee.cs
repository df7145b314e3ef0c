using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Kafka.Client;
using Skep.Pipelines.Definition;
using Swarmctl.Connection;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary>
/// Decides whether a pipeline uses transactions. Only <c>create</c> and <c>update</c> decide, so that all tasks agree, and none falls back
/// to a weaker guarantee unnoticed.
/// </summary>
internal static class Guarantee
{
    /// <param name="existing">The pipeline's service, if it is being updated.</param>
    /// <returns>Whether it runs exactly once.</returns>
    public static async Task<bool> ChooseAsync(
        Session s, StreamsRun streams, PipelineDefinition definition, ServiceSpec? existing, CancellationToken ct)
    {
        if (existing is not null && PipelineService.IsExactlyOnce(existing))
        {
            return await ProbeAsync(streams, definition, ct) is { } failure ? throw new UserException(failure) : true;
        }
        Node? old = (await s.Control.ListNodesAsync(new(), cancellationToken: ct)).Nodes.FirstOrDefault(
            static n => n.Supports(Feature.Pipelines) && !n.Supports(Feature.PipelineTransactions));
        string? obstacle = old is not null ? $"node {old.Description.Hostname} runs Skep {SkepMark.VersionOf(old)}"
            : existing is not null && PipelineService.UserOf(existing) != streams.Login()?.User
                ? "its tasks' permissions can only be checked with the same --user as theirs"
            : await ProbeAsync(streams, definition, ct);
        if (obstacle is not null && definition.Passing is not null)
        {
            throw new UserException($"select needs transactions: {obstacle}");
        }
        if (obstacle is not null)
        {
            s.Around.Warn(
                $"{definition.Name} runs without transactions, so a result may be written twice: {obstacle}. Once that is fixed, run "
                + "swarmctl pipeline update");
        }
        return obstacle is null;
    }

    // Returns why transactions do not work. The probe has its own ID, so that it fences no running task.
    private static async Task<string?> ProbeAsync(StreamsRun streams, PipelineDefinition definition, CancellationToken ct)
    {
        try
        {
            var probe = new BrokerStreams(streams.Kafka, definition, definition.Group + ".probe");
            await BrokerRetry.RunAsync(() => probe.FenceAsync(ct), streams.Around.Time, ct);
            return null;
        }
        catch (Exception e) when (e is KafkaException or IOException)
        {
            return $"{e.Message} (the pipeline uses the transactional IDs '{definition.Group}.*')";
        }
    }
}
