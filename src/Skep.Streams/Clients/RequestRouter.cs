using Google.Protobuf;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.V1;

namespace Skep.Streams.Clients;

/// <summary>Routes each request to its handler, or to the managers.</summary>
internal sealed class RequestRouter(LocalBroker broker)
{
    private readonly ProduceCalls _produce = new(broker);
    private readonly FetchCalls _fetch = new(broker);
    private readonly OffsetCalls _offsets = new(broker);
    private readonly MetadataCalls _metadata = new(broker);
    private readonly DescribeCalls _describe = new(broker);
    private readonly ProducerIds _producerIds = new(broker);

    /// <summary>
    /// Whether the broker has the cluster's metadata. Without it, every topic would seem to be missing and everything to be permitted.
    /// </summary>
    public bool IsReady => !ReferenceEquals(broker.Metadata, StreamsMetadata.Empty);

    /// <summary>Completes when the broker is serving; false after a few seconds.</summary>
    public Task<bool> WaitUntilReadyAsync() => broker.WaitUntilServingAsync();

    /// <summary>Requests producer ids from the managers, if few are left.</summary>
    public void ReserveProducerIds() => _producerIds.Reserve();

    /// <summary>The broker's clock.</summary>
    public TimeSpan Now => broker.Now;

    /// <summary>Measures a request whose response has been written.</summary>
    public void Responded(Answer answer) => broker.Traffic.Responded(answer.Api, Now - answer.ReadAt);

    /// <summary>Handles a request. Handlers copy whatever they need of the frame after this returns.</summary>
    /// <param name="answer">Completed now or later.</param>
    /// <param name="reader">At the request's body.</param>
    /// <param name="frame">The frame, into which a leader writes offsets.</param>
    /// <param name="isKnown">Whether the version is served; false only for ApiVersions.</param>
    public void Handle(Answer answer, ref KafkaReader reader, Memory<byte> frame, bool isKnown)
    {
        short version = answer.Version;
        switch (answer.Api.Key)
        {
            case ApiKeys.Produce:
                _produce.Handle(answer, ProduceRequest.Read(ref reader, version));
                break;
            case ApiKeys.Fetch:
                _ = CloseIfFailedAsync(answer, _fetch.HandleAsync(answer, FetchRequest.Read(ref reader, version)));
                break;
            case ApiKeys.ListOffsets:
                _offsets.Handle(answer, ListOffsetsRequest.Read(ref reader, version));
                break;
            case ApiKeys.Metadata:
                _ = CloseIfFailedAsync(answer, _metadata.HandleAsync(answer, MetadataRequest.Read(ref reader, version)));
                break;
            case ApiKeys.FindCoordinator:
                _metadata.Handle(answer, FindCoordinatorRequest.Read(ref reader, version));
                break;
            case ApiKeys.ListGroups when !new AddressBook(broker, answer.Connection.Peer).ListsGroups:
                answer.End(new ListGroupsResponse { Groups = [] });
                break;
            case ApiKeys.ApiVersions:
                MetadataCalls.Handle(answer, isKnown ? ApiVersionsRequest.Read(ref reader, version) : null);
                break;
            case ApiKeys.DeleteRecords:
                _ = CloseIfFailedAsync(answer, _offsets.HandleAsync(answer, DeleteRecordsRequest.Read(ref reader, version)));
                break;
            case ApiKeys.InitProducerId:
                _ = CloseIfFailedAsync(answer, _producerIds.HandleAsync(answer, InitProducerIdRequest.Read(ref reader, version)));
                break;
            case ApiKeys.OffsetForLeaderEpoch:
                _offsets.Handle(answer, OffsetForLeaderEpochRequest.Read(ref reader, version));
                break;
            case ApiKeys.DescribeConfigs:
                _describe.Handle(answer, DescribeConfigsRequest.Read(ref reader, version));
                break;
            case ApiKeys.DescribeLogDirs:
                _describe.Handle(answer, DescribeLogDirsRequest.Read(ref reader, version));
                break;
            case ApiKeys.DescribeCluster:
                _metadata.Handle(answer, DescribeClusterRequest.Read(ref reader, version));
                break;
            case ApiKeys.DescribeTopicPartitions:
                _metadata.Handle(answer, DescribeTopicPartitionsRequest.Read(ref reader, version));
                break;
            default:
                _ = CloseIfFailedAsync(answer, AskManagersAsync(answer, frame[^reader.Left..]));
                break;
        }
    }

    // Without a response, those to all later requests would be blocked.
    private async Task CloseIfFailedAsync(Answer answer, Task handling)
    {
        try
        {
            await handling;
        }
        catch (ObjectDisposedException)
        {
            // The broker stops.
            answer.Connection.Close();
        }
        catch (Exception e)
        {
            broker.Faults.Unexpected($"the connection of a client's {answer.Api.Name} request", e);
            answer.Connection.Close();
        }
    }

    // The managers handle consumer groups and topic changes.
    private async Task AskManagersAsync(Answer answer, ReadOnlyMemory<byte> body)
    {
        var call = new KafkaCall
        {
            ApiKey = answer.Api.Key,
            ApiVersion = answer.Version,
            Body = ByteString.CopyFrom(body.Span),
            ClientId = answer.Connection.ClientId,
            ClientHost = "/" + answer.Connection.Peer.Host,
            User = answer.Connection.Caller.User,
        };
        ReadOnlyMemory<byte> said = await broker.Managers.AskAsync(call);
        if (said.IsEmpty)
        {
            // The client reconnects and retries.
            answer.Connection.Close();
            return;
        }

        using var outgoing = Outgoing.Defer();
        answer.End(said);
    }
}
