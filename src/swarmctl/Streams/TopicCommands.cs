using System.CommandLine;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Streams;

/// <summary><c>streams ls|create|config|delete</c>.</summary>
internal static class TopicCommands
{
    private static readonly Argument<string[]> Topics = CommandFactory.Words("TOPIC");
    private static readonly Argument<string[]> TopicAndSettings = CommandFactory.Words("TOPIC [KEY=VALUE...]");
    private static readonly Option<int?> Partitions =
        new("--partitions") { Description = "Number of partitions (default: num.partitions in streams defaults)", HelpName = "int" };
    private static readonly Option<int?> Replicas = new("--replication-factor", "--replicas")
    {
        Description = "Number of replicas per partition (default: default.replication.factor in streams defaults)",
        HelpName = "int",
    };
    private static readonly Option<string[]> Settings = CommonFlags.List("--config", "Topic setting (key=value)");
    private static readonly Option<string[]> Defaults = CommonFlags.List("--default", "Setting to reset to its default");

    public static Command List() => StreamsRun.Command("ls", "List topics", ListAsync);

    public static Command Create() =>
        StreamsRun.Command("create", "Create a topic", CreateAsync, Topics, Partitions, Replicas, Settings);

    public static Command Delete() =>
        StreamsRun.Command("delete", "Delete topics with all their records", DeleteAsync, Topics).Alias("remove", "rm");

    public static Command Config() =>
        StreamsRun.Command("config", "Show or change a topic's configuration", ConfigAsync, TopicAndSettings, Defaults);

