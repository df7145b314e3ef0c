using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>The connection to a broker that leads partitions which this one follows. It reconnects for as long as there are any.</summary>
internal sealed partial class LeaderLink : ILeaderLink, IAsyncDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    // By then the managers have elected another leader, if this one is dead.
    private static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(6);

    private readonly LocalBroker _broker;
    private readonly BrokerIdentity _self;
    private readonly int _leader;
    private readonly MoveThrottle _throttle;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<PartitionId, Replica> _replicas = [];
    private readonly ConcurrentDictionary<Replica, bool> _paused = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly Task _running;
    private volatile FetchSender? _sender;

    /// <param name="self">This broker's identity.</param>
    /// <param name="leader">The other broker.</param>
    /// <param name="throttle">Limits the rate of partition moves.</param>
    public LeaderLink(LocalBroker broker, BrokerIdentity self, int leader, MoveThrottle throttle, ILogger logger)
    {
        (_broker, _self, _leader, _throttle, _logger) = (broker, self, leader, throttle, logger);
        _running = RunAsync(_ending.Token);
    }

    private FaultKey Unreachable => new(BrokerFault.Types.Kind.UnreachableLeader, Peer: _leader);

    private PeerPurpose Purpose => _broker.Metadata.Brokers.GetValueOrDefault(_leader)?.Start.Level switch
    {
        >= StreamsLevel.Fourth => PeerPurpose.FollowUncheckedStart,
        StreamsLevel.Third => PeerPurpose.FollowCompacted,
        StreamsLevel.Second => PeerPurpose.Follow,
        _ => PeerPurpose.Version1,
    };

    public void Add(Replica replica)
    {
        _replicas[replica.Id] = replica;
        replica.Follow(this);
    }

    public void Remove(Replica replica) => _replicas.TryRemove(replica.Id, out _);

    public void RequestFetch(Replica replica)
    {
        if (replica.IsCopying && _throttle.Wait() is { Ticks: > 0 } wait)
        {
            _ = FetchLaterAsync(replica, wait);
        }
        else
        {
            _sender?.RequestFetch(replica);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _ending.Cancel();
        await _running;
        _ending.Dispose();
    }

    private async Task RunAsync(CancellationToken ct)
    {
        await Task.Yield();
        TimeSpan lastGood = _broker.Now;
        for (int failures = 1; !ct.IsCancellationRequested; failures++)
        {
            string reason = "it closed the connection";
            try
            {
                using Stream stream = await _broker.DialAsync(_leader, ct);
                _broker.Suspect(_leader, false);
                await FollowAsync(stream, () => failures = 0, ct);
            }
            catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
            {
                reason = e.Message;
                LogBroken(_logger, _leader, reason);
            }
            catch (Exception e)
            {
                (reason, failures) = (e.Message, Math.Max(failures, 10));
                _broker.Faults.Unexpected($"the connection to broker {_leader}", e);
            }

            _sender = null;
            // The fault stays active even after that broker has resigned, so that the managers do not make it the leader again.
            if (failures == 0 || !_broker.Metadata.IsAlive(_leader))
            {
                lastGood = _broker.Now;
                _broker.Faults.Resolve(Unreachable, null);
            }
            else if (_broker.Now - lastGood > ReportAfter && !ct.IsCancellationRequested)
            {
                _broker.Faults.Raise(Unreachable, reason);
            }

            _broker.Suspect(_leader, !ct.IsCancellationRequested);
            await Task.Delay(Backoff.After(Math.Max(failures, 1), FirstPause, MaxPause), _broker.Time, ct).Quietly();
        }

        _broker.Faults.Resolve(Unreachable, null);
    }

    private async Task FollowAsync(Stream stream, Action onResponse, CancellationToken ct)
    {
        using var frames = new FrameReader(stream, PeerMessages.MaxFrameBytes);
        PeerPurpose purpose = Purpose;
        var sender = new FetchSender(stream, _self, purpose)
        {
            OnUnexpected = e => _broker.Faults.Unexpected($"the connection to broker {_leader}", e),
        };
        _sender = sender;
        _broker.Faults.Resolve(Unreachable, "it is connected again");
        using (Outgoing.Defer())
        {
            foreach (Replica replica in _replicas.Values)
            {
                sender.RequestFetch(replica);
            }
        }

        while (await frames.NextAsync(ct) is { } frame)
        {
            onResponse();
            if (purpose != Purpose)
            {
                // An upgraded leader has accepted the connection before its new level was known here.
                return;
            }

            using var outgoing = Outgoing.Defer();
            Take(frame, purpose);
        }
    }

    private void Take(ReadOnlyMemory<byte> frame, PeerPurpose purpose)
    {
        var reader = new KafkaReader(frame);
        while (reader.Left > 0)
        {
            (PartitionId partition, LeaderResponse response) = PeerMessages.ReadResponse(ref reader, _self.Id, _self.Epoch, purpose);
            ReadOnlyMemory<byte> records = reader.Bytes(isFlexible: false);
            if (!_replicas.TryGetValue(partition, out Replica? replica))
            {
                continue;
            }

            if (replica.IsCopying)
            {
                _throttle.Take(records.Length);
            }

            TimeSpan? pause = MaxPause;
            try
            {
                pause = replica.Take(response, records.Span);
            }
            catch (Exception e)
            {
                // The other partitions of the connection continue.
                _broker.NoteError($"the replication of {partition}", e);
            }

            if (pause is { } time)
            {
                _ = FetchLaterAsync(replica, time);
            }
        }
    }

    private async Task FetchLaterAsync(Replica replica, TimeSpan pause)
    {
        if (!_paused.TryAdd(replica, true))
        {
            return;
        }

        // A delay of less than a millisecond would complete synchronously, and this method would call itself.
        await Task.Delay(pause + TimeSpan.FromMilliseconds(1), _broker.Time);
        _paused.TryRemove(replica, out _);
        using var outgoing = Outgoing.Defer();
        RequestFetch(replica);
    }

    [LoggerMessage(EventId = 2611, Level = LogLevel.Debug, Message = "The connection to broker {Leader} broke: {Reason}")]
    private static partial void LogBroken(ILogger logger, int leader, string reason);

    // Sends the replicas' fetch requests; only a replica's latest request is sent.
    private sealed class FetchSender(Stream stream, BrokerIdentity self, PeerPurpose purpose) : FrameSender(stream)
    {
        private readonly Stream _stream = stream;
        private readonly ConcurrentQueue<Replica> _fetching = [];
        private bool _hasSentHello;

        public void RequestFetch(Replica replica)
        {
            _fetching.Enqueue(replica);
            Outgoing.Add(this);
        }

        protected override void Fill(KafkaWriter writer)
        {
            int frame = writer.BeginFrame();
            if (!_hasSentHello)
            {
                _hasSentHello = true;
                PeerMessages.WriteHello(writer, self, purpose);
                writer.EndFrame(frame);
                return;
            }

            Replica? last = null;
            while (_fetching.TryDequeue(out Replica? replica))
            {
                if (replica != last && replica.NextRequest() is { } request)
                {
                    PeerMessages.Write(writer, replica.Id, request, purpose);
                }

                last = replica;
            }

            if (writer.Length == frame)
            {
                writer.Clear();
                return;
            }

            writer.EndFrame(frame);
        }

        protected override void OnBroken() => _stream.Dispose();
    }
}
