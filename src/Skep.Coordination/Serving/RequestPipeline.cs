using Skep.Coordination.Replication;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Responds to each client's requests in order. Writes go to the leader immediately, and are resent until this member sees them applied.
/// Reads are served locally once no earlier request is pending.
/// </summary>
internal sealed class RequestPipeline(
    MemberOptions options, Replica replica, ReadRequests reads, AuditTrail audit, ConnectionCloser closer, Outbox outbox)
{
    /// <summary>The initial and maximum delay before a pending write is resent.</summary>
    public const int MinResendMs = 1_000;

    public const int MaxResendMs = 8_000;

    // Reads without a response from the leader; they are retried at the next tick.
    private readonly List<WaitingRequest> _unanswered = [];

    /// <summary>Responds to a request with an error, in order.</summary>
    public void Refuse(Connection connection, RequestHeader header, ErrorCode err, long nowMs) =>
        Enqueue(connection, new PendingRequest { Xid = header.Xid, Op = OpCode.Error, Refusal = err, CameMs = nowMs });

    /// <summary>Queues a write, and sends it to the leader.</summary>
    public void AddWrite(Connection connection, int xid, OpCode op, ReadOnlySpan<byte> body, long nowMs, byte[]? proof = null)
    {
        long number = ++connection.LastNumber;
        Enqueue(connection, new PendingRequest
        {
            Xid = xid,
            Op = op,
            Number = number,
            Write = Write.Request(connection.SessionId, connection.Epoch, number, op, body),
            Proof = proof,
            CameMs = nowMs,
        });
    }

    /// <summary>Queues a read, and serves it immediately if nothing is before it and it needs no read index.</summary>
    public void AddRead(Connection connection, int xid, OpCode op, ReadOnlyMemory<byte> body, long nowMs)
    {
        bool needsReadIndex =
            op == OpCode.Sync || (connection is { IsLinearizable: true, IsReadOnly: false } && ReadRequests.IsOfTree(op));
        if (!needsReadIndex && connection.Pending.Count == 0)
        {
            reads.Handle(connection, xid, op, body);
            outbox.Wake(connection);
            connection.Stats.RecordResponse(op, xid, replica.Tree.LastZxid, nowMs, nowMs);
            return;
        }
        PendingRequest request = Enqueue(
            connection, new PendingRequest { Xid = xid, Op = op, Body = body.ToArray(), IsHeld = needsReadIndex, CameMs = nowMs });
        if (needsReadIndex)
        {
            outbox.RequestReadIndex(new WaitingRequest(connection, request));
        }
    }

    /// <summary>Queues a read that is served after <see cref="Release"/>.</summary>
    public WaitingRequest AddHeldRead(Connection connection, int xid, OpCode op, ReadOnlyMemory<byte> body, long nowMs) =>
        new(connection, Enqueue(
            connection, new PendingRequest { Xid = xid, Op = op, Body = body.ToArray(), IsHeld = true, CameMs = nowMs }));

    /// <summary>Serves a held read as soon as nothing is before it.</summary>
    public void Release(WaitingRequest held)
    {
        held.Request.IsHeld = false;
        if (held.Connection.State == ConnectionState.Open)
        {
            held.Connection.HeldReads--;
            Advance(held.Connection);
        }
    }

    /// <summary>This member has applied the read index of these reads; or, with false, no leader provided one.</summary>
    public void ReadIndexDone(List<WaitingRequest> held, bool isDone)
    {
        foreach (WaitingRequest read in held)
        {
            if (isDone)
            {
                Release(read);
            }
            else
            {
                _unanswered.Add(read);
            }
        }
    }

    /// <summary>Retries the reads without a response from the leader.</summary>
    public void RetryReadIndex()
    {
        foreach (WaitingRequest read in _unanswered)
        {
            if (read.Connection.State == ConnectionState.Open)
            {
                outbox.RequestReadIndex(read);
            }
        }
        _unanswered.Clear();
    }

    /// <summary>Responds to a client's applied write, which is its first pending request.</summary>
    public void Applied(Connection connection, long number, in WriteResult outcome)
    {
        if (!connection.Pending.TryPeek(out PendingRequest? first) || first.Number != number)
        {
            // Only possible with a bug in Skep. The client would mistake this response for that of another request.
            closer.Close(connection);
            return;
        }
        connection.Dequeue();
        long nowMs = options.NowMs();
        audit.Add(connection, first, outcome);
        connection.SentMs = nowMs;
        connection.ResendAfterMs = connection.Pending.Count == 0 ? 0 : MinResendMs;
        if (first.Proof is not null)
        {
            connection.Reply(
                first.Xid, outcome.Zxid, outcome.Err, new SaslToken(first.Proof), static (SaslToken t, ref JuteWriter w) => t.Write(ref w));
        }
        else
        {
            connection.Reply(first.Xid, outcome.Zxid, outcome.Err, outcome, static (WriteResult a, ref JuteWriter w) => a.WriteBody(ref w));
        }
        connection.Stats.RecordResponse(first.Op, first.Xid, outcome.Zxid, first.CameMs, nowMs);
        outbox.Wake(connection);
        Advance(connection);
    }

    /// <summary>Resends a connection's overdue writes.</summary>
    public void ResendOverdue(Connection connection, long nowMs)
    {
        if (connection.ResendAfterMs > 0 && nowMs - connection.SentMs >= connection.ResendAfterMs)
        {
            connection.ResendAfterMs = Math.Min(MaxResendMs, connection.ResendAfterMs * 2);
            Resend(connection, nowMs);
        }
    }

    /// <summary>Sends a connection's pending writes to a new leader, since they may have been lost with the old one.</summary>
    public void ResendToNewLeader(Connection connection, long nowMs)
    {
        if (connection.ResendAfterMs > 0)
        {
            connection.ResendAfterMs = MinResendMs;
            Resend(connection, nowMs);
        }
    }

    private PendingRequest Enqueue(Connection connection, PendingRequest request)
    {
        connection.Enqueue(request);
        if (request.Write is not null && connection.HeldReads == 0)
        {
            Send(connection, request);
            return request;
        }
        connection.UnsentWrites += request.Write is null ? 0 : 1;
        connection.HeldReads += request.IsHeld ? 1 : 0;
        Advance(connection);
        return request;
    }

    // Serves the reads at the front of the queue, and sends the writes that no held read precedes.
    private void Advance(Connection connection)
    {
        while (connection.Pending.TryPeek(out PendingRequest? first) && first is { Write: null, IsHeld: false })
        {
            connection.Dequeue();
            if (first.Op == OpCode.Error)
            {
                connection.Reply(first.Xid, replica.Tree.LastZxid, first.Refusal);
            }
            else
            {
                reads.Handle(connection, first.Xid, first.Op, first.Body);
            }
            connection.Stats.RecordResponse(first.Op, first.Xid, replica.Tree.LastZxid, first.CameMs, options.NowMs());
            outbox.Wake(connection);
        }
        if (connection.UnsentWrites == 0)
        {
            return;
        }
        foreach (PendingRequest request in connection.Pending)
        {
            // The read would see a write that the client sent after it.
            if (request.IsHeld)
            {
                break;
            }
            if (request is { Write: not null, IsSent: false })
            {
                connection.UnsentWrites--;
                Send(connection, request);
            }
        }
    }

    private void Send(Connection connection, PendingRequest request)
    {
        request.IsSent = true;
        if (connection.ResendAfterMs == 0)
        {
            (connection.SentMs, connection.ResendAfterMs) = (options.NowMs(), MinResendMs);
        }
        outbox.AddWrite(request.Write);
    }

    private void Resend(Connection connection, long nowMs)
    {
        connection.SentMs = nowMs;
        if (connection.AttachWrite is { } attach)
        {
            outbox.AddWrite(attach);
        }
        foreach (PendingRequest request in connection.Pending)
        {
            if (request is { IsSent: true, Write: { } write })
            {
                outbox.AddWrite(write);
            }
        }
    }
}
