using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Raft;
using Skep.Streams.Access;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.Streams.Monitoring;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>
/// The controller of streams. The managers replicate brokers, topics, leaders and in-sync replicas, and their leader coordinates consumer
/// groups. Every manager takes part, whether or not it is a broker.
/// </summary>
public sealed partial class StreamsService : StreamsManagers.StreamsManagersBase, IAsyncDisposable
{
    /// <summary>The Raft group for brokers and topics.</summary>
    public const ulong MetadataGroupId = 3;

    /// <summary>The Raft group for consumer groups, their offsets and transactions.</summary>
    public const ulong CoordinatorGroupId = 4;

    private static readonly TimeSpan SpreadTimeout = TimeSpan.FromSeconds(1);

    private readonly StreamsMachine _machine = new();
    private readonly GroupTable _groupTable = new();
    private readonly GroupCalls _groupCalls;
    private readonly TransactionCalls _transactionCalls;
    private readonly AccessCalls _access;
    private readonly MoveCalls _moves;
    private readonly AssignedGroupCalls _assignedGroupCalls;
    private readonly QuotaCalls _quotas;
    private readonly BrokerWatch _watch = new();
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly Func<ServerCallContext, string> _nodeOf;
    private readonly Func<string, bool?> _isReached;
    private readonly ILogger _logger;
    private readonly ITimer _ticker;
    private readonly long _start;
    private MetadataLog? _log;

