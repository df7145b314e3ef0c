using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Clients;

/// <summary>Handles FindCoordinator. Every broker names itself, and forwards the coordinator's requests to the managers.</summary>
internal sealed class CoordinatorCalls(LocalBroker broker)
{
    private const sbyte OfGroup = 0, OfTransaction = 1;
    private const short FirstVersionWithKeys = 4;

    public async Task HandleAsync(PendingResponse pending, FindCoordinatorRequest request)
    {
        ClientConnection connection = pending.Connection;
        bool isAvailable = broker.Self is not null;
        if (request.KeyType == OfTransaction || connection.SeenIndex > 0)
        {
            // kafkajs asks a random broker before each request, and does not retry EndTxn. So the connection must be current afterwards.
            KafkaAnswer? response = broker.Metadata.Level >= StreamsLevel.Third ? await broker.Managers.QueryAsync(new()) : null;
            connection.SeenIndex = response?.Index ?? connection.SeenIndex;
            isAvailable = response is not null;
        }

        (string host, int port) = new AddressBook(broker, connection.Peer).Here;
        Coordinator Find(string key) => Refusal(connection.Caller, request.KeyType, key, isAvailable) is var (error, message)
            ? new Coordinator { Key = key, NodeId = -1, Host = "", Port = -1, ErrorCode = error, ErrorMessage = message }
            : new Coordinator { Key = key, NodeId = broker.Self!.Id, Host = host, Port = port };

        using var outgoing = Outgoing.Defer();
        pending.Complete(pending.Version < FirstVersionWithKeys && Find(request.Key) is var one
            ? new() { ErrorCode = one.ErrorCode, ErrorMessage = one.ErrorMessage, NodeId = one.NodeId, Host = one.Host, Port = one.Port }
            : new FindCoordinatorResponse { Coordinators = [.. request.CoordinatorKeys.Select(Find)] });
    }

    private (short Error, string? Message)? Refusal(Caller caller, sbyte type, string key, bool isAvailable) => type switch
    {
        // Only with this error do both Java's client and librdkafka fail immediately and show the message.
        not (OfGroup or OfTransaction) =>
            (KafkaError.ClusterAuthorizationFailed, "Skep has no share groups (not an ACL problem): use a consumer group"),
        OfTransaction when key.Length is 0 or > TransactionLimits.MaxNameLength => (
            KafkaError.ClusterAuthorizationFailed,
            $"transactional.id has {key.Length} characters (not an ACL problem): expected 1 to {TransactionLimits.MaxNameLength}"),
        OfTransaction when !broker.Guard.May(caller, StreamsOperation.Describe, StreamsResource.TransactionalId, key) =>
            (KafkaError.TransactionalIdAuthorizationFailed, "not authorized: see swarmctl streams allow --transactional-id"),
        OfTransaction when broker.Metadata.Level < StreamsLevel.Third =>
            (KafkaError.CoordinatorNotAvailable, "transactions are available once all managers and brokers are upgraded"),
        _ => isAvailable ? null : (KafkaError.CoordinatorNotAvailable, null),
    };
}
