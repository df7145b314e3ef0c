using Skep.Api;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary>Prepares the topics of a pipeline: its source, its target, and the one for the parts of its windows.</summary>
internal static class PipelineTopics
{
    // Allowance for a part's framing, and for the other parts in its batch.
    private const long PartBytes = 1024 * 1024;
    private const int MaxPassedRecordBytes = 100 * 1024 * 1024;
    private const string MaxMessageBytes = "max.message.bytes";

    /// <summary>Creates those that are missing.</summary>
    /// <param name="withRules">Completes the definition for the source's number of partitions.</param>
    /// <exception cref="UserException">The pipeline does not fit its source.</exception>
    public static async Task<PipelineDefinition> CreateAsync(
        StreamsRun streams, PipelineDefinition definition, Func<int, Task<PipelineDefinition>> withRules, CancellationToken ct)
    {
        if ((await streams.Kafka.MetadataAsync([definition.Source], ct)).Topics[0].ErrorCode == KafkaError.UnknownTopicOrPartition)
        {
            streams.Around.Warn($"topic {definition.Source} does not exist yet: creating it");
        }
        int partitions = (await TopicAsync(streams, definition.Source, partitions: -1, [], ct)).Partitions.Length;
        CheckSize(definition, partitions);
        definition = await withRules(partitions);

        // Consumers read the results of windows in order only from one partition.
        await (definition.Passing is null
            ? TopicAsync(streams, definition.Target, partitions: 1, [], ct)
            : TopicAsync(
                streams, definition.Target, partitions, [new() { Name = MaxMessageBytes, Value = $"{MaxPassedRecordBytes}" }], ct));
        await TopicAsync(streams, definition.PartsTopic, partitions: 1, SettingsOfParts(definition), ct);
        return definition;
    }

    /// <summary>Adapts the topic for parts to a new definition, if that has larger parts or keeps them for longer.</summary>
    public static async Task ResizePartsAsync(StreamsRun streams, PipelineDefinition old, PipelineDefinition next, CancellationToken ct)
    {
        const sbyte TopicResource = 2;
        IncrementalConfig[] raised = [.. SettingsOfParts(next)
            .Where(c => c.Name == MaxMessageBytes ? next.WindowBytes > old.WindowBytes : RetentionOf(next) > RetentionOf(old))
            .Select(static c => new IncrementalConfig { Name = c.Name, Value = c.Value })];
        if (raised.Length == 0)
        {
            return;
        }
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new IncrementalResource { ResourceType = TopicResource, ResourceName = next.PartsTopic, Configs = raised }],
        };
        IncrementalAlterConfigsResponse response = await streams.Kafka.SendAsync<IncrementalAlterConfigsResponse>(request, version: 1, ct);
        KafkaErrors.ThrowIfError(response.Responses[0].ErrorCode, response.Responses[0].ErrorMessage, next.PartsTopic);
    }

    /// <summary>The offsets of all partitions at a position.</summary>
    public static async Task<CommittedText[]> PlacesAsync(StreamsRun streams, string name, string start, CancellationToken ct)
    {
        CommittedText[] places = [];
        await BrokerRetry.RunAsync(FindAsync, streams.Around.Time, ct);
        return places;

        async Task FindAsync()
        {
            FoundOffsets found = await streams.Kafka.StableOffsets.FindAsync(await streams.Kafka.TopicAsync(name, ct), start, ct);
            places = found.WhyMissing is { } reason
                ? throw new IOException(reason)
                : [.. found.Known.Select(p => new CommittedText(name, p.Key, p.Value, ""))];
        }
    }

    public static void CheckSize(PipelineDefinition definition, int partitions)
    {
        string ofSource = $"{partitions} partition{(partitions == 1 ? "" : "s")}";
        if (definition.Tasks > partitions)
        {
            throw new UserException(
                $"tasks = {definition.Tasks}: {definition.Source} has {ofSource}, and each task needs at least one; "
                + $"set tasks = {partitions}");
        }
        long needed = definition.BytesNeeded(partitions);
        if (needed > definition.MemoryBytes && definition.Passing is { Unique: var unique })
        {
            throw new UserException(
                $"memory = {ByteSizes.Format(definition.MemoryBytes)}: a task may need {ByteSizes.Format(needed)}; "
                + $"set memory = {(needed >> 20) + 1}m{(unique is null ? "" : $", or fewer than unique keys = {unique.MaxKeys}")}");
        }
        if (needed > definition.MemoryBytes)
        {
            throw new UserException(
                $"memory = {ByteSizes.Format(definition.MemoryBytes)}: windows of {definition.Sketch} over {ofSource} may need "
                + $"{ByteSizes.Format(needed)} in a task; set memory = {(needed >> 20) + 1}m"
                + $"{(definition.Tasks < partitions ? ", or more tasks" : "")}, "
                + $"or {(definition.GroupBy is null ? "a smaller sketch" : $"fewer than groups = {definition.MaxGroups}")}");
        }
    }

    // Creates the topic if it does not exist.
    private static async Task<MetadataTopic> TopicAsync(
        StreamsRun streams, string name, int partitions, CreateConfig[] settings, CancellationToken ct)
    {
        MetadataTopic topic = (await streams.Kafka.MetadataAsync([name], ct)).Topics[0];
        if (topic.ErrorCode == 0)
        {
            return topic;
        }
        await TopicCommands.CreateAsync(streams, name, partitions, replicas: -1, settings, ct);
        return await streams.Kafka.TopicAsync(name, ct);
    }

    // A day longer than a part waits for its window to close.
    private static TimeSpan RetentionOf(PipelineDefinition definition) =>
        TimeSpan.FromDays(1) + (definition.Window * (definition.Rules.OpenWindows - 1));

    private static CreateConfig[] SettingsOfParts(PipelineDefinition definition) =>
    [
        // The values that unique has seen must stay, whatever the cluster's defaults.
        new() { Name = "cleanup.policy", Value = "delete" },
        new() { Name = "retention.bytes", Value = "-1" },
        new() { Name = "retention.ms", Value = $"{(definition.Passing is null ? (long)RetentionOf(definition).TotalMilliseconds : -1)}" },
        new() { Name = MaxMessageBytes, Value = $"{definition.WindowBytes + PartBytes}" },
    ];
}
