using System.Collections.Concurrent;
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
using Skep.Streams.Transactions;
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

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan HeartbeatPeriod = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan MaxTickGap = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SpreadTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan InitialLevelTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ExpiryPeriod = TimeSpan.FromMinutes(10);

    private readonly StreamsMachine _machine = new();
    private readonly GroupTable _groupTable = new();
    private readonly GroupCalls _groupCalls;
    private readonly TransactionCalls _transactionCalls;
    private readonly AccessCalls _access;
    private readonly MoveCalls _moves;
    private readonly AssignedGroupCalls _assignedGroupCalls;
    private readonly QuotaCalls _quotas;
    private readonly BrokerWatch _watch = new();
    private readonly HashSet<BrokerSession> _sessions = [];

    // A broker that reconnects has two sessions for a while. This is the one that it last used.
    private readonly ConcurrentDictionary<int, BrokerSession> _latestSessions = [];
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly Func<ServerCallContext, string> _nodeOf;
    private readonly Func<string, bool?> _isReached;
    private readonly ILogger _logger;
    private readonly ITimer _ticker;
    private readonly long _start;
    private MetadataLog? _log;
    private TimeSpan _lastTick;
    private TimeSpan _lastHeartbeat;
    private int _isTicking;
    private ulong _term;
    private TimeSpan _ledSince;
    private bool _isMissing;
    private TimeSpan _lastExpiry;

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

    public override async Task Serve(
        IAsyncStreamReader<BrokerMessage> requestStream, IServerStreamWriter<ManagersMessage> responseStream, ServerCallContext context)
    {
        if (_log?.Status() is not { IsReady: true })
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this manager is not the leader for streams; try again"));
        }

        using var session = new BrokerSession(this, _time, context.CancellationToken);
        lock (_gate)
        {
            _sessions.Add(session);
        }

        try
        {
            await session.RunAsync(_nodeOf(context), requestStream, responseStream);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or NotLeaderException or ProposalLostException
            or LogFullException or ObjectDisposedException)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"the broker's session ended: {e.Message}"));
        }
        finally
        {
            lock (_gate)
            {
                _sessions.Remove(session);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ticker.DisposeAsync();
        Transactions.Stop();
        EndSessions();
    }

    internal void Connect(int broker, long epoch, BrokerSession session)
    {
        lock (_gate)
        {
            _watch.Connect(broker, epoch, session, Now);
        }
    }

    internal void Hear(int broker, long epoch, BrokerSession session)
    {
        lock (_gate)
        {
            _watch.Hear(broker, epoch, session, Now);
            _latestSessions[broker] = session;
        }
    }

    internal void Lose(int broker, long epoch, BrokerSession session)
    {
        lock (_gate)
        {
            _watch.Lose(broker, epoch, session, Now);
            _latestSessions.TryRemove(KeyValuePair.Create(broker, session));
        }
    }

    internal void Measure(int broker, long epoch, BrokerDisk disk)
    {
        Reports.Put(broker, epoch, disk);
        Rates.Note(broker, disk.HighWatermarks);
        Mover.Measure(broker, disk);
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

    /// <summary>
    /// Call it before a broker registers. A new cluster's first broker can be faster than its manager's report of its level, and would
    /// then tell clients that compaction and transactions need an upgrade.
    /// </summary>
    internal async Task SetInitialLevelAsync(int levelOfBroker, CancellationToken ct)
    {
        TimeSpan deadline = Now + InitialLevelTimeout;
        while (Metadata.Brokers.IsEmpty && LevelOfManagers() is null && Now < deadline)
        {
            await Task.Delay(Period, _time, ct);
        }

        int level = Math.Min(levelOfBroker, StreamsLevel.Wanted(Metadata, LevelOfManagers()));
        if (Metadata.Brokers.IsEmpty && level > Metadata.Level)
        {
            await ProposeAsync(new StreamsCommand { SetLevel = level }, ct);
        }
    }

    /// <summary>What a broker of 0.3.0 would ignore or refuse; null if the cluster uses nothing of that kind.</summary>
    internal string? FindUseOfFourthLevel() => Metadata switch
    {
        { Quotas.ByEntity.IsEmpty: false } => "quotas",
        { Defaults: var defaults } when defaults.Given.Keys.FirstOrDefault(ClusterDefaults.NeedsFourthLevel) is { } name => name,
        { Topics: var topics } when topics.Values.Any(static t => t.IsReplaced || RestoreRules.IsStaged(t.Name)) => "restored topics",
        { Topics: var topics } when topics.Values.Any(static t => t.Partitions.Any(static p => p.MinNextOffset > 0)) => "skipped offsets",
        { Mirrors: var mirrors } when mirrors.ByName.Values.Any(static m => m.Spec.Source.AllowsPlainWithoutTls) => "--sasl-plain-insecure",
        _ when Groups.Stored.Values.Any(static group => group.State?.AssignedMembers.Count > 0) => "group.protocol=consumer",
        _ when Transactions.Table.All.Values.Any(static id => id.Ended is not null || id.Open?.IsVersion2 == true) =>
            "transaction version 2",
        _ => null,
    };

    /// <summary>Null if the broker does not respond.</summary>
    internal async Task<CopiedRecords?> CopyAsync(int broker, CopyRecords request, CancellationToken ct) =>
        _latestSessions.GetValueOrDefault(broker) is { } session ? await session.CopyAsync(request, ct) : null;

    // A client can commit any number.
    private long HighestCommitted(PartitionId partition) => _groupTable.Groups.Values
        .Select(group => group.Offsets.GetValueOrDefault(partition)?.Offset ?? 0)
        .Where(static offset => offset <= Api.VolumeBackups.MaxSkippedOffsets).Append(0).Max();

    private async Task<long> TakeProducerIdAsync() => (await ProposeAsync(new StreamsCommand { TakeProducerIds = 1 }, default)).Number;

    private void Tick()
    {
        // Heartbeats do not wait for a tick that takes long.
        if (Now - _lastHeartbeat >= HeartbeatPeriod && _log!.Status().IsReady)
        {
            _lastHeartbeat = Now;
            Array.ForEach(Sessions(), static s => s.SendHeartbeat());
        }

        if (Interlocked.Exchange(ref _isTicking, 1) != 0)
        {
            return;
        }

        try
        {
            Lead();
        }
        catch (Exception e)
        {
            LogTickFailed(_logger, e);
        }
        finally
        {
            Volatile.Write(ref _isTicking, 0);
        }
    }

    private void Lead()
    {
        Groups.Tick();
        Transactions.Tick(Now);
        if (_log!.Status() is not { IsReady: true } status)
        {
            EndSessions();
            return;
        }

        (int Broker, long Epoch)[] missing;
        lock (_gate)
        {
            if (_term != status.Term)
            {
                (_term, _ledSince) = (status.Term, Now);
                _watch.Clear();
                Mover.Clear();
                Reports.Clear();
            }

            if (Now - _lastTick > MaxTickGap)
            {
                // This manager was paused or starved, so it cannot tell who else was silent.
                _watch.ResetTimeouts(Now);
            }

            _lastTick = Now;
            missing = _isMissing ? [] : [.. _watch.Missing(_machine.Current, SeemsGone, Now)];
            _isMissing |= missing.Length > 0;
        }

        if (missing.Length > 0)
        {
            _ = FenceAsync(missing);
        }

        Mover.Tick(_machine.Current, Now);
        if (Now - _lastExpiry > ExpiryPeriod)
        {
            _lastExpiry = Now;
            _ = Groups.ExpireAsync();
        }
    }

    // Brokers on workers connect through any manager. If all managers are up, the broker itself is gone.
    private bool SeemsGone(string nodeId) =>
        _isReached(nodeId) is { } isReached ? !isReached : Now - _ledSince > BrokerWatch.MaxSilence && _isReached("") == true;

    private async Task FenceAsync((int Broker, long Epoch)[] missing)
    {
        try
        {
            foreach ((int broker, long epoch) in missing)
            {
                LogFenced(_logger, broker, _machine.Current.Brokers[broker].NodeId);
                await ProposeAsync(new StreamsCommand { Miss = new BrokerEpoch { Broker = broker, Epoch = epoch } }, default);
            }
        }
        catch (Exception e) when (e is NotLeaderException or ProposalLostException or LogFullException or ObjectDisposedException)
        {
            // The next leader reaches the same decision.
        }
        finally
        {
            lock (_gate)
            {
                _isMissing = false;
            }
        }
    }

    private void EndSessions() => Array.ForEach(Sessions(), static s => s.End());

    private BrokerSession[] Sessions()
    {
        lock (_gate)
        {
            return [.. _sessions];
        }
    }

    // The brokers report their logs as soon as they learn that a partition has no leader.
    private async Task<StreamsCommand?> ElectLongestAsync(Guid topic, int index)
    {
        for (TimeSpan end = Now + BrokerWatch.MaxSilence; Now < end && Metadata.Find(topic) is { } known;)
        {
            if (Reports.ElectLongest(Metadata, known, index) is { } command)
            {
                return command;
            }

            await Task.Delay(Period, _time);
        }

        return null;
    }

    [LoggerMessage(EventId = 2603, Level = LogLevel.Error, Message = "Unexpected error in the streams controller loop; continuing")]
    private static partial void LogTickFailed(ILogger logger, Exception error);

    [LoggerMessage(
        EventId = 2601,
        Level = LogLevel.Warning,
        Message = "Broker {Broker} on node {Node} does not respond: electing new leaders for its partitions")]
    private static partial void LogFenced(ILogger logger, int broker, string node);

    [LoggerMessage(EventId = 2602, Level = LogLevel.Error, Message = "A Kafka request with API key {ApiKey} failed")]
    private static partial void LogFailed(ILogger logger, int apiKey, Exception error);
}
