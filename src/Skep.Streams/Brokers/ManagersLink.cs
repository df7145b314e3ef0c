using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>The broker's callbacks for messages from the managers.</summary>
internal interface IManagersListener
{
    /// <summary>The broker's start message, with the epoch in which it serves; 0 on its first start.</summary>
    BrokerStart Start { get; }

    /// <summary>Whether the broker's disk has failed, so that it only reports its faults.</summary>
    bool HasFailed { get; }

    /// <summary>Whether the broker is stuck on its disk, so that the managers should fence it.</summary>
    bool IsStuck { get; }

    /// <summary>The managers have registered the broker. It discards earlier metadata.</summary>
    /// <returns>Whether this is a new start, which must be confirmed to the managers once it is stored.</returns>
    bool OnStarted(BrokerIdentity self);

    /// <summary>The metadata have changed.</summary>
    void OnMetadata(StreamsMetadata metadata);

    /// <summary>The coordinator has added partitions to a transaction.</summary>
    void OnAnnounced(AnnouncedTransaction transaction);

    /// <summary>The coordinator has decided a transaction.</summary>
    void OnMarkers(WriteMarkers request);

    void OnReadLatest(ReadLatest request);

    void OnCopy(CopyRecords request);
}

/// <summary>
/// The broker's connection to the leading manager, through any manager. It reconnects when it breaks, and resends in-flight client requests
/// that are idempotent.
/// </summary>
internal sealed partial class ManagersLink : IAsyncDisposable
{
    private const int MaxWaiting = 10_000;
    private const int MaxChangesAtOnce = 1_000;

    // The managers send a heartbeat every 400 ms, and fence a broker after 4 s. By then it has reached them through another manager.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan FencingTime = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan MaxStartTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxRebalanceTime = TimeSpan.FromMinutes(30);

    // Group requests, transaction requests and config changes are idempotent. A repeated CreateTopics may find that the topic exists, as
    // when the client itself retries.
    private static readonly HashSet<int> Repeatable =
    [
        ApiKeys.OffsetCommit, ApiKeys.OffsetFetch, ApiKeys.JoinGroup, ApiKeys.Heartbeat, ApiKeys.LeaveGroup, ApiKeys.SyncGroup,
        ApiKeys.DescribeGroups, ApiKeys.ListGroups, ApiKeys.CreateTopics, ApiKeys.InitProducerId, ApiKeys.AlterConfigs,
        ApiKeys.IncrementalAlterConfigs, ApiKeys.OffsetDelete, ApiKeys.AlterPartitionReassignments, ApiKeys.ListPartitionReassignments,
        ApiKeys.AddPartitionsToTxn, ApiKeys.AddOffsetsToTxn, ApiKeys.TxnOffsetCommit, ApiKeys.EndTxn, ApiKeys.ListTransactions,
        ApiKeys.DescribeTransactions,
    ];

    private readonly Func<bool, (CallInvoker Invoker, IDisposable Channel)> _connect;
    private readonly IManagersListener _listener;
    private readonly BrokerFaults _faults;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<long, PendingCall> _calls = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManagersContact _contact = new(MaxSilence);
    private volatile bool _getsHeartbeats;
    private volatile ManagersConnection? _connection;
    private volatile ManagersConnection? _out;

    // A connection that fell silent stays open until the next one works: the managers treat a closed one as a sign that the broker died.
    private ManagersConnection? _silent;
    private Task _running = Task.CompletedTask;
    private StreamsMetadata _metadata = StreamsMetadata.Empty;
    private long _lastCall;

    // The number of the last change that the broker has not applied yet, and whether more must come before it can.
    private long? _unseen;
    private bool _isPartial;

    /// <param name="connect">Connects to a manager, another one after each failure.</param>
    /// <param name="faults">Records unexpected errors.</param>
    public ManagersLink(
        Func<bool, (CallInvoker Invoker, IDisposable Channel)> connect, IManagersListener listener, BrokerFaults faults, TimeProvider time,
        ILogger logger) => (_connect, _listener, _faults, _time, _logger) = (connect, listener, faults, time, logger);

    /// <summary>Whether the broker has a session with the leading manager.</summary>
    public bool IsConnected => _out is not null;

    /// <summary>Whether the managers may have fenced the broker, and given its partitions new leaders, without its knowledge.</summary>
    public bool MayBeFenced => !IsConnected || (_getsHeartbeats && !_contact.IsCurrent(Now));

    /// <summary>How long the managers have been silent. Those of Skep 0.2.0 send no heartbeats, so their connection counts.</summary>
    public TimeSpan Silence => (IsConnected && !_getsHeartbeats) || _contact.LastHeard is not { } heard ? TimeSpan.Zero : Now - heard;

    /// <summary>Whether the managers have no quorum, or have fenced this broker by now.</summary>
    public bool IsUnreachable => Silence >= FencingTime;

    private TimeSpan Now => _time.GetElapsedTime(0);

