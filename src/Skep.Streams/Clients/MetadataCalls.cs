using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Sending;
using Skep.V1;

namespace Skep.Streams.Clients;

/// <summary>Handles metadata requests, and auto-creates topics.</summary>
internal sealed class MetadataCalls(LocalBroker broker)
{
    private const short FirstVersionWithCreation = 4;
    private const short FirstVersionWithoutNames = 12;
    private static readonly TimeSpan CreationTimeout = TimeSpan.FromSeconds(3);
    private const short FirstVersionWithEpochs = 7;

    private static readonly TimeSpan FlushTime = TimeSpan.FromMilliseconds(50);

    /// <summary>Lists the supported APIs. A client that uses a later version gets a version 0 response, and retries.</summary>
    public void Handle(PendingResponse pending, ApiVersionsRequest? request)
    {
        ApiVersionsResponse served = ServedApis.At(broker.Metadata.Level);
        if (request is null)
        {
            ApiVersionRange[] own = Array.FindAll(served.ApiKeys, static a => a.ApiKey == ApiKeys.ApiVersions);
            pending.Complete(new ApiVersionsResponse { ErrorCode = KafkaError.UnsupportedVersion, ApiKeys = own });
            return;
        }

        pending.Connection.NamesItsSoftware |= request.ClientSoftwareName is { Length: > 0 };
        bool isValid = IsName(request.ClientSoftwareName, pending.Version) && IsName(request.ClientSoftwareVersion, pending.Version);
        pending.Complete(isValid ? served : new ApiVersionsResponse { ErrorCode = KafkaError.InvalidRequest });
    }

    public async Task HandleAsync(PendingResponse pending, MetadataRequest request)
    {
        await broker.WaitUntilServingAsync();
        short version = pending.Version;
        Caller caller = pending.Connection.Caller;
        bool wantsAll = request.Topics is null || (version == 0 && request.Topics.Length == 0);
        bool mayCreate = (version < FirstVersionWithCreation || request.AllowAutoTopicCreation)
            && broker.Metadata.Defaults.AutoCreatesTopics;
        if (!wantsAll && mayCreate)
        {
            await CreateMissingAsync(caller, [.. request.Topics!.Select(NameOf).OfType<string>()]);
        }

        await broker.WaitForDecisionAsync();
        StreamsMetadata now = broker.Metadata;
        if (broker.Self is not { } self || !now.IsAlive(self.Id))
        {
            // Clients would believe a response without brokers or topics, and fail their records. This makes them try another broker.
            pending.Connection.Close();
            return;
        }

        CallerPermissions permissions = now.Access.Of(caller);
        MetadataTopic Find(MetadataTopicName requested)
        {
            string? name = NameOf(requested);
            Topic? topic = name is null ? now.Find(requested.TopicId) : now.Find(name);
            StreamsOperation needed = topic is null && mayCreate ? StreamsOperation.Create : StreamsOperation.Describe;
            short error = !broker.Guard.MayForTopic(caller, needed, topic?.Name ?? name ?? "") ? KafkaError.TopicAuthorizationFailed
                : topic is not null ? (short)0
                : name is null ? KafkaError.UnknownTopicId
                : TopicName.RefusalForClients(now, name) is { Error: KafkaError.InvalidTopic } ? KafkaError.InvalidTopic
                : KafkaError.UnknownTopicOrPartition;
            return error == 0 ? Describe(now, topic!, request, permissions) : new MetadataTopic
            {
                Name = name ?? (version < FirstVersionWithoutNames ? "" : null),
                TopicId = requested.TopicId,
                ErrorCode = error,
            };
        }

        MetadataTopic[] topics = wantsAll
            ? [.. now.Names.Values.Select(id => now.Topics[id])
                .Where(t => permissions.Allow(StreamsOperation.Describe, StreamsResource.Topic, t.Name))
                .Select(t => Describe(now, t, request, permissions))]
            : Array.ConvertAll(request.Topics!, Find);

        // A new kafkajs client asks only its first broker until all partitions have a leader, and never learns of the other brokers.
        bool needsLeaders = broker.IsCutOff && pending.Version < FirstVersionWithEpochs && !pending.Connection.NamesItsSoftware;
        bool isOutdated = broker.Managers.IsUnreachable && DisownIsolated(topics, needsLeaders);
        using var outgoing = Outgoing.Defer();
        pending.Complete(new MetadataResponse
        {
            Brokers = [.. new AddressBook(broker, pending.Connection.Peer).All.Select(
                static b => new MetadataBroker { NodeId = b.Id, Host = b.Host, Port = b.Port, Rack = b.Rack })],
            ClusterId = self.ClusterId,
            ControllerId = self.Id,
            Topics = topics,
            ClusterAuthorizedOperations = OnCluster(caller, request.IncludeClusterAuthorizedOperations),
        });
        if (isOutdated && broker.IsCutOff)
        {
            // Clients prefer a broker to which they are connected, and would ask this one again.
            pending.Connection.CloseAfter(FlushTime, broker.Time);
        }
    }

