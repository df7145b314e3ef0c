using System.CommandLine;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;
using Skep.Specs;
using Skep.Specs.Flags;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Streams;
using Swarmctl.Tasks;

namespace Swarmctl.Pipelines;

/// <summary><c>pipeline create</c>: validates a definition, and creates the topics, config and service that run it.</summary>
internal static class CreateCommand
{
    // Allowance for a part's framing, and for the other parts in its batch.
    private const long PartBytes = 1024 * 1024;
    private const string PartsRetentionMs = "86400000";
    private const int MaxAttempts = 100;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly Argument<string[]> Words = CommandFactory.Words("FILE");

    public static Command Make() => PipelineCommands.Make(
        "create", "Create a pipeline from a definition file (\"-\" for standard input)", RunAsync, Words);

    private static async Task RunAsync(Session s, StreamsRun streams, CancellationToken ct)
    {
        string file = streams.Words(Words, 1, 1, "FILE")[0];
        (byte[] bytes, PipelineDefinition definition) = await DefinitionFile.ReadAsync(file, s.Around, ct);
        if (definition.Problem is { } problem)
        {
            throw new UserException($"{file}: {problem}");
        }
        string group = definition.Group;
        if ((await s.Control.ListServicesAsync(new() { Filters = new() { Names = { group } } }, cancellationToken: ct)).Services.Count > 0
            || (await s.Control.ListConfigsAsync(new() { Filters = new() { Names = { group } } }, cancellationToken: ct)).Configs.Count > 0)
        {
            throw new UserException(
                $"pipeline {definition.Name} already exists: remove it with swarmctl pipeline rm {definition.Name}, or choose "
                + "another name");
        }

        if ((await streams.Kafka.MetadataAsync([definition.Source], ct)).Topics[0].ErrorCode == KafkaError.UnknownTopicOrPartition)
        {
            s.Around.Warn($"topic {definition.Source} does not exist yet: creating it");
        }
        MetadataTopic source = await TopicAsync(streams, definition.Source, [], ct);
        CheckSize(definition, source.Partitions.Length);
        await TopicAsync(streams, definition.Target, [], ct);
        await TopicAsync(
            streams,
            definition.PartsTopic,
            [
                new() { Name = "retention.ms", Value = PartsRetentionMs },
                new() { Name = "max.message.bytes", Value = $"{definition.Sketch.WindowBytes + PartBytes}" },
            ],
            ct);

        // The config is created first: of two concurrent creations with one name, only the one that gets it commits the start offsets.
        var spec = new ConfigSpec
        {
            Annotations = new() { Name = group, Labels = { [Pipeline.Label] = definition.Name } },
            Data = ByteString.CopyFrom(bytes),
        };
        Config config = (await s.Control.CreateConfigAsync(new() { Spec = spec }, cancellationToken: ct)).Config;
        try
        {
            // The start offsets are fixed here, not when the first task runs.
            CommittedText[] places =
            [
                .. await PlacesAsync(streams, definition.Source, definition.Start, s.Time, ct),
                .. await PlacesAsync(streams, definition.PartsTopic, "end", s.Time, ct),
            ];
            await CommitAsync(new BrokerStreams(streams.Kafka, definition), places, s.Time, ct);
            ServiceSpec service = await ServiceOfAsync(s, streams, definition, config, ct);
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

    // A partition without a leader soon gets one, unless its brokers are down.
    private static async Task<IEnumerable<CommittedText>> PlacesAsync(
        StreamsRun streams, string name, string start, TimeProvider time, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            FoundOffsets places = await streams.Kafka.StableOffsets.FindAsync(await streams.Kafka.TopicAsync(name, ct), start, ct);
            if (places.Missing.Count == 0 || attempt == MaxAttempts)
            {
                return places.All().Select(p => new CommittedText(name, p.Key, p.Value, ""));
            }
            await Task.Delay(Pause, time, ct);
        }
    }

    // Offset commits fail while the managers elect a leader.
    private static async Task CommitAsync(BrokerStreams brokers, CommittedText[] places, TimeProvider time, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await brokers.CommitAsync(places, ct);
                return;
            }
            catch (IOException) when (attempt < MaxAttempts)
            {
                await Task.Delay(Pause, time, ct);
            }
        }
    }

    private static void CheckSize(PipelineDefinition definition, int partitions)
    {
        string ofSource = $"{partitions} partition{(partitions == 1 ? "" : "s")}";
        if (definition.Tasks > partitions)
        {
            throw new UserException(
                $"tasks = {definition.Tasks}: {definition.Source} has {ofSource}, and each task needs at least one; "
                + $"set tasks = {partitions}");
        }
        long needed = definition.BytesNeeded(partitions);
        if (needed > definition.MemoryBytes)
        {
            throw new UserException(
                $"memory = {ByteSizes.Format(definition.MemoryBytes)}: windows of {definition.Sketch} over {ofSource} may need "
                + $"{ByteSizes.Format(needed)} in a task; set memory = {(needed >> 20) + 1}m"
                + $"{(definition.Tasks < partitions ? ", or more tasks" : "")}, or a smaller sketch");
        }
    }

    // Creates the topic if it does not exist.
    private static async Task<MetadataTopic> TopicAsync(StreamsRun streams, string name, CreateConfig[] settings, CancellationToken ct)
    {
        MetadataTopic topic = (await streams.Kafka.MetadataAsync([name], ct)).Topics[0];
        if (topic.ErrorCode == 0)
        {
            return topic;
        }
        await TopicCommands.CreateAsync(streams, name, partitions: settings.Length > 0 ? 1 : -1, replicas: -1, settings, ct);
        return await streams.Kafka.TopicAsync(name, ct);
    }

    private static async Task<ServiceSpec> ServiceOfAsync(
        Session s, StreamsRun streams, PipelineDefinition definition, Config config, CancellationToken ct)
    {
        var process = new ProcessSpec
        {
            Command = { "swarmctl", "pipeline", "run", $"/run/secrets/{definition.Name}" },
            Env = { $"{RunCommand.SlotVariable}={{{{.Task.Slot}}}}" },
            Configs =
            {
                new ConfigReference
                {
                    ConfigId = config.Id,
                    ConfigName = config.Spec.Annotations.Name,
                    File = new() { Name = definition.Name, Mode = 0x124 }, // 0444
                },
            },
        };
        var placement = new Placement();
        if (definition.IsNewSyntax)
        {
            placement.Constraints.Add($"engine.labels.{SkepMark.EngineLabel}!=0.2.0");
        }
        await PipelineConnection.ConfigureTasksAsync(s, streams, definition.Name, definition.Group, process, placement, ct);
        RestartPolicy restart = SpecBuilder.NewRestartPolicy();
        restart.Delay = Duration.FromTimeSpan(TimeSpan.FromSeconds(1));
        return new ServiceSpec
        {
            Annotations = new() { Name = definition.Group, Labels = { [Pipeline.Label] = definition.Name } },
            Replicated = new() { Replicas = (ulong)definition.Tasks },
            Task = new()
            {
                Generic = ProcessRuntime.Pack(process),
                Restart = restart,
                Placement = placement,
                Resources = new() { Limits = new() { MemoryBytes = definition.MemoryBytes } },
                ResourceReferences =
                {
                    new ResourceReference { ResourceId = config.Id, ResourceType = ResourceType.Config },
                    process.Secrets.Select(
                        static x => new ResourceReference { ResourceId = x.SecretId, ResourceType = ResourceType.Secret }),
                },
            },
        };
    }
}
