using System.Collections.Immutable;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.V1;
using NewTopic = Skep.Kafka.CreateTopic;

namespace Skep.Streams.Managers;

/// <summary>Handles Kafka's requests that change topics and cluster defaults on the leading manager.</summary>
/// <param name="groups">Forgets the offsets of deleted topics.</param>
internal sealed class TopicCalls(
    Func<StreamsMetadata> metadata, Func<StreamsCommand, CancellationToken, Task<Outcome>> propose, GroupCoordinator groups,
    AccessGuard guard)
{
    private const int ProducerIdsAtOnce = 1_000;
    private const sbyte TopicResource = 2, BrokerResource = 4;
    private const sbyte DeleteSetting = 1;

    /// <summary>Handles a request; null if it belongs to another API.</summary>
    public async Task<ReadOnlyMemory<byte>?> HandleAsync(KafkaCall call)
    {
        short version = (short)call.ApiVersion;
        Caller caller = Call.CallerOf(call);
        Outcome? Refusal(StreamsOperation operation, string topic) => guard.MayForTopic(caller, operation, topic) ? null
            : new Outcome(KafkaError.TopicAuthorizationFailed, caller.User.Length > 0
                ? $"{caller.User} lacks the {operation} permission on the topic {topic}: grant it with swarmctl streams allow"
                : $"the client has not logged in, and lacks the {operation} permission on the topic {topic}");
        Outcome? AlterRefusal(sbyte type, string name) => type != BrokerResource ? Refusal(StreamsOperation.AlterConfigs, name)
            : guard.May(caller, StreamsOperation.AlterConfigs, StreamsResource.Cluster, Acl.ClusterName) ? null
            : new Outcome(
                KafkaError.ClusterAuthorizationFailed,
                "this needs permission to change the cluster's settings: grant it with swarmctl streams allow USER administer '*'");
        IKafkaStructure? response = call.ApiKey switch
        {
            ApiKeys.CreateTopics => await CreateAsync(Call.Read<CreateTopicsRequest>(call), Refusal),
            ApiKeys.DeleteTopics => await DeleteAsync(Call.Read<DeleteTopicsRequest>(call), version, Refusal),
            ApiKeys.InitProducerId => await TakeProducerIdsAsync(),
            ApiKeys.AlterConfigs => await AlterAsync(Call.Read<AlterConfigsRequest>(call), AlterRefusal),
            ApiKeys.CreatePartitions => await GrowAsync(Call.Read<CreatePartitionsRequest>(call), Refusal),
            ApiKeys.IncrementalAlterConfigs =>
                await AlterAsync(Call.Read<IncrementalAlterConfigsRequest>(call), AlterRefusal),
            _ => null,
        };
        return response is null ? default(ReadOnlyMemory<byte>?) : Call.Write(response, version);
    }

    /// <summary>Creates a topic for a caller whose role was checked instead of the ACLs.</summary>
    public async Task<Outcome> CreateAsync(CreateTopicRequest request)
    {
        var topic = new NewTopic
        {
            Name = request.Name,
            NumPartitions = request.HasPartitions ? request.Partitions : -1,
            ReplicationFactor = request.HasReplicationFactor ? short.CreateSaturating(request.ReplicationFactor) : (short)-1,
            Configs = [.. request.Settings.Select(static setting => new CreateConfig { Name = setting.Key, Value = setting.Value })],
        };
        CreatedTopic created = await CreateAsync(topic, validateOnly: false);
        return new(created.ErrorCode, created.ErrorMessage);
    }

    // A broker takes a block of ids for its clients.
    private async Task<InitProducerIdResponse> TakeProducerIdsAsync()
    {
        Outcome outcome = await propose(new StreamsCommand { TakeProducerIds = ProducerIdsAtOnce }, default);
        return new InitProducerIdResponse { ErrorCode = outcome.Error, ProducerId = outcome.Number, ProducerEpoch = 0 };
    }

    private async Task<CreateTopicsResponse> CreateAsync(
        CreateTopicsRequest request, Func<StreamsOperation, string, Outcome?> refusal)
    {
        var created = new List<CreatedTopic>();
        foreach (IGrouping<string, NewTopic> named in request.Topics.GroupBy(static t => t.Name))
        {
            created.Add(named.Count() > 1
                ? new CreatedTopic { Name = named.Key, ErrorCode = KafkaError.InvalidRequest, ErrorMessage = "duplicate topic name" }
                : refusal(StreamsOperation.Create, named.Key) is { } no
                ? new CreatedTopic { Name = named.Key, ErrorCode = no.Error, ErrorMessage = no.Message }
                : await CreateAsync(named.First(), request.ValidateOnly));
        }

        return new CreateTopicsResponse { Topics = [.. created] };
    }

    private async Task<CreatedTopic> CreateAsync(NewTopic topic, bool validateOnly)
    {
        StreamsMetadata now = metadata();
        (Outcome? refusal, List<ImmutableArray<int>> partitions) = Place(now, topic);
        refusal ??= TopicName.RefusalForClients(now, topic.Name) ?? SettingsRefusal(topic.Configs.Select(static c => (c.Name, c.Value)));
        var id = Guid.NewGuid();
        if (refusal is null && !validateOnly)
        {
            var command = new V1.CreateTopic { Topic = new TopicInfo { Id = Wire.Bytes(id), Name = topic.Name } };
            command.Partitions.AddRange(partitions.Select(static p => new Replicas { Brokers = { p } }));
            command.Topic.Settings.Add(Given(topic.Configs.Select(static c => (c.Name, c.Value))));

            refusal = await propose(new StreamsCommand { Create = command }, default);
            if (refusal is { Error: KafkaError.InvalidReplicaAssignment } && topic.Assignments.Length == 0
                && !ReferenceEquals(now, metadata()))
            {
                // The chosen brokers have died meanwhile: others are chosen.
                return await CreateAsync(topic, validateOnly);
            }
        }

        return refusal is { Error: not 0 } wrong
            ? new CreatedTopic { Name = topic.Name, ErrorCode = wrong.Error, ErrorMessage = wrong.Message }
            : new CreatedTopic
            {
                Name = topic.Name,
                TopicId = validateOnly ? default : id,
                NumPartitions = partitions.Count,
                ReplicationFactor = (short)partitions[0].Length,
                Configs = ConfigTexts.OfNewTopic(
                    Given(topic.Configs.Select(static c => (c.Name, c.Value))), partitions[0].Length, now.Defaults),
            };
    }

    private static (Outcome? Refusal, List<ImmutableArray<int>> Partitions) Place(StreamsMetadata now, NewTopic topic)
    {
        if (topic.Assignments.Length > 0)
        {
            List<ImmutableArray<int>> given =
                [.. topic.Assignments.OrderBy(static a => a.Index).Select(static a => a.BrokerIds.ToImmutableArray())];
            bool isRight = topic is { NumPartitions: -1, ReplicationFactor: -1 }
                && topic.Assignments.Select(static a => a.Index).Order().SequenceEqual(Enumerable.Range(0, given.Count))
                && given.TrueForAll(b => b.Length > 0 && b.Length == given[0].Length && b.Distinct().Count() == b.Length
                    && b.All(now.Brokers.ContainsKey));
            return isRight ? (null, given) : (new Outcome(
                KafkaError.InvalidReplicaAssignment,
                "expected consecutive partitions from 0, each with the same number of distinct, existing brokers, and no separate "
                + "partition count or replication factor"), []);
        }

        int partitions = topic.NumPartitions == -1 ? now.Defaults.Partitions : topic.NumPartitions;
        int alive = now.Brokers.Values.Count(static b => b.Record.IsAlive);
        int replicas = topic.ReplicationFactor == -1 ? now.Defaults.Replicas(now.Brokers.Count) : topic.ReplicationFactor;
        return partitions is < 1 or > Topic.MaxPartitions
            ? (new Outcome(KafkaError.InvalidPartitions, $"{partitions} partitions: expected 1 to {Topic.MaxPartitions}"), [])
            : replicas < 1 || replicas > now.Brokers.Count || alive == 0
            ? (new Outcome(
                KafkaError.InvalidReplicationFactor,
                $"replication factor {replicas}: expected 1 to {now.Brokers.Count}, the number of brokers (nodes with --streams)"), [])
            : (null, Placement.Choose(now, partitions, replicas));
    }

    // Of several values for a setting the last one counts.
    private static Dictionary<string, string> Given(IEnumerable<(string Name, string? Value)> settings)
    {
        var given = new Dictionary<string, string>();
        foreach ((string name, string? value) in settings)
        {
            if (value is not null)
            {
                given[name] = KnownSetting.Normalize(value);
            }
        }

        return given;
    }

    private Outcome? SettingsRefusal(IEnumerable<(string Name, string? Value)> settings)
    {
        string? refusal = settings
            .Where(static s => s.Value is not null)
            .Select(s => KnownSetting.Refusal(s.Name, KnownSetting.Normalize(s.Value!)) ?? LevelRefusal(s.Name, s.Value!))
            .FirstOrDefault(static r => r is not null);
        return refusal is null ? null : new Outcome(KafkaError.InvalidConfig, refusal);
    }

    private string? LevelRefusal(string name, string value) =>
        name == "cleanup.policy" && value.Contains("compact", StringComparison.Ordinal) && metadata().Level < StreamsLevel.Third
            ? $"{name} = {value}: compaction needs all managers and brokers upgraded"
            : null;

    private async Task<DeleteTopicsResponse> DeleteAsync(
        DeleteTopicsRequest request, short version, Func<StreamsOperation, string, Outcome?> refusal)
    {
        const short FirstVersionWithIds = 6;
        IEnumerable<(string? Name, Guid Id)> requested = version >= FirstVersionWithIds
            ? request.Topics.Select(static t => (t is { Name: "" } && t.TopicId != default ? null : t.Name, t.TopicId))
            : request.TopicNames.Select(static n => ((string?)n, default(Guid)));
        var deleted = new List<DeletedTopic>();
        foreach ((string? name, Guid id) in requested)
        {
            StreamsMetadata now = metadata();
            Topic? topic = name is null ? now.Find(id) : now.Find(name);
            if (topic is null)
            {
                deleted.Add(new DeletedTopic
                {
                    Name = name,
                    TopicId = id,
                    ErrorCode = name is null ? KafkaError.UnknownTopicId : KafkaError.UnknownTopicOrPartition,
                    ErrorMessage = "there is no such topic",
                });
                continue;
            }

            Outcome? no = refusal(StreamsOperation.Delete, topic.Name) ?? (now.Defaults.DeletesTopics ? null : new Outcome(
                KafkaError.TopicDeletionDisabled,
                "topics cannot be deleted: swarmctl streams defaults delete.topic.enable=true allows it"));
            Outcome outcome = no ?? await propose(
                new StreamsCommand { Delete = new V1.DeleteTopic { Topic = Wire.Bytes(topic.Id) } }, default);
            if (no is null)
            {
                await groups.ForgetAsync(topic.Id);
            }

            deleted.Add(new DeletedTopic
            {
                Name = topic.Name,
                TopicId = topic.Id,
                ErrorCode = outcome.Error,
                ErrorMessage = outcome.Message,
            });
        }

        return new DeleteTopicsResponse { Responses = [.. deleted] };
    }

    private async Task<CreatePartitionsResponse> GrowAsync(
        CreatePartitionsRequest request, Func<StreamsOperation, string, Outcome?> refusal)
    {
        var grown = new List<GrownTopic>();
        foreach (GrowTopic requested in request.Topics)
        {
            Outcome outcome = refusal(StreamsOperation.Alter, requested.Name)
                ?? await GrowAsync(requested, request.ValidateOnly);
            grown.Add(new GrownTopic { Name = requested.Name, ErrorCode = outcome.Error, ErrorMessage = outcome.Message });
        }

        return new CreatePartitionsResponse { Results = [.. grown] };
    }

    private async Task<Outcome> GrowAsync(GrowTopic requested, bool validateOnly)
    {
        StreamsMetadata now = metadata();
        if (now.Find(requested.Name) is not { } topic)
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition, "there is no such topic");
        }

        if (now.Mirrors.WriteRefusal(topic) is { } readOnly)
        {
            return new Outcome(KafkaError.PolicyViolation, $"add the partitions in the source; {readOnly}");
        }

        int more = requested.Count - topic.Partitions.Length;
        if (more <= 0 || requested.Count > Topic.MaxPartitions)
        {
            return new Outcome(
                KafkaError.InvalidPartitions,
                $"{topic.Name} has {topic.Partitions.Length} partitions: expected a larger number, up to {Topic.MaxPartitions}");
        }

        int replicas = topic.Partitions[0].ReplicationFactor;
        List<ImmutableArray<int>> partitions = requested.Assignments is { } given
            ? [.. given.Select(static a => a.BrokerIds.ToImmutableArray())]
            : Placement.Choose(now, more, replicas);
        if (partitions.Count != more
            || partitions.Exists(p => p.Length != replicas || p.Distinct().Count() != replicas || !p.All(now.Brokers.ContainsKey)))
        {
            return new Outcome(
                KafkaError.InvalidReplicaAssignment, $"expected {replicas} distinct brokers for each of {more} new partitions");
        }

        var command = new AddPartitions { Topic = Wire.Bytes(topic.Id), First = topic.Partitions.Length };
        command.Partitions.AddRange(partitions.Select(static p => new Replicas { Brokers = { p } }));
        return validateOnly ? default : await propose(new StreamsCommand { Add = command }, default);
    }

    // All settings that the request does not name go back to their defaults.
    private async Task<AlterConfigsResponse> AlterAsync(AlterConfigsRequest request, Func<sbyte, string, Outcome?> refusal)
    {
        var altered = new List<AlteredResource>();
        foreach (AlterResource resource in request.Resources)
        {
            Dictionary<string, string> set = Given(resource.Configs.Select(static c => (c.Name, c.Value)));
            Outcome outcome = refusal(resource.ResourceType, resource.ResourceName) ?? await ChangeAsync(
                resource.ResourceType,
                resource.ResourceName,
                given => (set, [.. given.Keys.Except(set.Keys)]),
                request.ValidateOnly);
            altered.Add(new AlteredResource
            {
                ErrorCode = outcome.Error,
                ErrorMessage = outcome.Message,
                ResourceType = resource.ResourceType,
                ResourceName = resource.ResourceName,
            });
        }

        return new AlterConfigsResponse { Responses = [.. altered] };
    }

    private async Task<IncrementalAlterConfigsResponse> AlterAsync(
        IncrementalAlterConfigsRequest request, Func<sbyte, string, Outcome?> refusal)
    {
        var altered = new List<IncrementallyAltered>();
        foreach (IncrementalResource resource in request.Resources)
        {
            Outcome outcome = refusal(resource.ResourceType, resource.ResourceName) ?? await ChangeAsync(
                resource.ResourceType, resource.ResourceName, given => Combine(given, resource.Configs), request.ValidateOnly);
            altered.Add(new IncrementallyAltered
            {
                ErrorCode = outcome.Error,
                ErrorMessage = outcome.Message,
                ResourceType = resource.ResourceType,
                ResourceName = resource.ResourceName,
            });
        }

        return new IncrementalAlterConfigsResponse { Responses = [.. altered] };
    }

    private static (Dictionary<string, string> Set, List<string> Reset) Combine(
        IReadOnlyDictionary<string, string> given, IncrementalConfig[] changes)
    {
        const sbyte Append = 2, Subtract = 3;
        var set = new Dictionary<string, string>();
        var reset = new List<string>();
        foreach (IncrementalConfig change in changes)
        {
            string[] values = (change.Value ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            string[] now = (given.GetValueOrDefault(change.Name) ?? KnownSetting.Find(change.Name)?.Default ?? "")
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            switch (change.Operation)
            {
                case DeleteSetting:
                    reset.Add(change.Name);
                    break;
                case Append:
                    set[change.Name] = string.Join(',', now.Union(values));
                    break;
                case Subtract:
                    set[change.Name] = string.Join(',', now.Except(values));
                    break;
                default:
                    set[change.Name] = KnownSetting.Normalize(change.Value ?? "");
                    break;
            }
        }

        return (set, reset);
    }

    private async Task<Outcome> ChangeAsync(
        sbyte type, string name, Func<IReadOnlyDictionary<string, string>, (Dictionary<string, string> Set, List<string> Reset)> changes,
        bool validateOnly)
    {
        if (type == BrokerResource)
        {
            StreamsMetadata now = metadata();
            (Dictionary<string, string> values, List<string> names) = changes(now.Defaults.Given);
            (ChangeSettings? change, Outcome outcome) = DefaultsChange.Decide(now, name, values, names);
            return change is null || validateOnly ? outcome : await propose(new StreamsCommand { Defaults = change }, default);
        }

        if (type != TopicResource)
        {
            return new Outcome(KafkaError.InvalidRequest, $"resource type {type} has no settings: expected 2 (topic) or 4 (broker)");
        }

        if (metadata().Find(name) is not { } topic)
        {
            return new Outcome(KafkaError.UnknownTopicOrPartition, $"there is no topic '{name}'");
        }

        (Dictionary<string, string> set, List<string> reset) = changes(topic.Settings.Given);
        if (SettingsRefusal(set.Select(static s => (s.Key, (string?)s.Value))) is { } refusal)
        {
            return refusal;
        }

        if (metadata().Mirrors.WriteRefusal(topic) is { } readOnly
            && set.Except(topic.Settings.Given).Select(static s => s.Key).Concat(reset).FirstOrDefault(MirrorRules.Settings.Contains)
                is { } copied)
        {
            return new Outcome(KafkaError.PolicyViolation, $"change {copied} in the source; {readOnly}");
        }

        var command = new ChangeSettings { Topic = Wire.Bytes(topic.Id), Reset = { reset } };
        foreach ((string key, string value) in set)
        {
            command.Set.Add(key, value);
        }

        return validateOnly ? default : await propose(new StreamsCommand { Settings = command }, default);
    }
}
