using System.Collections.Concurrent;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Raft;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>A broker's session with the leading manager: the broker registers, sends heartbeats, and receives metadata changes.</summary>
internal sealed class BrokerSession : IDisposable
{
    // Each partition of a broker that returns is a change of its own.
    private const int MaxWaiting = 65_536;
    private const int MaxRecords = 5_000;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromSeconds(30);
    private static readonly WriteOptions MoreFollows = new(WriteFlags.BufferHint);

    private readonly StreamsService _managers;
    private readonly Channel<ManagersMessage> _out = Channel.CreateBounded<ManagersMessage>(MaxWaiting);
    private readonly ConcurrentDictionary<PartitionId, bool> _proposing = [];
    private readonly ConcurrentDictionary<long, TaskCompletionSource<BrokerMessage?>> _requests = [];
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _ending;
    private readonly CancellationToken _ended;
    private readonly RecordParts _copiedParts = new();
    private Action _unfollow = static () => { };
    private readonly Lock _gate = new();
    private int _broker;
    private long _epoch;
    private bool _isStopping;
    private volatile bool _hasStarted;
    private long _lastRequest;
    private long _sent;
    private long _seen;
    private TaskCompletionSource _hasSeen = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public BrokerSession(StreamsService managers, TimeProvider time, CancellationToken ct)
    {
        (_managers, _time, _ending) = (managers, time, CancellationTokenSource.CreateLinkedTokenSource(ct));
        _ended = _ending.Token;
    }