    private static async Task ListAsync(StreamsRun run, CancellationToken ct)
    {
        var listed = new List<(MetadataTopic Topic, long Records, string State)>();
        foreach (MetadataTopic topic in (await run.Kafka.MetadataAsync(null, ct)).Topics.Where(static t => !t.IsInternal).OrderBy(
            static t => t.Name, StringComparer.Ordinal))
        {
            // The state names the partitions without a leader, so the list does not wait for them.
            HashSet<int> led = [.. topic.Partitions.Where(static p => p.LeaderId >= 0).Select(static p => p.Index)];
            FoundOffsets starts = await run.Kafka.Offsets.FindAsync(OffsetLookup.Only(topic, led.Contains), OffsetLookup.Beginning, ct);
            FoundOffsets ends = await run.Kafka.Offsets.FindAsync(starts.Topic, OffsetLookup.End, ct);
            if ((starts.WhyMissing ?? ends.WhyMissing) is { } reason)
            {
                run.Around.Warn($"not all records are counted: {reason}");
            }
            listed.Add((topic, ends.Known.Sum(e => e.Value - starts.Known.GetValueOrDefault(e.Key, e.Value)), StateOf(topic)));
        }
        if (run.Json)
        {
            run.WriteJsonList(listed, static (w, t) =>
            {
                w.WriteString("name", t.Topic.Name);
                w.WriteString("id", t.Topic.TopicId);
                w.WriteNumber("partitions", t.Topic.Partitions.Length);
                w.WriteNumber("replicas", t.Topic.Partitions[0].ReplicaNodes.Length);
                w.WriteNumber("records", t.Records);
                w.WriteString("state", t.State);
            });
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Partitions", "Replicas", "Records", "State");
        listed.ForEach(t => table.Line(
            $"{t.Topic.Name}\t{t.Topic.Partitions.Length}\t{t.Topic.Partitions[0].ReplicaNodes.Length}\t{t.Records}\t{t.State}"));
        run.Output.Write(table);
    }

    private static string StateOf(MetadataTopic topic)
    {
        int offline = topic.Partitions.Count(static p => p.LeaderId < 0);
        int behind = topic.Partitions.Count(static p => p.IsrNodes.Length < p.ReplicaNodes.Length);
        return offline > 0 ? $"{offline} of {topic.Partitions.Length} partitions have no leader"
            : behind > 0 ? $"{behind} of {topic.Partitions.Length} partitions are under-replicated"
            : "in sync";
    }

    private static async Task CreateAsync(StreamsRun run, CancellationToken ct)
    {
        string name = run.Words(Topics, 1, 1, "TOPIC")[0];
        CreateConfig[] settings = [.. Pairs(run.Flags.GetValue(Settings) ?? []).Select(
            static s => new CreateConfig { Name = s.Key, Value = s.Value })];
        await CreateAsync(run, name, run.Flags.GetValue(Partitions) ?? -1, run.Flags.GetValue(Replicas) ?? -1, settings, ct);
        run.Output.WriteLine(name);
    }

    /// <summary>Creates a topic; -1 for the default number of partitions or replicas.</summary>
    /// <exception cref="UserException">The brokers reject it.</exception>
    public static async Task CreateAsync(
        StreamsRun run, string name, int partitions, int replicas, CreateConfig[] settings, CancellationToken ct)
    {
        const short Version = 7;
        var request = new CreateTopicsRequest
        {
            Topics = [new CreateTopic
            {
                Name = name,
                NumPartitions = partitions,
                ReplicationFactor = (short)replicas,
                Configs = settings,
            }],
            TimeoutMs = 30_000,
        };
        CreatedTopic created = (await run.Kafka.SendAsync<CreateTopicsResponse>(request, Version, ct)).Topics[0];
        KafkaErrors.ThrowIfError(created.ErrorCode, created.ErrorMessage, name);
    }

    private static async Task DeleteAsync(StreamsRun run, CancellationToken ct)
    {
        const short Version = 5;
        string[] names = run.Words(Topics, 1, int.MaxValue, "TOPIC [TOPIC...]");
        DeleteTopicsResponse deleted = await run.Kafka.SendAsync<DeleteTopicsResponse>(
            new DeleteTopicsRequest { TopicNames = names, TimeoutMs = 30_000 }, Version, ct);
        foreach (DeletedTopic topic in deleted.Responses.Where(static t => t.ErrorCode == 0))
        {
            run.Output.WriteLine(topic.Name);
        }
        foreach (DeletedTopic topic in deleted.Responses)
        {
            KafkaErrors.ThrowIfError(topic.ErrorCode, topic.ErrorMessage, topic.Name!);
        }
    }

    private static async Task ConfigAsync(StreamsRun run, CancellationToken ct)
    {
        const sbyte Topic = 2, Set = 0, Delete = 1;
        string[] words = run.Words(TopicAndSettings, 1, int.MaxValue, "TOPIC [KEY=VALUE...]");
        string[] reset = run.Flags.GetValue(Defaults) ?? [];
        if (words.Length == 1 && reset.Length == 0)
        {
            await ShowAsync(run, words[0], ct);
            return;
        }
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new IncrementalResource
            {
                ResourceType = Topic,
                ResourceName = words[0],
                Configs =
                [
                    .. Pairs(words[1..]).Select(static s => new IncrementalConfig { Name = s.Key, Value = s.Value, Operation = Set }),
                    .. reset.Select(static s => new IncrementalConfig { Name = s, Operation = Delete }),
                ],
            }],
        };
        IncrementallyAltered altered = (await run.Kafka.SendAsync<IncrementalAlterConfigsResponse>(request, version: 1, ct)).Responses[0];
        KafkaErrors.ThrowIfError(altered.ErrorCode, altered.ErrorMessage, words[0]);
    }

    private static async Task ShowAsync(StreamsRun run, string name, CancellationToken ct)
    {
        const sbyte Topic = 2, OfTopic = 1;
        const short Version = 4;
        var request = new DescribeConfigsRequest
        {
            Resources = [new DescribeResource { ResourceType = Topic, ResourceName = name }],
            IncludeDocumentation = true,
        };
        DescribedResource described = (await run.Kafka.SendAsync<DescribeConfigsResponse>(request, Version, ct)).Results[0];
        KafkaErrors.ThrowIfError(described.ErrorCode, described.ErrorMessage, name);
        if (run.Json)
        {
            run.WriteJsonList(described.Configs, static (w, c) =>
            {
                w.WriteString("name", c.Name);
                w.WriteString("value", c.Value);
                w.WriteBoolean("is_default", c.ConfigSource != OfTopic);
                w.WriteString("description", c.Documentation);
            });
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Value", "Default", "Description");
        foreach (DescribedConfig config in described.Configs)
        {
            table.Line($"{config.Name}\t{config.Value}\t{(config.ConfigSource == OfTopic ? "no" : "yes")}\t{config.Documentation}");
        }
        run.Output.Write(table);
    }

    public static IEnumerable<KeyValuePair<string, string>> Pairs(IEnumerable<string> given) => given.Select(static text =>
        text.Split('=', 2) is [{ Length: > 0 } key, var value]
            ? KeyValuePair.Create(key, value)
            : throw new UserException($"invalid setting \"{text}\": expected key=value, for example retention.ms=3600000"));
}