    public void Handle(PendingResponse pending, DescribeClusterRequest request)
    {
        const sbyte Brokers = 1;
        const short MismatchedEndpointType = 114;
        pending.Complete(request.EndpointType != Brokers
            ? new DescribeClusterResponse { ErrorCode = MismatchedEndpointType, ErrorMessage = "only brokers are served", ClusterId = "" }
            : new DescribeClusterResponse
            {
                ClusterId = broker.Self?.ClusterId ?? "",
                ControllerId = broker.Self?.Id ?? -1,
                ClusterAuthorizedOperations = OnCluster(pending.Connection.Caller, request.IncludeClusterAuthorizedOperations),
                Brokers = [.. new AddressBook(broker, pending.Connection.Peer).All.Select(
                    static b => new ClusterBroker { BrokerId = b.Id, Host = b.Host, Port = b.Port, Rack = b.Rack })],
            });
    }

    public void Handle(PendingResponse pending, DescribeTopicPartitionsRequest request)
    {
        const int MaxPartitions = 2000;
        StreamsMetadata now = broker.Metadata;
        int left = Math.Clamp(request.ResponsePartitionLimit, 1, MaxPartitions);
        var response = new DescribeTopicPartitionsResponse { Topics = [] };
        Caller caller = pending.Connection.Caller;
        CallerPermissions permissions = now.Access.Of(caller);
        IEnumerable<string> names = request.Topics.Length > 0 ? request.Topics.Select(static t => t.Name)
            : now.Names.Keys.Where(n => permissions.Allow(StreamsOperation.Describe, StreamsResource.Topic, n));
        foreach (string name in names.Order(StringComparer.Ordinal))
        {
            int order = string.CompareOrdinal(name, request.Cursor?.TopicName);
            if (request.Cursor is not null && order < 0)
            {
                continue;
            }

            int first = request.Cursor is { } cursor && order == 0 ? cursor.PartitionIndex : 0;
            if (left == 0)
            {
                response.NextCursor = new DescribeNext { TopicName = name, PartitionIndex = 0 };
                break;
            }

            if (!broker.Guard.May(caller, StreamsOperation.Describe, StreamsResource.Topic, name))
            {
                response.Topics = [.. response.Topics, new DescribedTopic { Name = name, ErrorCode = KafkaError.TopicAuthorizationFailed }];
                continue;
            }

            if (now.Find(name) is not { } topic)
            {
                response.Topics = [.. response.Topics, new DescribedTopic { Name = name, ErrorCode = KafkaError.UnknownTopicOrPartition }];
                continue;
            }

            int count = Math.Min(left, topic.Partitions.Length - first);
            left -= count;
            response.Topics = [.. response.Topics, new DescribedTopic
            {
                Name = name,
                TopicId = topic.Id,
                AuthorizedOperations = permissions.OperationsOn(StreamsResource.Topic, name),
                Partitions = [.. Enumerable.Range(first, count).Select(i => Describe(now, topic.Partitions[i], i))],
            }];
            if (first + count < topic.Partitions.Length)
            {
                response.NextCursor = new DescribeNext { TopicName = name, PartitionIndex = first + count };
                break;
            }
        }

        pending.Complete(response);
    }

    // Null if the client requests the topic by id. Java's client then sends an empty name.
    private static string? NameOf(MetadataTopicName requested) =>
        requested.Name is "" && requested.TopicId != default ? null : requested.Name;

    private static bool IsName(string name, short version) =>
        version < 3 || (name.Length > 0 && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.')
            && char.IsAsciiLetterOrDigit(name[0]) && char.IsAsciiLetterOrDigit(name[^1]));