    /// <param name="nodeOf">Returns the calling node.</param>
    /// <param name="isReached">
    /// Whether the leading manager reaches the manager on a node; null if there is none. For an empty id: whether it reaches all.
    /// </param>
    /// <param name="standingOf">Whether a node is active, drained or removed; null if that is not known.</param>
    /// <param name="replaceAfter">How long a broker may be unreachable before its partitions are re-replicated.</param>
    public StreamsService(
        Func<string> clusterId, Func<ServerCallContext, string> nodeOf, Func<string, bool?> isReached,
            Func<string, BrokerStanding?> standingOf, TimeSpan replaceAfter, TimeProvider time, ILoggerFactory logs)
    {
        _isReached = isReached;
        (ClusterId, _nodeOf, _time, _logger, _start) = (clusterId, nodeOf, time, logs.CreateLogger<StreamsService>(), time.GetTimestamp());
        Reports = new() { HighestCommitted = HighestCommitted };
        Groups = new GroupCoordinator(_groupTable, () => _machine.Current, time);
        var guard = new AccessGuard(() => _machine.Current.Access, time, _logger);
        Topics = new TopicCalls(() => _machine.Current, ProposeAndSpreadAsync, Groups, guard);
        _groupCalls = new GroupCalls(Groups, () => _machine.Current, guard);
        _assignedGroupCalls = new AssignedGroupCalls(Groups, () => _machine.Current, guard);
        _quotas = new QuotaCalls(() => _machine.Current, ProposeAndSpreadAsync, guard);
        Transactions = new TransactionCoordinator(
            _groupTable, () => Metadata, TakeProducerIdAsync, broker => _latestSessions.GetValueOrDefault(broker), time, _logger);
        Rates = new RecordRates(time);
        _transactionCalls = new TransactionCalls(Transactions, Groups, () => _machine.Current, guard);
        _access = new AccessCalls(() => _machine.Current, ProposeAndSpreadAsync, guard);
        Mover = new PartitionMover(
            new BrokerStandings(standingOf, replaceAfter), Reports, () => LevelOfManagers(), c => ProposeAsync(c, default), _logger);
        _moves = new MoveCalls(() => _machine.Current, ProposeAndSpreadAsync, Mover.CapacityOf, guard)
        {
            ElectLongest = ElectLongestAsync,
            LeftOut = Reports.LeftOut,
            StartFirstRecordsCheck = StartFirstRecordsCheck,
            Findings = Findings,
        };
        _ticker = time.CreateTimer(static me => ((StreamsService)me!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The state machine of the Raft group for brokers and topics.</summary>
    public IStateMachine MetadataMachine => _machine;

    /// <summary>The state machine of the Raft group for consumer groups.</summary>
    public IStateMachine CoordinatorMachine => _groupTable;

    /// <summary>Returns the lowest feature level that any manager supports; null while that is not known.</summary>
    public Func<int?> LevelOfManagers { get; init; } = static () => null;

    /// <summary>The latest report of each broker. Only the leading manager has them.</summary>
    internal BrokerReports Reports { get; }

    internal Func<string> ClusterId { get; }

    internal bool HasBegun => _log is not null;

    internal StreamsMetadata Metadata => _machine.Current;

    internal GroupCoordinator Groups { get; }

    internal TransactionCoordinator Transactions { get; }

    internal CoordinatorState Coordinator => _groupTable.Current;

    internal PartitionMover Mover { get; }

    internal TopicCalls Topics { get; }

    private TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Starts the service with the opened Raft groups.</summary>
    public void Start(ReplicaGroup metadata, ReplicaGroup coordinator) => Start(
        new MetadataLog(
            () => metadata.Status is var status ? (status.IsReady, status.Term, status.AppliedIndex) : default,
            async (command, ct) => await metadata.ProposeAsync(command, ct)),
        new CoordinatorLog(
            () => coordinator.Status is { IsReady: true } status ? status.Term : null,
            (command, term) => coordinator.ProposeAsync(command, term),
            () => coordinator.ReadIndexAsync()));

    internal void Start(MetadataLog log, CoordinatorLog coordinator)
    {
        Groups.Begin(coordinator);
        Transactions.Begin(coordinator);
        _log = log;
        _ticker.Change(Period, Period);
    }

    /// <summary>The brokers that are alive, as far as this manager knows. It needs no quorum.</summary>
    public StreamsRecords LiveBrokers() =>
        new() { Records = { Metadata.Brokers.Values.Where(static b => b.Record.IsAlive).Select(static b => b.ToRecord()) } };

    /// <summary>The replicated state, for a backup of the cluster.</summary>
    public StreamsBackup BackUp()
    {
        var backup = new StreamsBackup { Index = _log?.Status().AppliedIndex ?? 0 };
        backup.Records.AddRange(_machine.Current.ToRecords());
        backup.Groups.AddRange(GroupTable.ToCommands(_groupTable.Current));
        return backup;
    }

    public async ValueTask DisposeAsync()
    {
        await _ticker.DisposeAsync();
        Transactions.Stop();
        EndSessions();
    }

    internal Action Follow(Action<StreamsRecords> follower, Action<StreamsMetadata> begin) => _machine.Follow(follower, begin);

    internal Task<Outcome> ProposeAsync(StreamsCommand command, CancellationToken ct) => _machine.ProposeAsync(_log!.Append, command, ct);

    // A client may use a new topic immediately, through any broker, so all brokers must know it before the response is sent.
    internal async Task<Outcome> ProposeAndSpreadAsync(StreamsCommand command, CancellationToken ct)
    {
        if (Metadata.Level < StreamsLevel.Third
            && (command.Acls ?? command.Rights)?.Add.Any(static a => a.Resource == (int)StreamsResource.TransactionalId) == true)
        {
            // Managers of Skep 0.2.0 would reject the command that the others apply.
            return new Outcome(KafkaError.InvalidRequest, "ACLs on transactional ids require that all managers and brokers are upgraded");
        }

        Outcome outcome = await ProposeAsync(command, ct);
        await Task.WhenAll(Sessions().Select(static s => s.WaitAsync())).WaitAsync(SpreadTimeout, _time, ct)
            .Quietly();
        return outcome;
    }

    internal async Task<KafkaAnswer> HandleAsync(KafkaCall call)
    {
        var response = new KafkaAnswer { Id = call.Id };
        try
        {
            if (call.Query is { } query)
            {
                response.Verdict = await Transactions.QueryAsync(query);
            }
            else
            {
                response.Body = UnsafeByteOperations.UnsafeWrap(await _transactionCalls.HandleAsync(call)
                    ?? await Topics.HandleAsync(call)
                    ?? await _groupCalls.HandleAsync(call)
                    ?? await _assignedGroupCalls.HandleAsync(call)
                    ?? await _quotas.HandleAsync(call)
                    ?? await _moves.HandleAsync(call)
                    ?? await _access.HandleAsync(call) ?? default);
            }
        }
        catch (Exception e) when (e is NotLeaderException or ProposalLostException or LogFullException or ObjectDisposedException)
        {
            // The client retries after an empty response.
        }
        catch (Exception e)
        {
            LogFailed(_logger, call.ApiKey, e);
        }

        response.Index = _groupTable.Current.Index;
        return response;
    }

    // A client can commit any number.
    private long HighestCommitted(PartitionId partition) => _groupTable.Groups.Values
        .Select(group => group.Offsets.GetValueOrDefault(partition)?.Offset ?? 0)
        .Where(static offset => offset <= Api.VolumeBackups.MaxSkippedOffsets).Append(0).Max();

    private async Task<long> TakeProducerIdAsync() => (await ProposeAsync(new StreamsCommand { TakeProducerIds = 1 }, default)).Number;

    [LoggerMessage(EventId = 2602, Level = LogLevel.Error, Message = "A Kafka request with API key {ApiKey} failed")]
    private static partial void LogFailed(ILogger logger, int apiKey, Exception error);
}
