using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Clients;

/// <summary>
/// Handles FindCoordinator. Any broker forwards a coordinator's requests to the managers, but all name the same one for a key: a client
/// that moves to another connection has to repeat its first request there.
/// </summary>
internal sealed class CoordinatorCalls(LocalBroker broker)
{
    private const sbyte OfGroup = 0, OfTransaction = 1;
    private const short FirstVersionWithKeys = 4, LastVersionOfKafkaJs = 2;

    public async Task HandleAsync(PendingResponse pending, FindCoordinatorRequest request)
    {
        ClientConnection connection = pending.Connection;
        bool isAvailable = broker.Self is not null;

        // kafkajs asks a random broker before each request of a transaction, and does not retry EndTxn. It stays on this connection, which
        // the query below makes current. Unlike Java's client and librdkafka, it does not name its software.
        bool staysHere = request.KeyType == OfTransaction && pending.Version <= LastVersionOfKafkaJs && !connection.NamesItsSoftware;
        if ((request.KeyType == OfTransaction || connection.SeenIndex > 0) && !broker.Managers.IsUnreachable)
        {
            KafkaAnswer? response = broker.Metadata.Level >= StreamsLevel.Third ? await broker.Managers.QueryAsync(new()) : null;
            connection.SeenIndex = response?.Index ?? connection.SeenIndex;
            isAvailable = response is not null;
        }

        int self = broker.Self?.Id ?? 0;
        var addresses = new AddressBook(broker, connection.Peer).All.ToDictionary(static b => b.Id, static b => (b.Host, b.Port));
        if (broker.Managers.IsUnreachable)
        {
            addresses.Remove(self);
        }

        Coordinator Find(string key)
        {
            int? id = staysHere && addresses.ContainsKey(self) ? self : CoordinatorChoice.Among(addresses.Keys, key);
            return Refusal(connection.Caller, request.KeyType, key, isAvailable && id is not null) is var (error, message)
                ? new Coordinator { Key = key, NodeId = -1, Host = "", Port = -1, ErrorCode = error, ErrorMessage = message }
                : new Coordinator { Key = key, NodeId = id!.Value, Host = addresses[id.Value].Host, Port = addresses[id.Value].Port };
        }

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
