using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>
/// The connection to a broker that leads partitions which this one follows. It is made again for as long as there are some.
/// </summary>
internal sealed partial class LeaderLink : ILeaderLink, IAsyncDisposable
{
    private static readonly TimeSpan AgainPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly Func<BrokerIdentity> _self;
    private readonly int _leader;
    private readonly Func<int, CancellationToken, Task<Stream>> _dial;
    private readonly Action<int, bool> _suspect;
    private readonly MoveThrottle _throttle;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<PartitionId, Replica> _replicas = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly Task _running;
    private volatile Asker? _asker;

    /// <param name="self">Tells who this broker is.</param>
    /// <param name="leader">The other broker.</param>
    /// <param name="dial">Connects to a broker.</param>
    /// <param name="suspect">Told whether the other broker seems to be gone.</param>
    /// <param name="throttle">Bounds what moves bring.</param>
    /// <param name="logger">Where messages go.</param>
    public LeaderLink(Func<BrokerIdentity> self, int leader, Func<int, CancellationToken, Task<Stream>> dial, Action<int, bool> suspect,
        MoveThrottle throttle, ILogger logger)
    {
        (_self, _leader, _dial, _suspect, _throttle, _logger) = (self, leader, dial, suspect, throttle, logger);
        _running = Task.Run(RunAsync);
    }

    /// <summary>Whether there is no partition to follow.</summary>
    public bool IsEmpty => _replicas.IsEmpty;

    public void Add(Replica replica)
    {
        _replicas[replica.Id] = replica;
        replica.Follow(this);
    }

    public void Remove(Replica replica) => _replicas.TryRemove(replica.Id, out _);

    /// <inheritdoc/>
    public void Ask(Replica replica)
    {
        if (replica.IsCopying && _throttle.Wait() is { Ticks: > 0 } wait)
        {
            _ = AskLaterAsync(replica, wait);
        }
        else
        {
            _asker?.Ask(replica);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _running.Quietly();
        _ending.Dispose();
    }

    private async Task RunAsync()
    {
        for (int failures = 1; !_ending.IsCancellationRequested; failures++)
        {
            try
            {
                using Stream stream = await _dial(_leader, _ending.Token);
                failures = 0;
                _suspect(_leader, false);
                await FollowAsync(stream);
                _suspect(_leader, true);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                _suspect(_leader, true);
                LogBroken(_logger, _leader, e.Message);
            }

            _asker = null;
            await Task.Delay(Backoff.After(Math.Max(failures, 1), FirstPause, LongestPause), _ending.Token);
        }
    }

    private async Task FollowAsync(Stream stream)
    {
        using var frames = new FrameReader(stream, PeerMessages.MostFrameBytes);
        BrokerIdentity self = _self();
        var asker = new Asker(stream, self);
        _asker = asker;
        foreach (Replica replica in _replicas.Values)
        {
            asker.Ask(replica);
        }

        Outgoing.Send();
        while (await frames.NextAsync(_ending.Token) is { } frame)
        {
            Take(frame, self);
            Outgoing.Send();
        }
    }

    private void Take(ReadOnlyMemory<byte> frame, BrokerIdentity self)
    {
        var reader = new KafkaReader(frame);
        while (reader.Left > 0)
        {
            (PartitionId partition, LeaderAnswer answer) = PeerMessages.ReadAnswer(ref reader, self.Id, self.Epoch);
            ReadOnlyMemory<byte> records = reader.Bytes(isFlexible: false);
            if (!_replicas.TryGetValue(partition, out Replica? replica))
            {
                continue;
            }

            if (replica.IsCopying)
            {
                _throttle.Take(records.Length);
            }

            if (replica.Take(answer, records.Span))
            {
                _ = AskLaterAsync(replica, AgainPause);
            }
        }
    }

    private async Task AskLaterAsync(Replica replica, TimeSpan pause)
    {
        await Task.Delay(pause);
        Ask(replica);
        Outgoing.Send();
    }

    [LoggerMessage(EventId = 2611, Level = LogLevel.Debug, Message = "The connection to broker {Leader} broke: {Reason}")]
    private static partial void LogBroken(ILogger logger, int leader, string reason);

    // Sends what the replicas ask; of several requests of a replica the last one counts.
    private sealed class Asker(Stream stream, BrokerIdentity self) : FrameSender(stream)
    {
        private readonly Stream _stream = stream;
        private readonly ConcurrentQueue<Replica> _asking = [];
        private bool _hasSaidHello;

        public void Ask(Replica replica)
        {
            _asking.Enqueue(replica);
            Outgoing.Add(this);
        }

        protected override void Fill(KafkaWriter writer)
        {
            int frame = writer.BeginFrame();
            if (!_hasSaidHello)
            {
                _hasSaidHello = true;
                PeerMessages.WriteHello(writer, self);
                writer.EndFrame(frame);
                return;
            }

            Replica? last = null;
            while (_asking.TryDequeue(out Replica? replica))
            {
                if (replica != last && replica.NextRequest() is { } request)
                {
                    PeerMessages.Write(writer, replica.Id, request);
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
