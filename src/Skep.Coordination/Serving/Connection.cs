using System.Buffers;
using System.Buffers.Binary;
using Skep.Coordination.Replication;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>The state of a connection.</summary>
internal enum ConnectionState
{
    /// <summary>Nothing has been received yet.</summary>
    New,

    /// <summary>It has requested a session, which is not committed yet.</summary>
    Attaching,

    /// <summary>It has a session.</summary>
    Open,

    /// <summary>Its last responses are being sent; nothing more is read.</summary>
    Closing,

    Closed,
}

/// <summary>The transport of a connection.</summary>
internal interface IClientLink
{
    /// <summary>
    /// Signals pending output, capacity for more requests, or that the connection must close. Called without locks; must not block.
    /// </summary>
    /// <param name="here">Whether to send on the calling thread.</param>
    void Wake(bool here);
}

/// <summary>One client's connection: its pending requests in order, and its output. Protected by its member's lock.</summary>
/// <param name="peer">Its identities before authentication: its address and certificate.</param>
/// <param name="ofMember">The member's statistics, which include it.</param>
internal sealed class Connection(IClientLink link, ConnectionPeer peer, MemberStats ofMember)
{
    /// <summary>Requests of one connection that may wait.</summary>
    public const int MaxPending = 1_000;

    /// <summary>Bytes of requests that may wait over all connections.</summary>
    public const long MaxPendingBytes = 64L * 1024 * 1024;

    private const int MinBufferBytes = 256;
    private const int MaxOutBytes = 1024 * 1024;
    private byte[] _out = [];
    private int _outLength;
    private Appender? _appender;

    public IClientLink Link => link;

    public ConnectionPeer Peer => peer;

    public ConnectionState State { get; set; }

    /// <summary>A random number that identifies the connection to the group while it requests a session.</summary>
    public long Token { get; set; }

    public long SessionId { get; set; }

    public int Epoch { get; set; }

    public int TimeoutMs { get; set; }

    /// <summary>Whether it has a read-only session, local to this member.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>The identities of a read-only connection; those of its session were authenticated on another connection.</summary>
    public IReadOnlyList<AclId> OwnIdentities { get; set; } = peer.Identities;

    /// <summary>Whether its reads see all that was committed when they came (linearizable reads).</summary>
    public bool IsLinearizable { get; set; }

    /// <summary>The connect request. ZooKeeper 3.4 clients get a response without the field that later versions added.</summary>
    public ConnectRequest ConnectRequest { get; set; }

    /// <summary>The last SASL challenge, valid for one response; null if there is none.</summary>
    public string? SaslNonce { get; set; }

    /// <summary>The write that requests its session; null once it has one.</summary>
    public byte[]? AttachWrite { get; set; }

    /// <summary>When its last bytes came.</summary>
    public long HeardMs { get; set; }

    /// <summary>When it was accepted.</summary>
    public long BegunMs { get; init; }

    /// <summary>When its pending writes were last sent to the leader.</summary>
    public long SentMs { get; set; }

    /// <summary>How long after <see cref="SentMs"/> they are sent again; 0 if none wait.</summary>
    public int ResendAfterMs { get; set; }

    /// <summary>The requests without a response yet, in order of arrival.</summary>
    public Queue<PendingRequest> Pending { get; } = new(0);

    /// <summary>Writes among them that were not sent to the leader yet, since a held read is before them.</summary>
    public int UnsentWrites { get; set; }

    /// <summary>Reads among them that are held (<see cref="PendingRequest.IsHeld"/>).</summary>
    public int HeldReads { get; set; }

    /// <summary>The number of its last write.</summary>
    public long LastNumber { get; set; }

    /// <summary>Whether it is queued to be woken.</summary>
    public bool IsToBeWoken { get; set; }

    /// <summary>Statistics for the four-letter words.</summary>
    public ConnectionStats Stats { get; } = new(ofMember);

    /// <summary>Bytes that wait to be sent.</summary>
    public int OutLength => _outLength;

