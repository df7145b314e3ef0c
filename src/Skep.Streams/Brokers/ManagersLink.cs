using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>What a broker does with what the managers say.</summary>
internal interface IManagersListener
{
    /// <summary>What the broker says at its start, with the epoch in which it serves; 0 at its first one.</summary>
    BrokerStart Start { get; }

    /// <summary>The managers have registered the broker. It forgets what they said before that.</summary>
    /// <returns>Whether this is a new start, so that the managers are to be told when it is stored.</returns>
    bool OnStarted(BrokerIdentity self);

    /// <summary>The metadata have changed.</summary>
    void OnMetadata(StreamsMetadata metadata);
}

/// <summary>
/// The broker's connection to the managers' leader, by any manager. It is made again whenever it breaks, and requests of clients that were
/// under way are sent again where that does no harm.
/// </summary>
internal sealed partial class ManagersLink : IAsyncDisposable
{
    private const int MostWaiting = 10_000;
    private static readonly TimeSpan AlivePeriod = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StartPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestRebalance = TimeSpan.FromMinutes(30);

    // Calls of groups and changes of settings come to the same when they are repeated. A creation of a topic may then find the topic there
    // already, as when the client itself repeats it.
    private static readonly HashSet<int> Repeatable =
    [
        ApiKeys.OffsetCommit, ApiKeys.OffsetFetch, ApiKeys.JoinGroup, ApiKeys.Heartbeat, ApiKeys.LeaveGroup, ApiKeys.SyncGroup,
        ApiKeys.DescribeGroups, ApiKeys.ListGroups, ApiKeys.CreateTopics, ApiKeys.InitProducerId, ApiKeys.AlterConfigs,
        ApiKeys.IncrementalAlterConfigs, ApiKeys.OffsetDelete, ApiKeys.AlterPartitionReassignments, ApiKeys.ListPartitionReassignments,
    ];

    private readonly Func<bool, (CallInvoker Invoker, IDisposable Channel)> _connect;
    private readonly IManagersListener _listener;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<long, PendingCall> _calls = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Channel<BrokerMessage>? _out;
    private Task _running = Task.CompletedTask;
    private StreamsMetadata _metadata = StreamsMetadata.Empty;
    private long _lastCall;

    /// <param name="connect">Connects to a manager, another one after each failure.</param>
    /// <param name="listener">The broker.</param>
    /// <param name="logger">Where messages go.</param>
    public ManagersLink(Func<bool, (CallInvoker Invoker, IDisposable Channel)> connect, IManagersListener listener, ILogger logger) =>
        (_connect, _listener, _logger) = (connect, listener, logger);

    public void Start() => _running = Task.Run(RunAsync);

    /// <summary>Sends a message, if there is a connection.</summary>
    public void Send(BrokerMessage message) => _out?.Writer.TryWrite(message);

    /// <summary>Has the managers answer a client's request.</summary>
    /// <returns>The answer's body; empty if there is none.</returns>
    public async Task<ReadOnlyMemory<byte>> AskAsync(KafkaCall call)
    {
        if (_calls.Count >= MostWaiting)
        {
            return default;
        }

        call.Id = Interlocked.Increment(ref _lastCall);
        var pending = new PendingCall(call);
        _calls[call.Id] = pending;
        Send(new BrokerMessage { Call = call });
        try
        {
            // A client that joins a group waits for the others; it says itself when it gives up.
            TimeSpan patience = call.ApiKey is ApiKeys.JoinGroup or ApiKeys.SyncGroup ? LongestRebalance : Patience;
            return await pending.Answer.Task.WaitAsync(patience, _ending.Token);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            return default;
        }
        finally
        {
            _calls.TryRemove(call.Id, out _);
        }
    }