    /// <summary>Serves the broker until it goes away.</summary>
    /// <param name="from">Its messages.</param>
    /// <param name="to">Receives the managers' messages.</param>
    /// <exception cref="RpcException">The first message is not a start message, or the broker is refused.</exception>
    public async Task RunAsync(string nodeId, IAsyncStreamReader<BrokerMessage> from, IServerStreamWriter<ManagersMessage> to)
    {
        if (!await from.MoveNext(_ending.Token) || from.Current.Start is not { } start)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "a broker's first message must be a start message"));
        }

        await BeginAsync(nodeId, start, from, to);
        Task sending = SendAsync(to);
        try
        {
            while (await from.MoveNext(_ending.Token))
            {
                if (!_isStopping)
                {
                    _managers.Hear(_broker, _epoch, this);
                }

                await TakeAsync(from.Current);
                if (!_isStopping && !IsAlive)
                {
                    throw new RpcException(new Status(
                        StatusCode.Aborted, "this broker did not respond, so its partitions have new leaders; it must register again"));
                }
            }
        }
        finally
        {
            _managers.Lose(_broker, _epoch, this);
            _ending.Cancel();
            await sending.Quietly();
        }
    }

    // Whether the managers consider the broker alive. One that was frozen learns here that it was fenced.
    private bool IsAlive =>
        _managers.Metadata.Brokers.TryGetValue(_broker, out Broker? broker) && broker.Record.IsAlive && broker.Record.Epoch == _epoch;

    /// <summary>Confirms to the broker that this manager is still the leader.</summary>
    public void SendHeartbeat()
    {
        if (_hasStarted)
        {
            Send(new ManagersMessage { Alive = true });
        }
    }

    public void End()
    {
        try
        {
            _ending.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // It has ended by itself.
        }
    }

    /// <summary>Completes when the broker has applied everything sent to it, or has disconnected.</summary>
    public async Task WaitAsync()
    {
        long sent = Interlocked.Read(ref _sent);
        using CancellationTokenRegistration ending = _ended.Register(() => NoteSeen(long.MaxValue));
        while (true)
        {
            Task seen;
            lock (_gate)
            {
                if (_seen >= sent)
                {
                    return;
                }

                seen = _hasSeen.Task;
            }

            await seen;
        }
    }

    public void Announce(AnnouncedTransaction transaction) => Send(new ManagersMessage { Announced = transaction });

    /// <summary>Has the broker write markers, and returns the partitions that have committed theirs in time.</summary>
    public async Task<IReadOnlyList<PartitionKey>> WriteMarkersAsync(WriteMarkers request)
    {
        request.Id = Interlocked.Increment(ref _lastRequest);
        return (await RequestAsync(request.Id, new() { Markers = request }, RequestTimeout))?.Markers?.Partitions ?? [];
    }

    /// <summary>Null if the broker does not respond in time. One of 0.2.0 never does.</summary>
    public async Task<LatestRecords?> ReadLatestAsync(PartitionKey partition)
    {
        long id = Interlocked.Increment(ref _lastRequest);
        return (await RequestAsync(id, new() { Latest = new() { Id = id, Partition = partition } }, RequestTimeout))?.Latest;
    }

    /// <summary>Null if the broker does not respond in time.</summary>
    public async Task<CopiedRecords?> CopyAsync(CopyRecords request, CancellationToken ct)
    {
        // A response may arrive in a later session, even at another manager.
        long id = Random.Shared.NextInt64(int.MaxValue, long.MaxValue);
        (List<ByteString> ahead, ByteString last) = RecordParts.Split(request.Batches.Memory);
        ahead.ForEach(part => Send(new ManagersMessage { Copy = new() { Id = id, Batches = part, IsPart = true } }));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, _ended);
        return (await RequestAsync(id, new() { Copy = new(request) { Id = id, Batches = last } }, CopyTimeout, either.Token))?.Copied;
    }

    private async Task<BrokerMessage?> RequestAsync(long id, ManagersMessage request, TimeSpan timeout, CancellationToken ct = default)
    {
        TaskCompletionSource<BrokerMessage?> responded = _requests[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Send(request);
        BrokerMessage? response = await responded.OrNullAfterAsync(timeout, _time, ct);
        _requests.TryRemove(id, out _);
        return response;
    }

    public void Dispose()
    {
        _unfollow();
        _ending.Dispose();
    }

    // A broker whose connection broke resumes, unless it was fenced. Then it registers again, as after a crash.
    private async Task BeginAsync(
        string nodeId, BrokerStart start, IAsyncStreamReader<BrokerMessage> from, IServerStreamWriter<ManagersMessage> to)
    {
        _managers.Admit(nodeId, start);
        Broker? known = _managers.Metadata.Brokers.Values.FirstOrDefault(b => b.NodeId == nodeId);
        if (start.HasFailed && known is not null)
        {
            // It stays connected, so that the status can show its faults.
            (_broker, _epoch, _isStopping) = (known.Id, known.Record.Epoch, true);
            if (known.Record.IsAlive)
            {
                await ConfirmAsync(start, from, to);
                await ProposeAsync(new StreamsCommand { Miss = new BrokerEpoch { Broker = _broker, Epoch = _epoch } });
            }
        }
        else if (known is { Record.IsAlive: true } && start.Epoch > 0 && known.Record.Epoch == start.Epoch)
        {
            (_broker, _epoch) = (known.Id, start.Epoch);
        }
        else
        {
            var registration = new StartBroker { NodeId = nodeId, Start = start, ServedEpoch = known?.Record.ServedEpoch ?? 0 };
            await ConfirmAsync(start, from, to);
            (_broker, _epoch) = await RegisterAsync(registration, known?.Record.Epoch);
        }

        _managers.Connect(_broker, _epoch, this);
        Send(new ManagersMessage
        {
            Started = new BrokerStarted { Broker = _broker, Epoch = _epoch, ClusterId = _managers.ClusterId(), SendsHeartbeats = true },
        });
        _hasStarted = true;
        _unfollow = _managers.Follow(
            changes => Send(new StreamsRecords { IsWhole = changes.IsWhole, Records = { changes.Records } }), SendAll);
    }

    // A frozen manager may forward a start message long after the broker has given up on it, and has registered through another one.
    // The message would then describe an older data directory, which counts as lost data.
    private async Task ConfirmAsync(BrokerStart start, IAsyncStreamReader<BrokerMessage> from, IServerStreamWriter<ManagersMessage> to)
    {
        if (start.Level < StreamsLevel.Fourth)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(ConfirmationTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _ended);
        await to.WriteAsync(new ManagersMessage { ConfirmStart = true }, either.Token);
        bool hasResponded = await from.MoveNext(either.Token);
        if (!hasResponded || !from.Current.StartConfirmed)
        {
            throw new IOException("the broker did not confirm its start message");
        }
    }

    private async Task<(int Broker, long Epoch)> RegisterAsync(StartBroker registration, long? epochBeforeConfirmation)
    {
        await _managers.SetInitialLevelAsync(registration.Start.Level, _ending.Token);

        // The rules refuse an overtaken registration only from the fourth feature level on. The served epoch would not show one here,
        // because the command that raises it may be in flight.
        long? epoch = _managers.Metadata.Brokers.Values.FirstOrDefault(b => b.NodeId == registration.NodeId)?.Record.Epoch;
        Outcome outcome = epoch == epochBeforeConfirmation
            ? await _managers.ProposeAsync(new StreamsCommand { StartBroker = registration }, _ending.Token)
            : StreamsRules.Overtaken;
        outcome.ThrowIfRefused();
        return ((int)outcome.Number, outcome.Epoch);
    }

    private void SendAll(StreamsMetadata now)
    {
        StreamsRecord[][] parts = [.. now.ToRecords().Chunk(MaxRecords)];
        for (int i = 0; i < parts.Length; i++)
        {
            Send(new StreamsRecords { IsWhole = i == 0, IsPart = i < parts.Length - 1, Records = { parts[i] } });
        }
    }

    private async Task TakeAsync(BrokerMessage message)
    {
        switch (message.MessageCase)
        {
            case BrokerMessage.MessageOneofCase.Serving:
                await ProposeAsync(new StreamsCommand { Serve = new BrokerEpoch { Broker = _broker, Epoch = message.Serving } });
                break;
            case BrokerMessage.MessageOneofCase.Seen:
                NoteSeen(message.Seen);
                break;
            case BrokerMessage.MessageOneofCase.InSync:
                _ = ChangeInSyncAsync(message.InSync);
                break;
            case BrokerMessage.MessageOneofCase.Call when !_isStopping && !IsAlive:
                // The request has waited in the network while the broker was fenced, and its client has moved on.
                break;
            case BrokerMessage.MessageOneofCase.Call:
                _ = HandleAsync(message.Call);
                break;
            case BrokerMessage.MessageOneofCase.Markers or BrokerMessage.MessageOneofCase.Latest:
                _requests.GetValueOrDefault(message.Markers?.Id ?? message.Latest.Id)?.TrySetResult(message);
                break;
            case BrokerMessage.MessageOneofCase.Copied when _requests.GetValueOrDefault(message.Copied.Id) is { } request:
                TakeCopied(message, request);
                break;
            case BrokerMessage.MessageOneofCase.Disk:
                _managers.Measure(_broker, _epoch, message.Disk);
                break;
            case BrokerMessage.MessageOneofCase.Stopping:
                _isStopping = true;
                await ProposeAsync(new StreamsCommand { Miss = new BrokerEpoch { Broker = _broker, Epoch = _epoch } });
                Send(new ManagersMessage { Stopped = true });
                break;
            default:
                break;
        }
    }

    private void NoteSeen(long number)
    {
        lock (_gate)
        {
            _seen = Math.Max(_seen, number);
            _hasSeen.TrySetResult();
            _hasSeen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private void TakeCopied(BrokerMessage message, TaskCompletionSource<BrokerMessage?> request)
    {
        CopiedRecords copied = message.Copied;
        if (copied.IsPart)
        {
            _copiedParts.Add(copied.Id, copied.Batches);
            return;
        }

        copied.Batches = _copiedParts.Join(copied.Id, copied.Batches);
        request.TrySetResult(message);
    }

    private async Task ProposeAsync(StreamsCommand command)
    {
        try
        {
            await _managers.ProposeAsync(command, _ending.Token);
        }
        catch (Exception e) when (e is NotLeaderException or ProposalLostException or LogFullException or ObjectDisposedException
            or OperationCanceledException)
        {
            // The broker retries, or connects to another leader.
        }
    }

    // A leader repeats its proposal until it sees a change. With thousands of partitions, repetitions would flood the log.
    private async Task ChangeInSyncAsync(InSyncChange change)
    {
        var partition = new PartitionId(Wire.Id(change.Topic), change.Index);
        StreamsMetadata metadata = _managers.Metadata;
        bool isCurrent = metadata.StateOf(partition)?.Version == change.Version;
        InSyncChange? allowed = isCurrent ? _managers.Mover.StartComparison.Restrict(metadata, partition, change) : null;
        if (allowed is not null && _proposing.TryAdd(partition, true))
        {
            await ProposeAsync(new StreamsCommand { InSync = allowed });
            _proposing.TryRemove(partition, out _);
        }
    }

    private async Task HandleAsync(KafkaCall call) => Send(new ManagersMessage { Answer = await _managers.HandleAsync(call) });

    private void Send(StreamsRecords records)
    {
        records.Number = Interlocked.Increment(ref _sent);
        Send(new ManagersMessage { Records = records });
    }

    private void Send(ManagersMessage message)
    {
        if (!_out.Writer.TryWrite(message))
        {
            // The broker is not reading. It gets the full metadata when it reconnects.
            End();
        }
    }

    private async Task SendAsync(IServerStreamWriter<ManagersMessage> to)
    {
        while (await _out.Reader.WaitToReadAsync(_ending.Token))
        {
            while (_out.Reader.TryRead(out ManagersMessage? message))
            {
                to.WriteOptions = _out.Reader.TryPeek(out _) ? MoreFollows : null;
                await to.WriteAsync(message, _ending.Token);
            }
        }
    }
}
