using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Skep.Raft.Consensus;

namespace Skep.Raft.Transport;

/// <summary>
/// Carries the messages of all groups between members, over streams that its caller opens and secures. To each peer there is one stream on
/// which this member sends, and from each peer one on which it receives. Each snapshot has a stream of its own.
/// </summary>
/// <param name="self">This member, and where its peers reach it.</param>
/// <param name="dial">Opens a stream to a member, authenticated both ways.</param>
/// <param name="time">Measures the pauses between attempts.</param>
/// <param name="logger">Logs when peers connect and disconnect.</param>
/// <param name="known">The addresses that are known outside the groups' logs.</param>
internal sealed class RaftTransport(
    RaftMember self,
    Func<RaftMember, CancellationToken, Task<Stream>> dial,
    TimeProvider time,
    ILogger logger,
    KnownAddresses? known = null) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<ulong, IGroupInbox> _groups = [];
    private readonly ConcurrentDictionary<ulong, PeerSender> _peers = [];
    private readonly PeerAddresses _addresses = new(self, known ?? new());
    private readonly SnapshotExchange _snapshots = new(time, logger);
    private readonly ConcurrentDictionary<Task, byte> _serving = [];
    private readonly Dictionary<ulong, int> _speaking = [];
    private readonly SilentVoters _silent = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private volatile bool _isLeaving;

    public void Register(ulong group, IGroupInbox inbox) => _groups[group] = inbox;

    public void Unregister(ulong group) => _groups.TryRemove(group, out _);

    /// <summary>Called before this member stops: the streams that end from here on do not mean that a peer is gone.</summary>
    public void Leave() => _isLeaving = true;

    /// <summary>Messages that were not sent, over all peers.</summary>
    public long Dropped => _peers.Values.Sum(p => p.Dropped);

    /// <summary>Whether the stream to a member is open and the member responds to vote requests. True before the first message.</summary>
    public bool IsConnected(ulong member) =>
        !_peers.TryGetValue(member, out PeerSender? sender) || (sender.IsConnected && !_silent.Has(member, NowMs));

    /// <summary>The address at which a member is reached, or tried first; null if none is known.</summary>
    public string? AddressOf(ulong member) =>
        _peers.TryGetValue(member, out PeerSender? sender) && sender is { IsConnected: true, Address: { } address } ? address
        : _addresses.Of(member, NowMs) is [var first, ..] ? first
        : null;

    /// <summary>Records the members of a group, with their addresses from its log.</summary>
    public void Learn(ulong group, IReadOnlyList<RaftMember> members)
    {
        foreach (ulong moved in _addresses.Configure(group, members))
        {
            Redial(moved);
        }
    }

    /// <summary>Announces this member's new address to its peers.</summary>
    public void Move(string address)
    {
        _addresses.Own = address;
        ShareAddresses();
    }

    /// <summary>
    /// Queues a message for the next <see cref="Flush"/>; never waits. A message to a member without a known address is dropped.
    /// </summary>
    public void Send(ulong to, ulong group, Message message)
    {
        if (message.Type is MessageType.PreVote or MessageType.Vote)
        {
            _silent.Requested(to, NowMs);
        }

        SenderTo(to)?.Send(group, message);
    }

    /// <summary>Sends an application message. It is dropped if the queue is full or there is no stream.</summary>
    public void SendAside(ulong to, ulong group, ReadOnlySpan<byte> bytes)
    {
        if (SenderTo(to) is { } sender)
        {
            sender.SendAside(group, bytes);
            if (!DelayedFlush.IsActive)
            {
                sender.Flush();
            }
        }
    }

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    private PeerSender? SenderTo(ulong to)
    {
        if (_peers.TryGetValue(to, out PeerSender? sender))
        {
            return sender;
        }

        if (to == self.Id || _addresses.Of(to, NowMs).Count == 0)
        {
            return null;
        }

        lock (_gate)
        {
            return _peers.TryGetValue(to, out sender) || _stop.IsCancellationRequested ? sender : _peers[to] = NewSender(to);
        }
    }

    private PeerSender NewSender(ulong to, bool isMissed = false) =>
        new(to, () => Opening(StreamKind.Messages, to), ct => DialAsync(to, ct), time, logger, isMissed);

    // A new stream begins with the known addresses of the other members, so that one address is enough to find them all.
    private byte[] Opening(byte kind, ulong to)
    {
        byte[] opening = StreamKind.Opening(kind, new RaftMember(self.Id, _addresses.Own));
        var others = _addresses.ToShare().Where(m => m.Id != self.Id && m.Id != to).ToList();
        return kind == StreamKind.Messages && others.Count > 0 ? [.. opening, .. AddressMessage.Frame(others)] : opening;
    }

    private async Task<(Stream Stream, string Address)> DialAsync(ulong member, CancellationToken ct)
    {
        (Stream Stream, string Address) found = await PeerDialer.RunAsync(member, _addresses, dial, time, ct);
        See(member, found.Address);
        return found;
    }

    /// <summary>A member was reached and authenticated at an address. It is shared with peers that may not know it.</summary>
    private void See(ulong member, string address)
    {
        Sighting sighting = _addresses.See(member, address);
        if (sighting == Sighting.Elsewhere)
        {
            Redial(member);
        }

        if (sighting != Sighting.Known)
        {
            ShareAddresses(except: member);
        }
    }

    /// <summary>A new address of a member is known: dials it immediately if it is not connected.</summary>
    private void Redial(ulong member)
    {
        lock (_gate)
        {
            if (!_stop.IsCancellationRequested && _peers.TryGetValue(member, out PeerSender? sender) && !sender.IsConnected)
            {
                _ = sender.DisposeAsync().AsTask();
                _peers[member] = NewSender(member, sender.IsMissed);
            }
        }
    }

    // Peers without a stream get it when one is opened.
    private void ShareAddresses(ulong except = 0)
    {
        byte[] frame = AddressMessage.Frame(_addresses.ToShare());
        foreach ((ulong id, PeerSender peer) in _peers)
        {
            if (id != except && peer.IsConnected)
            {
                peer.SendFrame(frame);
                peer.Flush();
            }
        }
    }

    private void Hear(ulong from, ReadOnlySpan<byte> payload)
    {
        foreach (RaftMember member in AddressMessage.Read(payload))
        {
            if (member.Id == from)
            {
                See(from, member.Address);
            }
            else if (_addresses.Hear(member.Id, member.Address))
            {
                Redial(member.Id);
            }
        }
    }

    /// <summary>Sends the queued messages on this thread, as far as the streams take them; never waits.</summary>
    /// <param name="evenIfDelayed">Whether to send also while <see cref="DelayFlush"/> delays it.</param>
    public void Flush(bool evenIfDelayed = false)
    {
        if (DelayedFlush.IsActive && !evenIfDelayed)
        {
            return;
        }

        foreach ((ulong _, PeerSender peer) in _peers)
        {
            peer.Flush();
        }
    }

    /// <summary>Delays the messages that this thread sends until the result is disposed of, so that they leave together.</summary>
    public DelayedFlush DelayFlush() => new(this);

    /// <summary>Sends a snapshot to a member, and then the message that announces it.</summary>
    /// <returns>Whether it arrived completely.</returns>
    public Task<bool> SendSnapshotAsync(ulong to, ulong group, Message message, Stream file, CancellationToken ct) =>
        _snapshots.SendAsync(
            to,
            async t => (await DialAsync(to, t)).Stream,
            Opening(StreamKind.Snapshot, to),
            group,
            message,
            file,
            ct);

    /// <summary>Receives from a peer, on a stream that the peer opened, until the stream ends; then closes it.</summary>
    /// <param name="stream">Authenticated.</param>
    /// <param name="from">The authenticated peer; a message from any other member closes the stream.</param>
    public async Task ServeAsync(Stream stream, ulong from, CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, _stop.Token);
        Task serving = ServeUntilEndAsync(stream, from, either.Token);
        _serving[serving] = 0;
        try
        {
            await serving;
        }
        finally
        {
            _serving.TryRemove(serving, out _);
        }
    }

    private async Task ServeUntilEndAsync(Stream stream, ulong from, CancellationToken ct)
    {
        try
        {
            if (await StreamKind.ReadOpeningAsync(stream, ct) is not var (kind, address))
            {
                return;
            }

            See(from, address);
            await (kind == StreamKind.Messages
                ? ServeSpeakerAsync(stream, from, ct)
                : _snapshots.ReceiveAsync(stream, from, g => _groups.GetValueOrDefault(g), ct));
        }
        catch (Exception e) when (e is IOException or InvalidDataException or ObjectDisposedException)
        {
            TransportMessages.Refused(logger, from, e.Message);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The member stops.
        }
        finally
        {
            await stream.DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_serving.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        PeerSender[] senders;
        lock (_gate)
        {
            senders = [.. _peers.Values];
        }

        foreach (PeerSender sender in senders)
        {
            await sender.DisposeAsync();
        }
    }

    // Streams are counted, since a peer may open a new one before its former one has ended here.
    private async Task ServeSpeakerAsync(Stream stream, ulong from, CancellationToken ct)
    {
        lock (_speaking)
        {
            _speaking[from] = _speaking.GetValueOrDefault(from) + 1;
        }

        try
        {
            await ServeMessagesAsync(stream, from, ct);
        }
        finally
        {
            // Under the lock, so that the groups see the end before the first message of a new stream.
            lock (_speaking)
            {
                if (--_speaking[from] == 0)
                {
                    _speaking.Remove(from);
                    StreamEnded(from);
                }
            }
        }
    }

    private void StreamEnded(ulong member)
    {
        if (!_isLeaving && !_stop.IsCancellationRequested)
        {
            foreach ((ulong _, IGroupInbox inbox) in _groups)
            {
                inbox.StreamEnded(member);
            }
        }
    }

    private async Task ServeMessagesAsync(Stream stream, ulong from, CancellationToken ct)
    {
        // All messages that have arrived are read together, and each group handles its own in one turn.
        var frames = new FrameReader(stream);
        var unhandled = new List<IGroupInbox>();
        while (await frames.ReadAsync(ct) is var (group, payload))
        {
            IGroupInbox? inbox = _groups.GetValueOrDefault(group);
            if (payload is [MessageCodec.Aside, ..])
            {
                inbox?.ReceiveAside(from, payload.AsMemory(1));
            }
            else if (AddressMessage.IsOne(payload))
            {
                Hear(from, payload);
            }
            else if (!MessageCodec.IsOfLaterBuild(payload))
            {
                Message message = ReadMessage(group, payload, from);
                inbox?.TryReceive(message);
                if (message.Type == MessageType.PreVote)
                {
                    ShowLife(from);
                }
            }

            if (inbox is not null && !unhandled.Contains(inbox))
            {
                unhandled.Add(inbox);
            }

            if (!frames.HasMore)
            {
                _silent.Heard(from);
                Handle(unhandled);
            }
        }
    }

    // A member that still has a leader ignores pre-votes, so the sender would consider it frozen. Any frame shows that it is alive.
    private void ShowLife(ulong to) => SenderTo(to)?.SendFrame(AddressMessage.Frame([]));

    private void Handle(List<IGroupInbox> unhandled)
    {
        using DelayedFlush together = DelayFlush();
        unhandled.ForEach(static inbox => inbox.Handle());
        unhandled.Clear();
    }

    private static Message ReadMessage(ulong group, byte[] payload, ulong from)
    {
        Message message = MessageCodec.Read(group, payload);
        CheckSender(message, from);
        return message.Type == MessageType.Snapshot
            ? throw new InvalidDataException($"member {from:x} sent a snapshot message without a snapshot")
            : message;
    }

    internal static void CheckSender(Message message, ulong from)
    {
        if (message.From != from)
        {
            throw new InvalidDataException($"member {from:x} sent a message in the name of {message.From:x}");
        }
    }
}
