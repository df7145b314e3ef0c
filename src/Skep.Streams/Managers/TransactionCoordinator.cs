using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Raft;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>
/// Coordinates all transactions on the leading manager. <see cref="TransactionRules"/> decides each request when its command is applied;
/// the only state here is which markers are written, and a new leader sends those again.
/// </summary>
/// <param name="takeProducerId">Reserves an unused producer id.</param>
/// <param name="sessionOf">The session of a broker; null if it has none.</param>
internal sealed partial class TransactionCoordinator(
    GroupTable state, Func<StreamsMetadata> metadata, Func<Task<long>> takeProducerId, Func<int, BrokerSession?> sessionOf,
    TimeProvider time, ILogger logger)
{
    // After this, a request that waits for the previous transaction's markers gets CONCURRENT_TRANSACTIONS.
    private static readonly TimeSpan MarkerWait = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Id, long Number), MarkerDelivery> _deliveries = [];
    private CoordinatorLog? _log;
    private volatile bool _isStopped;

    public TransactionTable Table => state.Current.Transactions;

    public bool Leads => Term() is not null;

    public long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Begins to coordinate whenever this manager leads.</summary>
    public void Begin(CoordinatorLog log) => _log = log;

    public void Stop() => _isStopped = true;

    /// <summary>Starts a new epoch, and returns when the transactions of earlier ones have ended in all partitions.</summary>
    public async Task<(short Error, ProducerEpoch? Producer)> InitAsync(TransactionCommand command)
    {
        if (TransactionRules.NeedsProducerId(Table.Find(command.Id)))
        {
            command.Init.UnusedProducerId = await takeProducerId();
        }

        if (await WaitForMarkersAsync(Table.Find(command.Id)) is not 0 and var busy)
        {
            return (busy, null);
        }

        (TransactionTable after, short error) = await ProposeAsync(command);
        error = error != 0 ? error : await WaitForMarkersAsync(after.Find(command.Id));
        return (error, error == 0 ? after.Find(command.Id)!.Producer : null);
    }

    /// <summary>
    /// Adds partitions or a group. The command is replicated while the previous transaction's markers are written, but the response waits
    /// for them: a batch that overtook a marker would join that transaction.
    /// </summary>
    public async Task<short> AddAsync(TransactionCommand command)
    {
        (TransactionTable after, short error) = await ProposeAsync(command);
        error = error == 0 ? await WaitForMarkersAsync(after.Find(command.Id)) : error;
        if (error == 0)
        {
            Announce(after.Find(command.Id)!, command.Add.Partitions);
        }

        return error;
    }

    /// <summary>Adds offsets. The command has its place in the log when this returns its task.</summary>
    public async Task<short> AddOffsetsAsync(TransactionCommand command) => (await ProposeAsync(command)).Error;

    /// <summary>Commits or aborts, and returns when the decision is replicated. The markers follow.</summary>
    /// <returns>With the producer's id and epoch for its next transaction.</returns>
    public async Task<(short Error, ProducerEpoch? Producer)> EndAsync(TransactionCommand command)
    {
        if (Table.Find(command.Id) is { Open: not null } entry && await WaitForMarkersAsync(entry) is not 0 and var busy)
        {
            return (busy, null);
        }

        if (command.IsVersion2 && Table.Find(command.Id) is { } known && TransactionRules.NeedsProducerId(known))
        {
            command.UnusedProducerId = await takeProducerId();
        }

        (TransactionTable after, short error) = await ProposeAsync(command);
        return (error, error == 0 ? after.Find(command.Id)!.Producer : null);
    }

    /// <summary>Responds to a broker; null if it must ask again.</summary>
    /// <exception cref="NotLeaderException">The leadership cannot be confirmed.</exception>
    public async Task<TransactionVerdict?> QueryAsync(TransactionQuery query)
    {
        if (query.Kind == TransactionQuery.Types.Kind.Add)
        {
            return await AddWritesAsync(query);
        }

        if (!Leads || await WaitForMarkersAsync(Table.Find(query.Id)) != 0)
        {
            return null;
        }

        if (query.Kind != TransactionQuery.Types.Kind.Ping)
        {
            // A deposed leader would admit writes to a transaction that has ended, and take a new one for an orphan.
            await _log!.ReadIndex();
        }

        TransactionTable table = Table;
        IEnumerable<int> errors = query.Kind switch
        {
            TransactionQuery.Types.Kind.Ping => [],
            TransactionQuery.Types.Kind.Verify => query.Writes.Select(w => (int)TransactionRules.Verify(table.Find(query.Id), w)),
            _ => table.WillMark(query.Writes).Select(static isKnown => isKnown ? 0 : (int)KafkaError.InvalidTxnState),
        };
        return new TransactionVerdict { Errors = { errors } };
    }

    public TransactionView View(TransactionalProducer entry)
    {
        lock (_gate)
        {
            return new(entry, entry.Decided is not { } decided ? []
                : _deliveries.GetValueOrDefault((entry.Id, decided.Number))?.Missing ?? decided.Partitions);
        }
    }

    /// <summary>The transactions that are open or await their markers; none at a manager that does not lead.</summary>
    public IEnumerable<TransactionView> InProgress() =>
        Leads ? Table.Active.Values.Select(View).Where(static t => t.StartMs is not null) : [];

    private ulong? Term() => _isStopped ? null : _log?.Term();

    // As in AddAsync, the command is replicated while the previous transaction's markers are written.
    private async Task<TransactionVerdict?> AddWritesAsync(TransactionQuery query)
    {
        ProducerEpoch producer = query.Writes[0].Producer;
        var add = new AddToTransaction { Partitions = { query.Writes.Select(static write => write.Partition).Distinct() } };
        (TransactionTable after, short error) =
            await ProposeAsync(new() { Id = query.Id, Producer = producer, Add = add, IsVersion2 = true });
        error = error == 0 ? await WaitForMarkersAsync(after.Find(query.Id)) : error;
        if (error is KafkaError.NotCoordinator or KafkaError.CoordinatorNotAvailable or KafkaError.ConcurrentTransactions)
        {
            return null;
        }

        return new()
        {
            Errors = { query.Writes.Select(write => write.Producer.Equals(producer) ? error : (int)KafkaError.InvalidProducerIdMapping) },
            Number = error == 0 ? after.Find(query.Id)!.Open.Number : 0,
        };
    }

    // It saves the leaders the verification of the first batch. One that gets the batch earlier, or no announcement, asks instead.
    private void Announce(TransactionalProducer entry, IEnumerable<PartitionKey> partitions)
    {
        StreamsMetadata now = metadata();
        foreach (IGrouping<int, PartitionKey> led in partitions.GroupBy(p => MarkerDelivery.LeaderOf(now, p)))
        {
            sessionOf(led.Key)?.Announce(
                new AnnouncedTransaction { Id = entry.Id, Number = entry.Open.Number, Producer = entry.Producer, Partitions = { led } });
        }
    }

    private async Task<IReadOnlyList<PartitionKey>> WriteMarkersAsync(int broker, WriteMarkers request) =>
        sessionOf(broker) is { } session ? await session.WriteMarkersAsync(request) : [];

    private async Task<short> WaitForMarkersAsync(TransactionalProducer? entry)
    {
        if (Deliver(entry) is not { IsDone: false } delivery)
        {
            return 0;
        }

        await delivery.Running.WaitAsync(MarkerWait, time).Quietly();
        return delivery.IsDone ? (short)0 : Leads ? KafkaError.ConcurrentTransactions : KafkaError.NotCoordinator;
    }

    // Starts the delivery of an id's markers, unless it is running or done.
    private MarkerDelivery? Deliver(TransactionalProducer? entry)
    {
        if (entry?.Decided is not { } decided)
        {
            return null;
        }

        lock (_gate)
        {
            MarkerDelivery? delivery = _deliveries.GetValueOrDefault((entry.Id, decided.Number));
            if (delivery is null || (delivery.Running.IsCompleted && !delivery.IsDone))
            {
                if (delivery?.Running.Exception is { } failure)
                {
                    LogFailed(logger, failure);
                }

                _deliveries[(entry.Id, decided.Number)] = delivery = new MarkerDelivery(decided, metadata, WriteMarkersAsync, Term, time);
            }

            return delivery;
        }
    }

    private async Task<TransactionOutcome> ProposeAsync(TransactionCommand command)
    {
        if (Term() is not { } term)
        {
            return new(Table, KafkaError.NotCoordinator);
        }

        // A busy producer needs no entry of its own for this.
        command.Delivered = Deliver(Table.Find(command.Id)) is { IsDone: true } done ? done.Transaction.Number : 0;
        command.TimeMs = NowMs;
        try
        {
            TransactionOutcome outcome = await state.ProposeAsync(bytes => _log!.Append(bytes, term), command);
            Deliver(outcome.Table.Find(command.Id));
            if (outcome.Error is KafkaError.PolicyViolation or KafkaError.InvalidCommitOffsetSize)
            {
                LogOverLimit(logger, command.Id, TransactionLimits.MaxIds, TransactionLimits.MaxStateBytes);
            }

            return outcome;
        }
        catch (Exception e) when (e is NotLeaderException or ProposalLostException or ObjectDisposedException)
        {
            return new(Table, KafkaError.NotCoordinator);
        }
        catch (LogFullException)
        {
            return new(Table, KafkaError.CoordinatorNotAvailable);
        }
    }

    [LoggerMessage(EventId = 9600, Level = LogLevel.Error, Message = "Unexpected error in the transaction coordinator; continuing")]
    private static partial void LogFailed(ILogger logger, Exception error);

    [LoggerMessage(
        EventId = 9601,
        Level = LogLevel.Warning,
        Message = "Rejected a request of transactional id {Id}: the cluster may have {MaxIds} ids, and a transaction {MaxBytes} bytes of "
            + "partition names and offsets. Reuse ids, or use smaller transactions")]
    private static partial void LogOverLimit(ILogger logger, string id, int maxIds, int maxBytes);
}
