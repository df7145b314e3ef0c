using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Raft.Consensus;
using Skep.Raft.Transport;

namespace Skep.Raft.Tests.Transport;

public sealed class PeerSenderTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly Clock _clock = new();
    private readonly Channel<int> _dials = Channel.CreateUnbounded<int>();

    [Fact]
    public async Task A_peer_that_is_away_is_dialled_for_as_long_as_there_is_something_to_say_and_no_longer()
    {
        await using PeerSender sender = Sender(NobodyAsync);
        await SpeakUntilDialledAsync(sender, times: 4);

        // What was waiting may be reason for one more.
        while (_dials.Reader.TryRead(out _))
        {
        }

        int further = 0;
        for (int i = 0; i < 200; i++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
            further += _dials.Reader.TryRead(out _) ? 1 : 0;
        }

        Assert.InRange(further, 0, 1);
    }

    [Fact]
    public async Task A_peer_that_ends_each_stream_at_once_is_dialled_ever_less_often_as_one_that_is_away()
    {
        await using PeerSender sender = Sender(ThatRefusesAsync);
        await SpeakUntilDialledAsync(sender, times: 9);
        Assert.Equal([50, 100, 200, 400, 800], _clock.TimersMs.Where(static ms => ms < 1000));
    }

    [Fact]
    public async Task Who_is_found_at_another_address_is_said_to_be_reached_again_though_another_sender_missed_him()
    {
        var log = new KeptLog();
        await using var sender = new PeerSender(
            2, static () => [], static _ => Task.FromResult<(Stream, string)>((new Silent(), "two")), _clock, log, isMissed: true);
        using var timeout = new CancellationTokenSource(Timeout);
        while (!log.HasNext)
        {
            timeout.Token.ThrowIfCancellationRequested();
            _clock.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        Assert.Equal("raft member 2 at two is reachable again", (await log.NextAsync()).Message);
        Assert.False(sender.IsMissed);
    }

    [Fact]
    public async Task Where_a_stream_ended_is_said()
    {
        var log = new KeptLog();
        await using var sender = new PeerSender(2, static () => [], static _ => Task.FromResult((Stream.Null, "two")), _clock, log);
        Assert.Equal("raft member 2 cannot be reached: two: the peer ended the stream", (await log.NextAsync()).Message);
    }

    [Fact]
    public async Task What_is_said_to_a_sender_that_another_has_replaced_is_dropped()
    {
        PeerSender sender = Sender(NobodyAsync);
        await sender.DisposeAsync();
        sender.Send(1, new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 1 });
        sender.SendAside(1, [1]);
        sender.Flush();
        Assert.Equal(2, sender.Dropped);
    }

    private PeerSender Sender(Func<Task<Stream>> dial) =>
        new(2, static () => [], async _ => (await dial(), "two"), _clock, NullLogger.Instance);

    private async Task SpeakUntilDialledAsync(PeerSender sender, int times)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        for (int i = 0; i < times; i++)
        {
            while (!_dials.Reader.TryRead(out _))
            {
                timeout.Token.ThrowIfCancellationRequested();
                sender.Send(1, new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 1 });
                _clock.Advance(TimeSpan.FromMilliseconds(10));
                await Task.Yield();
            }
        }
    }

    private Task<Stream> NobodyAsync()
    {
        _dials.Writer.TryWrite(0);
        throw new IOException("nobody is there");
    }

    private Task<Stream> ThatRefusesAsync()
    {
        _dials.Writer.TryWrite(0);
        return Task.FromResult(Stream.Null);
    }

    /// <summary>A stream of one who only listens.</summary>
    private sealed class Silent : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            new(new TaskCompletionSource<int>().Task.WaitAsync(cancellationToken));
    }

    private sealed class Clock : FakeTimeProvider
    {
        public ConcurrentQueue<double> TimersMs { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            TimersMs.Enqueue(dueTime.TotalMilliseconds);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