    /// <summary>Whether the output buffer is so full that responses must wait.</summary>
    public bool IsOutFull => _outLength >= MaxOutBytes;

    /// <summary>Whether nothing more is to be read from the client for now.</summary>
    public bool IsFull => State < ConnectionState.Closing
        && (Pending.Count >= MaxPending || IsOutFull || ofMember.OutstandingSizeBytes >= MaxPendingBytes);

    /// <summary>Appends a pending request.</summary>
    public void Enqueue(PendingRequest request)
    {
        Pending.Enqueue(request);
        ofMember.Outstanding++;
        ofMember.OutstandingSizeBytes += request.SizeBytes;
    }

    /// <summary>Takes the first of the requests that wait.</summary>
    public PendingRequest Dequeue()
    {
        PendingRequest request = Pending.Dequeue();
        ofMember.Outstanding--;
        ofMember.OutstandingSizeBytes -= request.SizeBytes;
        return request;
    }

    /// <summary>Drops all requests that wait.</summary>
    public void DropPending()
    {
        while (Pending.Count > 0)
        {
            Dequeue();
        }
        (UnsentWrites, HeldReads) = (0, 0);
    }

    /// <summary>Responds with a header, followed by what <paramref name="body"/> writes.</summary>
    public void Reply<TState>(int xid, long zxid, ErrorCode err, TState state, ReplyBody<TState> body) where TState : allows ref struct
    {
        int start = _outLength;
        _appender ??= new Appender(this);
        Grow(4);
        _outLength += 4;
        var writer = new JuteWriter(_appender);
        new ReplyHeader(xid, zxid, (int)err).Write(ref writer);
        body(state, ref writer);
        BinaryPrimitives.WriteInt32BigEndian(_out.AsSpan(start), _outLength - start - 4);
        Stats.Send();
    }

    /// <summary>Responds with only a header.</summary>
    public void Reply(int xid, long zxid, ErrorCode err) => Reply(xid, zxid, err, 0, static (int _, ref JuteWriter _) => { });

    /// <summary>Queues raw bytes.</summary>
    public void Send(ReadOnlySpan<byte> bytes)
    {
        Grow(bytes.Length);
        bytes.CopyTo(_out.AsSpan(_outLength));
        _outLength += bytes.Length;
    }

    /// <summary>Takes what waits to be sent; the caller returns the array to the shared pool.</summary>
    public (byte[] Buffer, int Length) TakeOutput()
    {
        (byte[], int) taken = (_out, _outLength);
        (_out, _outLength) = ([], 0);
        return taken;
    }

    private void Grow(int by)
    {
        if (_out.Length - _outLength >= by)
        {
            return;
        }
        byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(MinBufferBytes, Math.Max(_outLength + by, _out.Length * 2)));
        _out.AsSpan(0, _outLength).CopyTo(larger);
        if (_out.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_out);
        }
        _out = larger;
    }

    /// <summary>Appends to the output.</summary>
    private sealed class Appender(Connection connection) : IBufferWriter<byte>
    {
        public void Advance(int count) => connection._outLength += count;

        public Memory<byte> GetMemory(int sizeHint = 0)
        {
            connection.Grow(Math.Max(1, sizeHint));
            return connection._out.AsMemory(connection._outLength);
        }

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
    }
}

/// <summary>Writes a response's body.</summary>
internal delegate void ReplyBody<in TState>(TState state, ref JuteWriter writer) where TState : allows ref struct;

/// <summary>A connection's identity before authentication.</summary>
/// <param name="Address">Its IP address.</param>
/// <param name="Endpoint">Its address and port, for display.</param>
/// <param name="Identities">Its address and, over TLS, its certificate.</param>
/// <param name="MayProveByPassword">Whether the connection is encrypted or local.</param>
internal sealed record ConnectionPeer(string Address, string Endpoint, IReadOnlyList<AclId> Identities, bool MayProveByPassword);
