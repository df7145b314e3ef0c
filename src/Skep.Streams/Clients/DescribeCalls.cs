using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;

namespace Skep.Streams.Clients;

/// <summary>Handles DescribeConfigs and DescribeLogDirs.</summary>
internal sealed class DescribeCalls(LocalBroker broker)
{
    private const sbyte TopicResource = 2, BrokerResource = 4;

    public void Handle(PendingResponse response, DescribeConfigsRequest request) => response.Complete(new DescribeConfigsResponse
    {
        Results = [.. request.Resources.Select(r =>
        {
            (short error, DescribedConfig[] configs) = Describe(response.Connection, r, request);
            return new DescribedResource
            {
                ResourceType = r.ResourceType,
                ResourceName = r.ResourceName,
                ErrorCode = error,
                ErrorMessage = "",
                Configs = configs,
            };
        })],
    });

    public void Handle(PendingResponse response, DescribeLogDirsRequest request)
    {
        if (!broker.Guard.May(response.Connection.Caller, StreamsOperation.Describe, StreamsResource.Cluster, Acl.ClusterName))
        {
            response.Complete(new DescribeLogDirsResponse { ErrorCode = KafkaError.ClusterAuthorizationFailed, Results = [] });
            return;
        }

        IEnumerable<(Topic Topic, Replica Replica)> replicas = broker.Replicas
            .Select(r => (Topic: broker.Metadata.Find(r.Id.Topic), r))
            .Where(r => r.Topic is { } topic && (request.Topics is null
                || request.Topics.Any(t => t.Name == topic.Name && t.Partitions.Contains(r.r.Id.Index))))
            .Select(static r => (r.Topic!, r.r));
        var disk = new DriveInfo(broker.Directory);
        response.Complete(new DescribeLogDirsResponse
        {
            Results =
            [
                new LogDir
                {
                    Path = broker.Directory,
                    ErrorCode = broker.HasFailed ? KafkaError.StorageError : (short)0,
                    TotalBytes = disk.TotalSize,
                    UsableBytes = disk.AvailableFreeSpace,
                    Topics = [.. replicas.GroupBy(static r => r.Topic.Name).Select(static t => new DescribedLogDirTopic
                    {
                        Name = t.Key,
                        Partitions = [.. t.Select(static r => new LogDirPartition
                        {
                            Index = r.Replica.Id.Index,
                            SizeBytes = r.Replica.SizeBytes,
                            OffsetLag = r.Replica.Lag,
                        })],
                    })],
                },
            ],
        });
    }

    public void Handle(PendingResponse pending, DescribeProducersRequest request) => pending.Complete(new DescribeProducersResponse
    {
        Topics = [.. request.Topics.GroupBy(static t => t.Name).Select(named => new DescribedProducersTopic
        {
            Name = named.Key,
            Partitions =
                [.. named.SelectMany(static t => t.Partitions).Distinct().Select(i => Producers(pending.Connection.Caller, named.Key, i))],
        })],
    });

    private DescribedProducersPartition Producers(Caller caller, string name, int index) =>
        !broker.Guard.May(caller, StreamsOperation.Read, StreamsResource.Topic, name)
            ? new() { Index = index, ErrorCode = KafkaError.TopicAuthorizationFailed }
        : broker.Metadata.Find(name) is not { } topic || index < 0 || index >= topic.Partitions.Length
            ? new() { Index = index, ErrorCode = KafkaError.UnknownTopicOrPartition }
        : broker.Find(new(topic.Id, index)) is not { } replica ? new() { Index = index, ErrorCode = KafkaError.NotLeader }
        : new()
        {
            Index = index,
            ActiveProducers = [.. replica.ListProducers().Select(static p => new DescribedProducer
            {
                ProducerId = p.ProducerId,
                ProducerEpoch = p.Epoch,
                LastSequence = p.LastSequence,
                LastTimestamp = p.LastTimestamp,
                CoordinatorEpoch = p.CoordinatorEpoch,
                CurrentTxnStartOffset = p.TransactionStart,
            })],
        };

    private (short Error, DescribedConfig[] Configs) Describe(
        ClientConnection connection, DescribeResource resource, DescribeConfigsRequest request)
    {
        (StreamsMetadata now, Caller caller) = (broker.Metadata, connection.Caller);
        (string name, string[]? keys) = (resource.ResourceName, resource.ConfigurationKeys);
        return resource.ResourceType switch
        {
            TopicResource when !broker.Guard.May(caller, StreamsOperation.DescribeConfigs, StreamsResource.Topic, name) =>
                (KafkaError.TopicAuthorizationFailed, []),
            TopicResource when now.Find(name) is { } topic => (0, ConfigTexts.Of(topic, now.Defaults, keys, request)),
            TopicResource => (KafkaError.UnknownTopicOrPartition, []),
            BrokerResource when !broker.Guard.May(caller, StreamsOperation.DescribeConfigs, StreamsResource.Cluster, Acl.ClusterName) =>
                (KafkaError.ClusterAuthorizationFailed, []),
            BrokerResource when name.Length == 0 => (0, ConfigTexts.OfDefaultBroker(now, keys, request)),
            BrokerResource => (0, [.. ConfigTexts.OfBroker(now, keys, request), .. ConfigTexts.OfFlags(Flags(connection), keys)]),
            _ => (KafkaError.InvalidRequest, []),
        };
    }

    private (string Name, string? Value)[] Flags(ClientConnection connection)
    {
        (string host, int port) = new AddressBook(broker, connection.Peer).Here;
        string scheme = (connection.Caller.User.Length > 0 ? "SASL_" : "") + (broker.UsesTls ? "SSL" : "PLAINTEXT");
        string? rack = broker.Metadata.Brokers.GetValueOrDefault(broker.Self?.Id ?? 0)?.Start.Rack;
        return
        [
            ("advertised.listeners", $"{scheme}://{(host.Contains(':') ? $"[{host}]" : host)}:{port}"),
            ("broker.id", $"{broker.Self?.Id}"),
            ("broker.rack", rack is "" ? null : rack),
            ("log.dirs", broker.Directory),
            ("node.id", $"{broker.Self?.Id}"),
        ];
    }
}
