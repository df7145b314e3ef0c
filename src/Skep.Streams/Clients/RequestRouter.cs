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
    // After AddOffsetsToTxn, librdkafka 2.10 and later wait for their cached group coordinator without a timeout. If that broker has left
    // the metadata, only a change on another connection makes them look again (librdkafka issue 5511). Other clients just reconnect.
    private static readonly TimeSpan MaxSilenceAfterAddOffsets = TimeSpan.FromSeconds(3);

    private readonly ProduceCalls _produce = new(broker);
    private readonly FetchCalls _fetch = new(broker);
    private readonly OffsetCalls _offsets = new(broker);
    private readonly MetadataCalls _metadata = new(broker);
    private readonly DescribeCalls _describe = new(broker);
    private readonly CoordinatorCalls _coordinators = new(broker);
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

    public TimeProvider Time => broker.Time;

    private bool HasTransactions => broker.Metadata.Level >= StreamsLevel.Third;

    /// <summary>Measures a request whose response has been written.</summary>
    public void Responded(PendingResponse response) => broker.Traffic.Responded(response.Api, Now - response.ReadAt);

    /// <summary>Handles a request. Handlers copy whatever they need of the frame after this returns.</summary>
    /// <param name="response">Completed now or later.</param>
    /// <param name="reader">At the request's body.</param>
    /// <param name="frame">The frame, into which a leader writes offsets.</param>
    /// <param name="isKnown">Whether the version is served; false only for ApiVersions.</param>
    public void Handle(PendingResponse response, ref KafkaReader reader, Memory<byte> frame, bool isKnown)
    {
        short version = response.Version;
        ReadOnlyMemory<byte> body = frame[^reader.Left..];
        switch (response.Api.Key)
        {
            case ApiKeys.Produce:
                response.Connection.PauseUntil(
                    CloseIfFailedAsync(response, _produce.HandleAsync(response, ProduceRequest.Read(ref reader, version), frame.Length)));
                break;
            case ApiKeys.Fetch:
                _ = CloseIfFailedAsync(response, _fetch.HandleAsync(response, FetchRequest.Read(ref reader, version)));
                break;
            case ApiKeys.ListOffsets:
                _offsets.Handle(response, ListOffsetsRequest.Read(ref reader, version));
                break;
            case ApiKeys.Metadata:
                _ = CloseIfFailedAsync(response, _metadata.HandleAsync(response, MetadataRequest.Read(ref reader, version)));
                break;
            case ApiKeys.FindCoordinator:
                _ = CloseIfFailedAsync(response, _coordinators.HandleAsync(response, FindCoordinatorRequest.Read(ref reader, version)));
                break;
            case ApiKeys.ListGroups when !new AddressBook(broker, response.Connection.Peer).ListsGroups:
                response.Complete(new ListGroupsResponse { Groups = [] });
                break;
            case ApiKeys.ApiVersions:
                _metadata.Handle(response, isKnown ? ApiVersionsRequest.Read(ref reader, version) : null);
                break;
            case ApiKeys.DeleteRecords:
                _ = CloseIfFailedAsync(response, _offsets.HandleAsync(response, DeleteRecordsRequest.Read(ref reader, version)));
                break;
            case ApiKeys.InitProducerId when InitProducerIdRequest.Read(ref reader, version).TransactionalId is null:
                _ = CloseIfFailedAsync(response, _producerIds.HandleAsync(response));
                break;
            case ApiKeys.InitProducerId when !HasTransactions:
                // A manager of Skep 0.2.0 would ignore the transactional id.
                response.Complete(new InitProducerIdResponse { ErrorCode = KafkaError.CoordinatorNotAvailable, ProducerEpoch = -1 });
                break;
            case ApiKeys.ListTransactions when !HasTransactions || !new AddressBook(broker, response.Connection.Peer).ListsGroups:
                response.Complete(new ListTransactionsResponse());
                break;
            case ApiKeys.DescribeProducers:
                _describe.Handle(response, DescribeProducersRequest.Read(ref reader, version));
                break;
            case ApiKeys.OffsetForLeaderEpoch:
                _offsets.Handle(response, OffsetForLeaderEpochRequest.Read(ref reader, version));
                break;
            case ApiKeys.DescribeConfigs:
                _describe.Handle(response, DescribeConfigsRequest.Read(ref reader, version));
                break;
            case ApiKeys.DescribeLogDirs:
                _describe.Handle(response, DescribeLogDirsRequest.Read(ref reader, version));
                break;
            case ApiKeys.DescribeCluster:
                _metadata.Handle(response, DescribeClusterRequest.Read(ref reader, version));
                break;
            case ApiKeys.DescribeTopicPartitions:
                _metadata.Handle(response, DescribeTopicPartitionsRequest.Read(ref reader, version));
                break;
            default:
                _ = CloseIfFailedAsync(response, ForwardAsync(response, body));
                break;
        }
    }

    // Without a response, those to all later requests would be blocked.
    private async Task CloseIfFailedAsync(PendingResponse response, Task handling)
    {
        try
        {
            await handling;
        }
        catch (ObjectDisposedException)
        {
            // The broker stops.
            response.Connection.Close();
        }
        catch (Exception e)
        {
            broker.Faults.Unexpected($"the connection of a client's {response.Api.Name} request", e);
            response.Connection.Close();
        }
    }

    // The managers handle consumer groups, transactions and topic changes.
    private async Task ForwardAsync(PendingResponse response, ReadOnlyMemory<byte> body)
    {
        var call = new KafkaCall
        {
            ApiKey = response.Api.Key,
            ApiVersion = response.Version,
            Body = ByteString.CopyFrom(body.Span),
            ClientId = response.Connection.ClientId,
            ClientHost = "/" + response.Connection.Peer.Host,
            User = response.Connection.Caller.User,
            SeenIndex = response.Connection.SeenIndex,
        };
        if (await broker.Managers.CallAsync(call, response.Connection.Ended) is not { Body.IsEmpty: false } message)
        {
            Refuse(response, call);
            return;
        }

        if (call.ApiKey is ApiKeys.AddPartitionsToTxn or ApiKeys.AddOffsetsToTxn or ApiKeys.TxnOffsetCommit or ApiKeys.EndTxn)
        {
            response.Connection.SeenIndex = message.Index;
        }

        if (call.ApiKey == ApiKeys.AddOffsetsToTxn)
        {
            response.Connection.ExpectRequestWithin(MaxSilenceAfterAddOffsets, broker.Time);
        }

        using var outgoing = Outgoing.Defer();
        response.Complete(message.Body.Memory);
    }

    private static void Refuse(PendingResponse response, KafkaCall call)
    {
        IKafkaStructure? refusal = null;
        try
        {
            refusal = CoordinatorRefusal.For(call);
        }
        catch (KafkaFormatException)
        {
            // The managers could not read it either.
        }

        using var outgoing = Outgoing.Defer();
        if (refusal is null)
        {
            // The client reconnects and retries.
            response.Connection.Close();
        }
        else
        {
            response.Complete(refusal);
        }
    }
}
