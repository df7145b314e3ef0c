using System.Buffers;
using System.Buffers.Binary;
using Skep.Coordination.Replication;
using Skep.Coordination.Sessions;
using Skep.Coordination.Tree;
using Skep.Coordination.Watches;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// One member of the service: its copy of the tree, its clients, and its part in the group. Requests, commands, messages and ticks come in
/// here, and are passed to the classes that handle them. One lock protects all of those; it is taken once per batch. Nothing is sent while
/// it is held: that waits in <see cref="Outbox"/>. There is no I/O here, so that simulations run the real members.
/// </summary>
internal sealed class Member : IOutcomes
{
    /// <summary>How often <see cref="Tick"/> is to be called, in ms.</summary>
    public const int TickMs = 200;

    /// <summary>The subtree reserved for the cluster.</summary>
    public const string OwnPath = "/skep";

    private const int PingXid = -2;

    private readonly Lock _gate = new();
    private readonly MemberOptions _options;

    // The group: who leads it, and how commands and messages get to its members.
    private readonly IConsensus _consensus;

    // The replicated state: the tree, and how commands change it.
    private readonly Replica _replica;

    // Writes in flight to the leader: this member's, and on the leader those of all members.
    private readonly WriteQueue _writes;

    // Work to do after the lock is released.
    private readonly Outbox _outbox;

    private readonly MemberStats _stats = new();
    private readonly FourLetterWords _words;
    private readonly long _begunMs;

    // The connected clients, their watches, and their requests.
    private readonly ClientTable _clients;
    private readonly WatchTable _watches = new();
    private readonly WatchNotifier _notifier;
    private readonly AuditTrail _audit;
    private readonly ConnectionCloser _closer;
    private readonly SessionStart _sessions;
    private readonly Authentication _authentication;
    private readonly RequestPipeline _requests;
    private readonly ConnectionUpkeep _upkeep;

    // Session deadlines and the leader's other work, while this member leads.
    private readonly SessionExpiry _expiry = new();
    private readonly LeaderDuties _duties;

    // Session heartbeats to report to the leader, while this member follows.
    private readonly LeaderContact _contact;

    // Nodes and requests of Skep's own.
    private readonly OwnNodeGuard _ownNode;
    private readonly EnsembleNode _ensemble;
    private readonly SequenceRaises _raises;
    private readonly QuotaNotices _quotas;

    // The group's leader, term and voters as the last tick found them.
    private GroupStatus _status;

    public Member(MemberOptions options, IConsensus consensus)
    {
        (_options, _consensus, _begunMs) = (options, consensus, options.NowMs());
        _words = new FourLetterWords(options.Words, options.Settings);
        _replica = new Replica(this);
        _writes = new WriteQueue(consensus, options.NowMs, options.WallMs, options.EnforceQuotas, options.StartDelayTimer);
        _outbox = new Outbox(consensus, _writes, options.Log, ReadIndexDone);
        _clients = new ClientTable(_replica);
        _audit = new AuditTrail(options.Audit, _clients);
        _closer = new ConnectionCloser(options, _clients, _watches, _audit, _stats, _outbox);
        _notifier = new WatchNotifier(_watches, _clients, _closer, _stats, _outbox);
        var reads = new ReadRequests(_replica, _clients, _watches, _notifier, _closer);
        _requests = new RequestPipeline(options, _replica, reads, _audit, _closer, _outbox);
        _sessions = new SessionStart(options, _replica, _clients, _closer, _outbox);
        _authentication = new Authentication(options, _requests, _closer, _outbox);
        _contact = new LeaderContact(_begunMs);
        _duties = new LeaderDuties(options, _replica, _expiry, _stats, _outbox);
        _upkeep = new ConnectionUpkeep(_clients, _requests, _contact, _closer, _stats, _outbox);
        _ownNode = new OwnNodeGuard(options.ReservedParent, _replica, _clients, _requests, _audit, _outbox);
        _ensemble = new EnsembleNode(options, consensus, _replica, _requests, _outbox);
        _raises = new SequenceRaises(consensus, _outbox);
        _quotas = new QuotaNotices(_stats, _outbox);
    }

    /// <summary>Logs why clients are rejected.</summary>
    public Refusals Refusals => _closer.Refusals;