    private static short ErrorOf(PartitionState state) => state.Leader == PartitionState.NoLeader ? KafkaError.LeaderNotAvailable
        : (short)0;

    private static int[] Offline(StreamsMetadata now, PartitionState state) => [.. state.Replicas.Where(r => !now.IsAlive(r))];

    private static MetadataTopic Describe(StreamsMetadata now, Topic topic, MetadataRequest request, CallerPermissions permissions) => new()
    {
        Name = topic.Name,
        TopicId = topic.Id,
        AuthorizedOperations =
            request.IncludeTopicAuthorizedOperations ? permissions.OperationsOn(StreamsResource.Topic, topic.Name) : int.MinValue,
        Partitions = [.. topic.Partitions.Select((p, i) => new MetadataPartition
        {
            Index = i,
            ErrorCode = ErrorOf(p),
            LeaderId = p.Leader,
            LeaderEpoch = p.LeaderEpoch,
            ReplicaNodes = [.. p.Replicas],
            IsrNodes = [.. p.InSync],
            OfflineReplicas = Offline(now, p),
        })],
    };

    private static DescribedPartition Describe(StreamsMetadata now, PartitionState state, int index) => new()
    {
        Index = index,
        ErrorCode = ErrorOf(state),
        LeaderId = state.Leader,
        LeaderEpoch = state.LeaderEpoch,
        ReplicaNodes = [.. state.Replicas],
        IsrNodes = [.. state.InSync],
        EligibleLeaderReplicas = [.. state.Eligible],
        LastKnownElr = [.. state.Suspect],
        OfflineReplicas = Offline(now, state),
    };

    private int OnCluster(Caller caller, bool isRequested) =>
        isRequested ? broker.Metadata.Access.Of(caller).OperationsOn(StreamsResource.Cluster, Acl.ClusterName) : int.MinValue;

    // Shows no leader for the partitions that this broker has given up, and returns whether there are any.
    private bool DisownIsolated(MetadataTopic[] topics, bool guessesLeaders)
    {
        List<MetadataPartition> isolated =
        [
            .. from topic in topics
               from partition in topic.Partitions
               where broker.Find(new(topic.TopicId, partition.Index)) is { IsIsolated: true }
               select partition,
        ];
        foreach (MetadataPartition partition in isolated)
        {
            int successor = guessesLeaders ? partition.IsrNodes.FirstOrDefault(id => id != partition.LeaderId, -1) : -1;
            (partition.LeaderId, partition.ErrorCode) = (successor, successor < 0 ? KafkaError.LeaderNotAvailable : (short)0);
        }

        return isolated.Count > 0;
    }

    // The client gets the topic with its leader in this response, and need not poll for it.
    private async Task CreateMissingAsync(Caller caller, string[] names)
    {
        string[] missing = [.. names.Where(
            n => broker.Metadata.Find(n) is null && TopicName.RefusalForClients(broker.Metadata, n) is null
                && broker.Guard.MayForTopic(caller, StreamsOperation.Create, n)).Distinct()];
        if (missing.Length == 0 || broker.Self is null)
        {
            return;
        }

        const short Version = 7;
        var request = new CreateTopicsRequest
        {
            Topics = [.. missing.Select(static n =>
                new Kafka.CreateTopic { Name = n, NumPartitions = -1, ReplicationFactor = -1, Assignments = [], Configs = [] })],
        };
        ReadOnlyMemory<byte> response = await broker.Managers.ForwardAsync(new KafkaCall
        {
            ApiKey = CreateTopicsRequest.Api.Key,
            ApiVersion = Version,
            User = caller.User,
            ClientHost = caller.Host,
            Body = Google.Protobuf.UnsafeByteOperations.UnsafeWrap(Call.Write(request, Version)),
        });
        string[] created = response.IsEmpty ? [] : Created(response, Version);
        await broker.WaitForAsync(m => created.All(n => m.Find(n) is not null), CreationTimeout);
    }

    private static string[] Created(ReadOnlyMemory<byte> response, short version)
    {
        var reader = new KafkaReader(response);
        return [.. CreateTopicsResponse.Read(ref reader, version).Topics
            .Where(static t => t.ErrorCode is 0 or KafkaError.TopicAlreadyExists).Select(static t => t.Name)];
    }
}