    public void Start() => _running = RunAsync(_ending.Token);

    /// <summary>Sends a message, if there is a connection.</summary>
    /// <returns>Whether there is one.</returns>
    public bool Send(BrokerMessage message) => !_listener.IsStuck && _out?.Send(message) == true;

    /// <summary>Reconnects, to send the managers a current start message.</summary>
    public void Reconnect() => _connection?.Abort();

    /// <summary>Forwards a client's request to the managers.</summary>
    /// <returns>The response's body; empty if there is none.</returns>
    public async Task<ReadOnlyMemory<byte>> ForwardAsync(KafkaCall call) => (await CallAsync(call))?.Body.Memory ?? default;

    /// <summary>Asks the transaction coordinator.</summary>
    /// <returns>A response with a verdict; null if the coordinator is unavailable.</returns>
    public async Task<KafkaAnswer?> QueryAsync(TransactionQuery query) =>
        await CallAsync(new KafkaCall { Query = query }) is { Verdict: not null } response ? response : null;

    /// <summary>Sends a request to the managers.</summary>
    /// <param name="abandoned">Drops the request unless it is sent already. Later, it could undo what its client has done since.</param>
    /// <returns>null if they do not respond.</returns>
    public async Task<KafkaAnswer?> CallAsync(KafkaCall call, CancellationToken abandoned = default)
    {
        if (_calls.Count >= MaxWaiting || (!IsConnected && IsUnreachable))
        {
            return null;
        }

        call.Id = Interlocked.Increment(ref _lastCall);
        var pending = new PendingCall(call);
        _calls[call.Id] = pending;
        Send(new BrokerMessage { Call = call });
        using CancellationTokenRegistration dropping = abandoned.Register(() => pending.Response.TrySetResult(null));
        try
        {
            // A client that joins a group waits for the other members, and has its own timeout.
            TimeSpan timeout = call.Query is not null ? QueryTimeout
                : call.ApiKey is ApiKeys.JoinGroup or ApiKeys.SyncGroup ? MaxRebalanceTime
                : Timeout;
            return await pending.Response.OrNullAfterAsync(timeout, _time, _ending.Token);
        }
        finally
        {
            _calls.TryRemove(call.Id, out _);
        }
    }

    /// <summary>Gives up the requests in flight, so that their clients try another broker.</summary>
    public void FailCalls()
    {
        foreach ((_, PendingCall pending) in _calls)
        {
            pending.Response.TrySetResult(null);
        }
    }