    /// <summary>Gives the leaderships away; returns when others have them, or after some seconds.</summary>
    public async Task StopAsync()
    {
        Send(new BrokerMessage { Stopping = true });
        if (_out is not null)
        {
            await _stopped.Task.WaitAsync(StartPatience).Quietly();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _running.Quietly();
        _ending.Dispose();
    }

    // Partitions have no new leader before their brokers are back. All brokers together try some 200 times a second.
    private static TimeSpan LongestPause(int brokers) => TimeSpan.FromMilliseconds(Math.Clamp(5 * brokers, 100, 500));

    private async Task RunAsync()
    {
        string told = "";
        for (int failures = 1; !_ending.IsCancellationRequested; failures++)
        {
            try
            {
                await ServeAsync(wasGood: failures == 1, () => (failures, told) = (0, ""));
            }
            catch (Exception e) when (e is RpcException or IOException or TimeoutException or InvalidOperationException
                or OperationCanceledException)
            {
                if (_ending.IsCancellationRequested)
                {
                    return;
                }

                string reason = e is RpcException rpc ? rpc.Status.Detail : e.Message;
                if (reason != told)
                {
                    told = reason;
                    LogBroken(_logger, reason);
                }
            }

            _out = null;
            TimeSpan pause = Backoff.After(Math.Max(failures, 1), FirstPause, LongestPause(_metadata.Brokers.Count));
            await Task.Delay(pause, _ending.Token);
        }
    }

    private async Task ServeAsync(bool wasGood, Action onStarted)
    {
        (CallInvoker invoker, IDisposable channel) = _connect(wasGood);
        using IDisposable closing = channel;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(_ending.Token);
        ending.CancelAfter(StartPatience);
        using AsyncDuplexStreamingCall<BrokerMessage, ManagersMessage> call =
            new StreamsManagers.StreamsManagersClient(invoker).Serve(cancellationToken: ending.Token);
        await call.RequestStream.WriteAsync(new BrokerMessage { Start = _listener.Start }, ending.Token);
        if (!await call.ResponseStream.MoveNext(ending.Token) || call.ResponseStream.Current.Started
            is not { } started)
        {
            throw new IOException("the managers did not register this broker");
        }

        ending.CancelAfter(Timeout.InfiniteTimeSpan);
        onStarted();
        var output = Channel.CreateUnbounded<BrokerMessage>(new UnboundedChannelOptions { SingleReader = true });
        if (_listener.OnStarted(new BrokerIdentity(started.Broker, started.Epoch, started.ClusterId)))
        {
            output.Writer.TryWrite(new BrokerMessage { Serving = started.Epoch });
        }

        _out = output;
        SendAgain();
        Task sending = SendAsync(output.Reader, call.RequestStream, ending.Token);
        try
        {
            while (await call.ResponseStream.MoveNext(ending.Token))
            {
                Take(call.ResponseStream.Current);
            }
        }
        finally
        {
            await ending.CancelAsync();
            await sending.Quietly();
        }
    }

    private void SendAgain()
    {
        foreach (PendingCall pending in _calls.Values.OrderBy(static c => c.Call.Id))
        {
            if (!pending.IsSent || Repeatable.Contains(pending.Call.ApiKey))
            {
                Send(new BrokerMessage { Call = pending.Call });
            }
            else
            {
                pending.Answer.TrySetResult(default);
            }
        }
    }

    private async Task SendAsync(ChannelReader<BrokerMessage> from, IClientStreamWriter<BrokerMessage> to, CancellationToken ct)
    {
        while (true)
        {
            using var pause = CancellationTokenSource.CreateLinkedTokenSource(ct);
            pause.CancelAfter(AlivePeriod);
            bool hasMessage = true;
            try
            {
                await from.WaitToReadAsync(pause.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                hasMessage = false;
            }

            if (!hasMessage)
            {
                await to.WriteAsync(new BrokerMessage { Alive = true }, ct);
            }

            while (from.TryRead(out BrokerMessage? message))
            {
                if (message.Call is { } call && _calls.TryGetValue(call.Id, out PendingCall? pending))
                {
                    pending.IsSent = true;
                }

                await to.WriteAsync(message, ct);
            }
        }
    }

    private void Take(ManagersMessage message)
    {
        switch (message.MessageCase)
        {
            case ManagersMessage.MessageOneofCase.Records:
                _metadata = _metadata.With(message.Records);
                if (!message.Records.IsPart)
                {
                    _listener.OnMetadata(_metadata);
                    Outgoing.Send();
                    Send(new BrokerMessage { Seen = message.Records.Number });
                }

                break;
            case ManagersMessage.MessageOneofCase.Answer:
                if (_calls.TryGetValue(message.Answer.Id, out PendingCall? call))
                {
                    call.Answer.TrySetResult(message.Answer.Body.Memory);
                }

                break;
            case ManagersMessage.MessageOneofCase.Stopped:
                _stopped.TrySetResult();
                break;
            default:
                break;
        }
    }

    // A request whose answer is awaited.
    private sealed class PendingCall(KafkaCall call)
    {
        public KafkaCall Call => call;

        public TaskCompletionSource<ReadOnlyMemory<byte>> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Whether managers may have got it.</summary>
        public bool IsSent { get; set; }
    }

    [LoggerMessage(EventId = 2612, Level = LogLevel.Information,
        Message = "The broker has no connection to the managers, and connects again: {Reason}")]
    private static partial void LogBroken(ILogger logger, string reason);
}