    /// <summary>Whether no timed work is due soon.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_gate)
            {
                return _clients.All.Count == 0 && !(_status.Leads && _replica.Tree.Sessions.Count > 0);
            }
        }
    }

    /// <summary>Applies a command of the group.</summary>
    public void Apply(ReadOnlyMemory<byte> command)
    {
        Outbox.Contents toSend;
        lock (_gate)
        {
            _replica.Apply(command);
            _ensemble.ReleaseIfAddressIsThere();
            toSend = _outbox.Take();
        }
        _outbox.Send(toSend);
    }

    /// <summary>The batch delay has expired; see <see cref="MemberOptions.StartDelayTimer"/>.</summary>
    public void EndDelay() => _writes.EndDelay();

    /// <summary>Captures the current tree, to be written concurrently with further commands.</summary>
    public TreeSnapshot Capture()
    {
        lock (_gate)
        {
            return _replica.Tree.Capture();
        }
    }

    /// <summary>
    /// Installs another member's tree. The events that this member's clients missed are unknown, so their connections are closed: they
    /// reconnect, and send their watches and last zxid.
    /// </summary>
    public void Restore(Stream snapshot)
    {
        // Read without the lock: until then clients are served from the former tree.
        ZnodeTree tree = TreeSnapshot.Read(snapshot);
        Outbox.Contents toSend;
        lock (_gate)
        {
            _replica.Take(tree);
            foreach (Connection connection in _clients.All.ToArray())
            {
                _closer.Close(connection);
            }
            _audit.AddAllWithoutOutcome();
            toSend = _outbox.Take();
        }
        _outbox.Send(toSend);
    }

    /// <summary>Reads the member's state under its lock, for monitoring.</summary>
    public T Look<T>(Func<MemberView, T> look)
    {
        lock (_gate)
        {
            return look(View());
        }
    }

    public Connection Accept(IClientLink link, ConnectionPeer peer)
    {
        var connection = new Connection(link, peer, _stats) { BegunMs = _options.NowMs(), IsLinearizable = _options.LinearizableReads };
        lock (_gate)
        {
            _clients.Add(connection);
        }
        return connection;
    }

    /// <summary>The connection is gone: its watches are removed, and its session remains until it expires.</summary>
    public void Detach(Connection connection)
    {
        lock (_gate)
        {
            _closer.Forget(connection);
            connection.State = ConnectionState.Closed;
            _clients.Remove(connection);
        }
    }

    /// <summary>Whether nothing more is to be read from a connection before it is woken next.</summary>
    public bool IsFull(Connection connection)
    {
        lock (_gate)
        {
            return connection.IsFull;
        }
    }

    /// <summary>Counts a rejected connection.</summary>
    public void Refused()
    {
        lock (_gate)
        {
            _stats.ConnectionsRefused++;
        }
    }

    /// <summary>Takes what is to be sent to a client; the array goes back to the shared pool.</summary>
    public (byte[] Buffer, int Length) TakeOutput(Connection connection)
    {
        lock (_gate)
        {
            return connection.TakeOutput();
        }
    }

    /// <summary>Handles a client's complete frames, as long as there is capacity for their responses.</summary>
    /// <param name="bytes">The received bytes; advanced past those that were handled.</param>
    /// <returns>Whether frames are left for lack of capacity; pass them again when there is some.</returns>
    public bool Receive(Connection connection, ref ReadOnlySequence<byte> bytes)
    {
        Outbox.Contents toSend;
        bool isFull;
        lock (_gate)
        {
            long nowMs = _options.NowMs();
            connection.HeardMs = nowMs;
            try
            {
                while (connection is { State: < ConnectionState.Closing, IsOutFull: false }
                    && TryTake(connection, ref bytes, out ReadOnlyMemory<byte> frame))
                {
                    connection.Stats.Receive();
                    Handle(connection, frame, nowMs);
                }
            }
            catch (JuteFormatException e)
            {
                _closer.RejectBadFrame(connection, bytes, e.Message);
            }
            if (connection is { State: ConnectionState.Open, IsReadOnly: false })
            {
                _contact.Hear(connection.SessionId);
            }
            isFull = bytes.Length > 0 && connection is { State: < ConnectionState.Closing, IsOutFull: true };
            toSend = _outbox.Take();
        }
        _outbox.Send(toSend);
        return isFull;
    }

    /// <summary>Runs timed work. Call it every <see cref="TickMs"/>.</summary>
    public void Tick()
    {
        Outbox.Contents toSend;
        bool isSnapshotDue;
        lock (_gate)
        {
            long nowMs = _options.NowMs();
            GroupStatus status = _consensus.GroupStatus;
            bool hadLeader = _status.LeaderId != 0 || status.LeadersLost != _status.LeadersLost;
            if (status.LeaderId != 0 || hadLeader)
            {
                // Also when the leader was lost since the last tick: an idle member's ticks are far apart.
                _contact.LeaderKnown(nowMs);
            }
            if (status != _status)
            {
                _status = status;
                _upkeep.LeaderChanged(nowMs);
                _ensemble.LeaderChanged();
                _contact.LeaderChanged();
                _duties.LeaderChanged(status.Leads, nowMs);
                if (status.Leads)
                {
                    _ownNode.Create();
                }
            }
            if (status.Leads)
            {
                _contact.MoveTo(_expiry, nowMs);
                _duties.Tick(nowMs);
            }
            else if (status.LeaderId != 0 && _contact.IsReportDue(_clients.HasSessions, nowMs))
            {
                _outbox.AddMessage(status.LeaderId, _contact.Report(nowMs));
            }
            if (status.LeaderId != 0)
            {
                _ensemble.Update(status.Leads, nowMs);
            }
            _ensemble.ReleaseOverdue(nowMs);
            _upkeep.Tick(IsPartitioned(nowMs), nowMs);
            _requests.RetryReadIndex();
            isSnapshotDue = _raises.TakeSnapshotDue(nowMs);
            toSend = _outbox.Take();
        }
        _outbox.Send(toSend);
        if (isSnapshotDue)
        {
            _consensus.TakeSnapshot();
        }
    }

    /// <summary>Handles a message from another member. Its first byte is its kind; later versions may add kinds.</summary>
    public void ReceiveAside(ulong from, ReadOnlyMemory<byte> bytes)
    {
        switch (bytes.Length == 0 ? 0 : bytes.Span[0])
        {
            case WriteQueue.AsideKind:
                _writes.Receive(from, bytes[1..]);
                break;
            case LeaderContact.ReportKind when bytes.Length >= 9:
                ReceiveReport(from, bytes.Span[1..]);
                break;
            case LeaderContact.ConfirmationKind when bytes.Length == 9:
                lock (_gate)
                {
                    _contact.Confirmed(BinaryPrimitives.ReadInt64BigEndian(bytes.Span[1..]));
                }
                break;
            case SequenceRaises.QuestionKind:
                _consensus.SendAside(from, new[] { SequenceRaises.ResponseKind });
                break;
            case SequenceRaises.ResponseKind:
                lock (_gate)
                {
                    _raises.Confirm(from, _options.NowMs());
                }
                break;
            default:
                break;
        }
    }

    void IOutcomes.Attached(long token, long sessionId, Session? session)
    {
        if (session is not null)
        {
            if (_clients.OfSession(sessionId) is { } former && former.Token != token)
            {
                // Another connection, here or at another member, has resumed the session.
                _closer.Close(former);
            }
            _audit.Forget(sessionId);
            if (_status.Leads)
            {
                // Only the leader keeps deadlines: a follower would not learn of the end of a session within a snapshot that it installs.
                _expiry.Set(sessionId, session.TimeoutMs, _options.NowMs());
            }
        }
        if (_clients.TakeAttaching(token) is { } connection && _sessions.Finish(connection, sessionId, session))
        {
            _contact.Confirm(_options.NowMs());
        }
    }

    void IOutcomes.Completed(long sessionId, int epoch, long number, in WriteResult outcome)
    {
        if (outcome.Op == OpCode.RaiseSequence)
        {
            _raises.Applied(_options.NowMs());
        }
        if (_clients.OfSession(sessionId) is { State: ConnectionState.Open } connection && connection.Epoch == epoch)
        {
            _requests.Applied(connection, number, outcome);
        }
        else
        {
            _audit.AddLeftBehind(sessionId, epoch, number, outcome);
        }
    }

    void IOutcomes.Ended(long sessionId, IReadOnlyList<Change> changes)
    {
        _expiry.Remove(sessionId);
        _audit.AddEnd(sessionId, changes);
        if (_clients.OfSession(sessionId) is { } connection)
        {
            _closer.Close(connection);
        }
    }

    void IOutcomes.Changed(Change change) => _notifier.Changed(change);

    void IOutcomes.ExceededQuota(in OverQuota over)
    {
        // Every member applies the write; the leader logs it for all.
        if (_status.Leads)
        {
            _quotas.Add(over, _options.NowMs());
        }
    }

    private bool IsPartitioned(long nowMs) => _consensus.GroupStatus.LeaderId == 0 && _contact.IsPartitioned(nowMs);

    private MemberView View()
    {
        long nowMs = _options.NowMs();
        return new(_replica.Tree, _watches, _clients.All, _consensus.GroupStatus, _stats, IsPartitioned(nowMs), _options.WallMs() - nowMs)
        {
            Learners = _consensus.Learners,
            UptimeMs = nowMs - _begunMs,
            LeadingMs = nowMs - (_duties.SinceMs ?? nowMs),
            OpenFiles = _options.OpenFiles,
        };
    }

    private bool TryTake(Connection connection, ref ReadOnlySequence<byte> bytes, out ReadOnlyMemory<byte> frame)
    {
        frame = default;
        if (connection.State == ConnectionState.New && bytes.Length >= 4 && FourLetterWords.TryRead(bytes, out string word))
        {
            bytes = bytes.Slice(4);
            connection.Send(_words.Handle(word, View()));
            _closer.Close(connection);
            return false;
        }
        if (!JuteFrame.TryRead(ref bytes, _options.MaxFrameBytes, out ReadOnlySequence<byte> found))
        {
            return false;
        }
        frame = found.IsSingleSegment ? found.First : found.ToArray();
        return true;
    }

    private void Handle(Connection connection, ReadOnlyMemory<byte> frame, long nowMs)
    {
        var reader = new JuteReader(frame);
        if (connection.State != ConnectionState.Open)
        {
            if (connection.State != ConnectionState.New)
            {
                throw new JuteFormatException("a request arrived before the session was established");
            }
            _sessions.Begin(connection, ConnectRequest.Read(ref reader), IsPartitioned(nowMs), nowMs);
            return;
        }
        var header = RequestHeader.Read(ref reader);
        ReadOnlyMemory<byte> body = frame[^reader.Remaining..];
        var op = (OpCode)header.Type;
        switch (op)
        {
            case OpCode.Ping:
                // Its response overtakes the pending requests, so it has no zxid: a client that recorded that zxid as seen while its
                // setWatches is pending would miss earlier events.
                connection.Reply(PingXid, connection.Pending.Count == 0 ? _replica.Tree.LastZxid : 0, ErrorCode.Ok);
                connection.Stats.RecordResponse(op, PingXid, _replica.Tree.LastZxid, nowMs, nowMs);
                _outbox.Wake(connection);
                break;
            case OpCode.Auth:
                _authentication.Authenticate(connection, header, AuthPacket.Read(ref reader), nowMs);
                break;
            case OpCode.Sasl:
                _authentication.StepSasl(connection, header, SaslToken.Read(ref reader), nowMs);
                break;
            case OpCode.Reconfig:
                // Membership follows the cluster's managers.
                _requests.Refuse(connection, header, ErrorCode.ReconfigDisabled, nowMs);
                break;
            case var _ when connection.IsReadOnly && (Requests.IsWrite(op) || op == OpCode.Sync):
                HandleWriteOfReadOnly(connection, header, nowMs);
                break;
            case var _ when Requests.IsWrite(op):
                HandleWrite(connection, header, body, nowMs);
                break;
            default:
                if (!_ensemble.TryHold(connection, header.Xid, op, body, nowMs))
                {
                    _requests.AddRead(connection, header.Xid, op, body, nowMs);
                }
                break;
        }
    }

    // A sync is rejected too: there is no leader, and the client must not assume that its next read is current.
    private void HandleWriteOfReadOnly(Connection connection, RequestHeader header, long nowMs)
    {
        if ((OpCode)header.Type == OpCode.CloseSession)
        {
            connection.Reply(header.Xid, _replica.Tree.LastZxid, ErrorCode.Ok);
            _closer.Close(connection);
        }
        else
        {
            _requests.Refuse(connection, header, ErrorCode.NotReadOnly, nowMs);
        }
    }

    private void HandleWrite(Connection connection, RequestHeader header, ReadOnlyMemory<byte> body, long nowMs)
    {
        var op = (OpCode)header.Type;
        if (!Requests.CanRead(op, body))
        {
            _requests.Refuse(connection, header, ErrorCode.MarshallingError, nowMs);
        }
        else if (op == OpCode.RaiseSequence && _raises.Check(body, nowMs) is { } outcome)
        {
            _requests.Refuse(connection, header, outcome, nowMs);
        }
        else if (!_ownNode.TryRefuse(connection, header, body, nowMs))
        {
            _requests.AddWrite(connection, header.Xid, op, body.Span, nowMs);
        }
    }

    private void ReceiveReport(ulong from, ReadOnlySpan<byte> report)
    {
        Outbox.Contents toSend;
        lock (_gate)
        {
            if (!_status.Leads)
            {
                return;
            }
            long nowMs = _options.NowMs();
            for (ReadOnlySpan<byte> sessions = report[8..]; sessions.Length >= 8; sessions = sessions[8..])
            {
                _expiry.Touch(BinaryPrimitives.ReadInt64BigEndian(sessions), nowMs);
            }
            _outbox.AddMessage(from, [LeaderContact.ConfirmationKind, .. report[..8]]);
            toSend = _outbox.Take();
        }
        _outbox.Send(toSend);
    }

    private void ReadIndexDone(List<WaitingRequest> reads, bool isDone)
    {
        Outbox.Contents toSend;
        lock (_gate)
        {
            _requests.ReadIndexDone(reads, isDone);
            toSend = _outbox.Take();
        }
        _outbox.Send(toSend);
    }
}