    /// <summary>Hands over all leaderships; completes when other brokers have them, or after a few seconds.</summary>
    public async Task StopAsync()
    {
        if (Send(new BrokerMessage { Stopping = true }))
        {
            await _stopped.Task.WaitAsync(StopTimeout, _time).Quietly();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _ending.Cancel();
        await _running;
        _ending.Dispose();
    }

    // Partitions have no new leader before their brokers are back. All brokers together retry about 200 times per second.
    private static TimeSpan MaxPause(int brokers) => TimeSpan.FromMilliseconds(Math.Clamp(5 * brokers, 100, 500));

    private async Task RunAsync(CancellationToken ct)
    {
        await Task.Yield();
        using CancellationTokenRegistration ending = ct.Register(Reconnect);
        string logged = "";
        int timeouts = 0;
        for (int failures = 1; !ct.IsCancellationRequested; failures++)
        {
            try
            {
                // One frozen manager and its forwarders cost two short timeouts. More of them mean that the managers are slow.
                TimeSpan deadline = Backoff.After(timeouts, MaxSilence, MaxStartTimeout);
                await ServeAsync(wasGood: failures == 1 && timeouts == 0, deadline, () => (failures, timeouts, logged) = (0, 0, ""), ct);
            }
            catch (Exception e) when (e is RpcException or IOException or TimeoutException or OperationCanceledException)
            {
                string reason = e is RpcException rpc ? rpc.Status.Detail : e.Message;
                if (reason != logged && !ct.IsCancellationRequested)
                {
                    LogBroken(_logger, logged = reason);
                }

                timeouts += e is TimeoutException ? 1 : 0;
                if (e is TimeoutException && _out is { } silent)
                {
                    silent.StopHeartbeats();
                    (_silent, _connection) = (silent, null);
                }
            }
            catch (Exception e)
            {
                failures = Math.Max(failures, 10);
                _faults.Unexpected("the connection to the managers", e);
            }

            _connection?.Dispose();
            (_connection, _out) = (null, null);
            TimeSpan pause = Backoff.After(Math.Max(failures, 1), FirstPause, MaxPause(_metadata.Brokers.Count));
            await Task.Delay(pause, _time, ct).Quietly();
        }

        _silent?.Dispose();
    }

    private async Task ServeAsync(bool wasGood, TimeSpan startTimeout, Action onStarted, CancellationToken ct)
    {
        BrokerStart start = _listener.Start;
        ManagersConnection connection = _connection = new ManagersConnection(_connect(wasGood), start, NoteSending, _time);
        ct.ThrowIfCancellationRequested();
        BrokerStarted started = await RegisterAsync(connection, startTimeout);
        _silent?.Dispose();
        _silent = null;
        if (start.HasFailed && !started.SendsHeartbeats)
        {
            // Managers of Skep 0.2.0 accept no reports from a broker that does not serve.
            await Task.Delay(Timeout, _time, ct);
            return;
        }

        try
        {
            if (!start.HasFailed && _listener.OnStarted(new BrokerIdentity(started.Broker, started.Epoch, started.ClusterId)))
            {
                connection.Send(new BrokerMessage { Serving = started.Epoch });
            }
        }
        catch (IOException e) when (!_listener.HasFailed)
        {
            // Each registration is a command in the managers' log.
            await Task.Delay(MaxStartTimeout, _time, ct);
            throw new IOException($"its epoch cannot be stored: {e.Message}", e);
        }

        onStarted();
        connection.StartHeartbeats(() => !_listener.IsStuck);
        _getsHeartbeats = started.SendsHeartbeats;
        _out = connection;
        SendAgain();
        (_unseen, _isPartial) = (null, false);
        for (int taken = 1; start.HasFailed == _listener.HasFailed; taken++)
        {
            // Changes that come in a burst are applied together.
            Task<ManagersMessage> next = connection.ReceiveAsync(
                started.SendsHeartbeats ? MaxSilence : System.Threading.Timeout.InfiniteTimeSpan);
            if (!next.IsCompletedSuccessfully || taken % MaxChangesAtOnce == 0)
            {
                ApplyMetadata();
            }

            Take(await next);
            _contact.Hear(Now);
        }
    }

    private static async Task<BrokerStarted> RegisterAsync(ManagersConnection connection, TimeSpan timeout)
    {
        ManagersMessage response = await connection.ReceiveAsync(timeout);
        if (response.ConfirmStart)
        {
            connection.Send(new BrokerMessage { StartConfirmed = true });
            response = await connection.ReceiveAsync(timeout);
        }

        return response.Started ?? throw new IOException("the managers did not register this broker");
    }

    private void NoteSending(BrokerMessage message)
    {
        if (message.Call is { } call && _calls.TryGetValue(call.Id, out PendingCall? pending))
        {
            pending.IsSent = true;
        }
    }

    private void SendAgain()
    {
        foreach (PendingCall pending in _calls.Values.Where(static c => !c.Response.Task.IsCompleted).OrderBy(static c => c.Call.Id))
        {
            if (!pending.IsSent || pending.Call.Query is not null || Repeatable.Contains(pending.Call.ApiKey))
            {
                Send(new BrokerMessage { Call = pending.Call });
            }
            else
            {
                pending.Response.TrySetResult(default);
            }
        }
    }

    private void ApplyMetadata()
    {
        if (_unseen is { } number && !_isPartial)
        {
            _unseen = null;
            using (Outgoing.Defer())
            {
                _listener.OnMetadata(_metadata);
            }

            Send(new BrokerMessage { Seen = number });
        }
    }

    private void Take(ManagersMessage message)
    {
        switch (message.MessageCase)
        {
            case ManagersMessage.MessageOneofCase.Records:
                _metadata = _metadata.With(message.Records);
                (_unseen, _isPartial) = (message.Records.Number, message.Records.IsPart);
                break;
            case ManagersMessage.MessageOneofCase.Answer:
                ApplyMetadata();
                if (_calls.TryGetValue(message.Answer.Id, out PendingCall? call))
                {
                    call.Response.TrySetResult(message.Answer);
                }

                break;
            case ManagersMessage.MessageOneofCase.Announced:
                ApplyMetadata();
                _listener.OnAnnounced(message.Announced);
                break;
            case ManagersMessage.MessageOneofCase.Markers:
                ApplyMetadata();
                _listener.OnMarkers(message.Markers);
                break;
            case ManagersMessage.MessageOneofCase.Latest:
                _listener.OnReadLatest(message.Latest);
                break;
            case ManagersMessage.MessageOneofCase.Copy:
                ApplyMetadata();
                _listener.OnCopy(message.Copy);
                break;
            case ManagersMessage.MessageOneofCase.Stopped:
                ApplyMetadata();
                _stopped.TrySetResult();
                break;
            default:
                break;
        }
    }

    // A request that awaits its response.
    private sealed class PendingCall(KafkaCall call)
    {
        public KafkaCall Call => call;

        public TaskCompletionSource<KafkaAnswer?> Response { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Whether the managers may have received it.</summary>
        public bool IsSent { get; set; }
    }

    [LoggerMessage(EventId = 2612, Level = LogLevel.Information,
        Message = "The broker is disconnected from the managers, and is reconnecting: {Reason}")]
    private static partial void LogBroken(ILogger logger, string reason);
}
