using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Raft.Consensus;
using Skep.Raft.Transport;

namespace Skep.Raft.Tests.Transport;

/// <summary>What is made of a peer's streams, and of their end.</summary>
public sealed class PeerStreamTests : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly RaftMember Peer = new(2, "two");

    private readonly RaftTransport _transport = new(
        new RaftMember(1, "one"), static (_, _) => throw new IOException("nobody is there"), TimeProvider.System, NullLogger.Instance);

    private readonly Inbox _inbox = new();

    public PeerStreamTests() => _transport.Register(7, _inbox);

    [Fact]
    public async Task Groups_hear_of_it_when_the_last_stream_of_a_peer_ends()
    {
        (Speaker? earlier, Speaker? later) = (await SpeakAsync(), await SpeakAsync());
        await EndAsync(earlier);
        Assert.Empty(_inbox.Lost);

        await EndAsync(later);
        Assert.Equal([Peer.Id], _inbox.Lost);
    }

    [Fact]
    public async Task They_hear_of_it_too_when_the_connection_under_a_stream_breaks()
    {
        Speaker speaker = await SpeakAsync();
        await speaker.Connection.CancelAsync();
        await speaker.Serving.WaitAsync(Timeout, TestContext.Current.CancellationToken);
        Assert.Equal([Peer.Id], _inbox.Lost);
    }

    [Fact]
    public async Task Nobody_is_lost_when_this_member_ends_the_streams_itself()
    {
        Speaker speaker = await SpeakAsync();
        await _transport.DisposeAsync();
        await speaker.Serving.WaitAsync(Timeout, TestContext.Current.CancellationToken);
        Assert.Empty(_inbox.Lost);
    }

    [Fact]
    public async Task A_type_of_message_that_a_later_build_sends_ends_no_stream()
    {
        Speaker speaker = await SpeakAsync();
        await SayAsync(speaker.Writer, type: (MessageType)((byte)MessageType.Commit + 1));
        await SayAsync(speaker.Writer);
        Assert.Equal([MessageType.Heartbeat, MessageType.Heartbeat], _inbox.Messages);
        Assert.False(speaker.Serving.IsCompleted);
        await EndAsync(speaker);
    }

    [Fact]
    public async Task A_pre_vote_gets_a_sign_of_life_although_the_group_ignores_it()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var toPeer = new TcpClient();
        await toPeer.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using TcpClient atPeer = await listener.AcceptTcpClientAsync();
        await using var transport = new RaftTransport(
            new RaftMember(1, "one"), (_, _) => Task.FromResult<Stream>(toPeer.GetStream()), TimeProvider.System, NullLogger.Instance);
        transport.Register(7, _inbox);
        transport.Learn(7, [Peer]);
        var pipe = new Pipe();
        _ = transport.ServeAsync(pipe.Reader.AsStream(), Peer.Id, CancellationToken.None);
        await pipe.Writer.WriteAsync(StreamKind.Opening(StreamKind.Messages, Peer));

        await SayAsync(pipe.Writer, MessageType.PreVote);

        using var timeout = new CancellationTokenSource(Timeout);
        await StreamKind.ReadOpeningAsync(atPeer.GetStream(), timeout.Token);
        Assert.NotNull(await new FrameReader(atPeer.GetStream()).ReadAsync(timeout.Token));
    }

    public ValueTask DisposeAsync() => _transport.DisposeAsync();

    /// <summary>A stream of the peer's on which a message has been heard.</summary>
    private async Task<Speaker> SpeakAsync()
    {
        var pipe = new Pipe();
        var connection = new CancellationTokenSource();
        var speaker = new Speaker(pipe.Writer, connection, _transport.ServeAsync(pipe.Reader.AsStream(), Peer.Id, connection.Token));
        await pipe.Writer.WriteAsync(StreamKind.Opening(StreamKind.Messages, Peer));
        await SayAsync(pipe.Writer);
        return speaker;
    }

    /// <summary>Says something, and waits until it was seen.</summary>
    private async Task SayAsync(PipeWriter to, MessageType type = MessageType.Heartbeat)
    {
        var message = new Message { Type = type, From = Peer.Id, To = 1, Term = 1 };
        Frames.WriteHead(to.GetSpan(Frames.HeadSizeBytes), 7, MessageCodec.SizeOf(message));
        to.Advance(Frames.HeadSizeBytes);
        MessageCodec.Write(to, message);
        await to.FlushAsync();
        await _inbox.Heard.WaitAsync(Timeout, TestContext.Current.CancellationToken);
    }

    private static async Task EndAsync(Speaker speaker)
    {
        await speaker.Writer.CompleteAsync();
        await speaker.Serving.WaitAsync(Timeout, TestContext.Current.CancellationToken);
    }

    private sealed record Speaker(PipeWriter Writer, CancellationTokenSource Connection, Task Serving);

    private sealed class Inbox : IGroupInbox
    {
        public ConcurrentQueue<ulong> Lost { get; } = [];

        public SemaphoreSlim Heard { get; } = new(0);

        public ConcurrentQueue<MessageType> Messages { get; } = [];

        public bool TryReceive(Message message)
        {
            Messages.Enqueue(message.Type);
            return true;
        }

        public void ReceiveAside(ulong from, ReadOnlyMemory<byte> bytes)
        {
        }

        public void Handle() => Heard.Release();

        public void StreamEnded(ulong member) => Lost.Enqueue(member);

        public Task<bool> ReceiveSnapshotAsync(SnapshotMeta snapshot, Func<Stream, Task> copy) => Task.FromResult(false);
    }
}
