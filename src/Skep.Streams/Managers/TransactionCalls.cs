using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Validates and authorizes Kafka's transaction requests on the leading manager.</summary>
internal sealed class TransactionCalls(
    TransactionCoordinator coordinator, GroupCoordinator groups, Func<StreamsMetadata> metadata, AccessGuard guard)
{
    private const short LastOffsetCommitOfKafkaJs = 1;

    /// <summary>Handles a request; null if it belongs to another API.</summary>
    public async Task<ReadOnlyMemory<byte>?> HandleAsync(KafkaCall call)
    {
        IKafkaStructure? response = call.ApiKey switch
        {
            ApiKeys.InitProducerId when Call.Read<InitProducerIdRequest>(call) is { TransactionalId: { } id } request =>
                await InitAsync(call, id, request),
            ApiKeys.AddPartitionsToTxn => await AddAsync(call, Call.Read<AddPartitionsToTxnRequest>(call)),
            ApiKeys.AddOffsetsToTxn => await AddAsync(call, Call.Read<AddOffsetsToTxnRequest>(call)),
            ApiKeys.TxnOffsetCommit => await CommitAsync(call, Call.Read<TxnOffsetCommitRequest>(call)),
            ApiKeys.EndTxn => await EndAsync(call, Call.Read<EndTxnRequest>(call)),
            ApiKeys.ListTransactions => List(call, Call.Read<ListTransactionsRequest>(call)),
            ApiKeys.DescribeTransactions => new DescribeTransactionsResponse
            {
                Transactions =
                    [.. Call.Read<DescribeTransactionsRequest>(call).TransactionalIds.Distinct().Select(id => Describe(call, id))],
            },
            _ => null,
        };
        return response is null ? default(ReadOnlyMemory<byte>?) : Call.Write(response, (short)call.ApiVersion);
    }

    private static TransactionCommand Command(KafkaCall call, string id, long producer, short epoch) => new()
    {
        Id = id,
        Producer = new ProducerEpoch { Id = producer, Epoch = epoch },
        SeenIndex = call.SeenIndex,
        IsVersion2 = IsVersion2(call),
    };

    private static bool IsVersion2(KafkaCall call) => call is { ApiKey: ApiKeys.EndTxn or ApiKeys.TxnOffsetCommit, ApiVersion: >= 5 };

    // Older versions do not have PRODUCER_FENCED.
    private static short ForVersion(KafkaCall call, short error) =>
        error == KafkaError.ProducerFenced
        && call is { ApiKey: ApiKeys.TxnOffsetCommit } or { ApiKey: ApiKeys.InitProducerId, ApiVersion: < 4 } or { ApiVersion: < 2 }
            ? KafkaError.InvalidProducerEpoch
            : error;

    private async Task<InitProducerIdResponse> InitAsync(KafkaCall call, string id, InitProducerIdRequest request)
    {
        int maxTimeoutMs = metadata().Defaults.MaxTransactionTimeoutMs;
        short? refusal = Refusal(call, id)
            ?? (request.TransactionTimeoutMs <= 0 || request.TransactionTimeoutMs > maxTimeoutMs ? KafkaError.InvalidTransactionTimeout
            : (request.ProducerId < 0) != (request.ProducerEpoch < 0) ? KafkaError.InvalidRequest
            : null);
        (short error, ProducerEpoch? producer) = refusal is { } refused ? (refused, null) : await coordinator.InitAsync(new()
        {
            Id = id,
            Producer = request.ProducerId < 0 ? null : new ProducerEpoch { Id = request.ProducerId, Epoch = request.ProducerEpoch },
            Init = new InitProducer { TimeoutMs = request.TransactionTimeoutMs },
        });
        return producer is null ? new() { ErrorCode = ForVersion(call, error), ProducerEpoch = -1 }
            : new() { ProducerId = producer.Id, ProducerEpoch = (short)producer.Epoch };
    }

    // Adds all partitions, or none.
    private async Task<AddPartitionsToTxnResponse> AddAsync(KafkaCall call, AddPartitionsToTxnRequest request)
    {
        StreamsMetadata now = metadata();
        short? refusal = Refusal(call, request.TransactionalId);
        TransactionCommand command = Command(call, request.TransactionalId, request.ProducerId, request.ProducerEpoch);
        command.Add = new AddToTransaction();
        short Take(string name, int index)
        {
            if (!May(call, StreamsOperation.Write, StreamsResource.Topic, name))
            {
                return KafkaError.TopicAuthorizationFailed;
            }

            // A marker would shift the offsets of a mirrored topic. Clients retry after this error.
            if (now.Find(name) is not { } topic || (uint)index >= topic.Partitions.Length || now.Mirrors.WriteRefusal(topic) is not null)
            {
                return KafkaError.UnknownTopicOrPartition;
            }

            command.Add.Partitions.Add(new PartitionKey { Topic = Wire.Bytes(topic.Id), Index = index });
            return 0;
        }

        TxnAddedTopic[] topics = [.. request.Topics.Select(t => new TxnAddedTopic
        {
            Name = t.Name,
            Partitions = [.. t.Partitions.Select(i => new TxnAddedPartition { Index = i, ErrorCode = refusal ?? Take(t.Name, i) })],
        })];
        TxnAddedPartition[] valid = [.. topics.SelectMany(static t => t.Partitions).Where(static p => p.ErrorCode == 0)];
        short error = valid.Length == 0 || valid.Length < topics.Sum(static t => t.Partitions.Length) ? KafkaError.OperationNotAttempted
            : command.Add.CalculateSize() > TransactionLimits.MaxStateBytes ? KafkaError.PolicyViolation
            : ForVersion(call, await coordinator.AddAsync(command));
        Array.ForEach(valid, p => p.ErrorCode = error);
        return new() { Topics = topics };
    }

    private async Task<AddOffsetsToTxnResponse> AddAsync(KafkaCall call, AddOffsetsToTxnRequest request)
    {
        TransactionCommand command = Command(call, request.TransactionalId, request.ProducerId, request.ProducerEpoch);
        command.Add = new AddToTransaction { Groups = { request.GroupId } };
        return new() { ErrorCode = Refusal(call, command.Id, request.GroupId) ?? ForVersion(call, await coordinator.AddAsync(command)) };
    }

    private async Task<TxnOffsetCommitResponse> CommitAsync(KafkaCall call, TxnOffsetCommitRequest request)
    {
        short? refusal = Refusal(call, request.TransactionalId, request.GroupId);
        TransactionCommand command = Command(call, request.TransactionalId, request.ProducerId, request.ProducerEpoch);
        command.Offsets = new OffsetCommits { Group = request.GroupId };
        short Take(string topic, TxnCommitPartition p) => !May(call, StreamsOperation.Read, StreamsResource.Topic, topic)
            ? KafkaError.TopicAuthorizationFailed
            : groups.Take(
                command.Offsets,
                metadata().Find(topic),
                new CommitPartition { Index = p.Index, Offset = p.Offset, LeaderEpoch = p.LeaderEpoch, Metadata = p.Metadata },
                isById: false);

        TxnCommittedTopic[] topics = [.. request.Topics.Select(t => new TxnCommittedTopic
        {
            Name = t.Name,
            Partitions =
                [.. t.Partitions.Select(p => new TxnCommittedPartition { Index = p.Index, ErrorCode = refusal ?? Take(t.Name, p) })],
        })];
        TxnCommittedPartition[] valid = [.. topics.SelectMany(static t => t.Partitions).Where(static p => p.ErrorCode == 0)];
        if (valid.Length > 0)
        {
            short error = command.Offsets.CalculateSize() > TransactionLimits.MaxStateBytes ? KafkaError.InvalidCommitOffsetSize
                : ForVersion(call, await groups.IfMemberAsync(request, () => coordinator.AddOffsetsAsync(command)));
            if (error == TransactionRules.MayBeLate && call.ApiVersion <= LastOffsetCommitOfKafkaJs)
            {
                // This is the only error after which kafkajs repeats the request.
                error = KafkaError.UnknownTopicOrPartition;
            }
            Array.ForEach(valid, p => p.ErrorCode = error);
        }

        return new() { Topics = topics };
    }

    private async Task<EndTxnResponse> EndAsync(KafkaCall call, EndTxnRequest request)
    {
        TransactionCommand command = Command(call, request.TransactionalId, request.ProducerId, request.ProducerEpoch);
        command.End = request.Committed;
        (short error, ProducerEpoch? next) =
            Refusal(call, command.Id) is { } refusal ? (refusal, null) : await coordinator.EndAsync(command);
        return next is null
            ? new() { ErrorCode = ForVersion(call, error) }
            : new() { ProducerId = next.Id, ProducerEpoch = (short)next.Epoch };
    }

    // Ids that a client may not describe are omitted, not denied.
    private ListTransactionsResponse List(KafkaCall call, ListTransactionsRequest request)
    {
        CallerPermissions permissions = metadata().Access.Of(Call.CallerOf(call));
        (HashSet<string> states, HashSet<long> producers) = ([.. request.StateFilters], [.. request.ProducerIdFilters]);
        return !coordinator.Leads ? new() { ErrorCode = KafkaError.CoordinatorLoadInProgress } : new()
        {
            UnknownStateFilters = [.. states.Except(TransactionView.States)],
            Transactions = [.. coordinator.Table.All.Values.Select(coordinator.View)
                .Where(t => (states.Count == 0 || states.Contains(t.State))
                    && (producers.Count == 0 || producers.Contains(t.Entry.Producer.Id))
                    && (request.DurationFilter < 0 || coordinator.NowMs - t.StartMs > request.DurationFilter)
                    && permissions.Allow(StreamsOperation.Describe, StreamsResource.TransactionalId, t.Entry.Id))
                .Select(static t =>
                    new ListedTransaction { TransactionalId = t.Entry.Id, ProducerId = t.Entry.Producer.Id, State = t.State })],
        };
    }

    private DescribedTransaction Describe(KafkaCall call, string id)
    {
        bool may = May(call, StreamsOperation.Describe, StreamsResource.TransactionalId, id);
        bool leads = coordinator.Leads;
        if (!may || !leads || coordinator.Table.Find(id) is not { } entry)
        {
            return new()
            {
                TransactionalId = id,
                ErrorCode = !may ? KafkaError.TransactionalIdAuthorizationFailed
                    : leads ? KafkaError.TransactionalIdNotFound
                    : KafkaError.NotCoordinator,
            };
        }

        TransactionView view = coordinator.View(entry);
        return new()
        {
            TransactionalId = id,
            State = view.State,
            TimeoutMs = entry.TimeoutMs,
            StartTimeMs = view.StartMs ?? -1,
            ProducerId = entry.Producer.Id,
            ProducerEpoch = (short)entry.Producer.Epoch,
            Topics = [.. view.Partitions.GroupBy(p => metadata().Find(Wire.Id(p.Topic))?.Name, static p => p.Index)
                .Where(t => t.Key is not null && May(call, StreamsOperation.Describe, StreamsResource.Topic, t.Key))
                .Select(static t => new DescribedTransactionTopic { Name = t.Key!, Partitions = [.. t.Order()] })],
        };
    }

    private short? Refusal(KafkaCall call, string id, string? group = null) =>
        id.Length is 0 or > TransactionLimits.MaxNameLength ? KafkaError.InvalidRequest
        : !May(call, StreamsOperation.Write, StreamsResource.TransactionalId, id) ? KafkaError.TransactionalIdAuthorizationFailed
        : group?.Length is 0 or > TransactionLimits.MaxNameLength ? KafkaError.InvalidGroupId
        : group is not null && !May(call, StreamsOperation.Read, StreamsResource.Group, group) ? KafkaError.GroupAuthorizationFailed
        : metadata().Level < (IsVersion2(call) ? StreamsLevel.Fourth : StreamsLevel.Third) ? KafkaError.CoordinatorNotAvailable
        : null;

    private bool May(KafkaCall call, StreamsOperation operation, StreamsResource resource, string name) =>
        guard.May(Call.CallerOf(call), operation, resource, name);
}
