using Skep.Coordination.Replication;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Answers each client's requests in the order in which they came. Writes go to the leader at once, and are sent again until this
/// member sees them applied; reads are answered here once nothing waits before them.
/// </summary>
internal sealed class RequestPipeline(
    MemberOptions options, Replica replica, ReadRequests reads, AuditTrail audit, ConnectionCloser closer, Outbox outbox)
{
    /// <summary>How long a write goes unanswered before it is sent again: at first, and at most.</summary>
    public const int MinResendMs = 1_000;

    public const int MaxResendMs = 8_000;

    // Reads for which no leader answered: it is asked again at the next tick.
    private readonly List<WaitingRequest> _unanswered = [];

    /// <summary>Answers a request with an error, in its turn.</summary>
    public void Refuse(Connection connection, RequestHeader header, ErrorCode err, long nowMs) =>
        Enqueue(connection, new PendingRequest { Xid = header.Xid, Op = OpCode.Error, Refusal = err, CameMs = nowMs });

    /// <summary>Takes a write, and sends it to the leader.</summary>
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

    /// <summary>Takes a read, and answers it at once where nothing is before it and no leader has to be asked.</summary>
    public void AddRead(Connection connection, int xid, OpCode op, ReadOnlyMemory<byte> body, long nowMs)
    {
        bool needsReadIndex =
            op == OpCode.Sync || (connection is { IsLinearizable: true, IsReadOnly: false } && ReadRequests.IsOfTree(op));
        if (!needsReadIndex && connection.Pending.Count == 0)
        {
            reads.Answer(connection, xid, op, body);
            outbox.Wake(connection);
            connection.Figures.Answer(op, xid, replica.Tree.LastZxid, nowMs, nowMs);
            return;
        }
        PendingRequest request = Enqueue(
            connection, new PendingRequest { Xid = xid, Op = op, Body = body.ToArray(), IsHeld = needsReadIndex, CameMs = nowMs });
        if (needsReadIndex)
        {
            outbox.AskLeader(new WaitingRequest(connection, request));
        }
    }

    /// <summary>Takes a read that is answered after <see cref="Release"/>.</summary>
    public WaitingRequest AddHeldRead(Connection connection, int xid, OpCode op, ReadOnlyMemory<byte> body, long nowMs) =>
        new(connection, Enqueue(
            connection, new PendingRequest { Xid = xid, Op = op, Body = body.ToArray(), IsHeld = true, CameMs = nowMs }));

    /// <summary>Answers a held read as soon as nothing waits before it.</summary>
    public void Release(WaitingRequest held)
    {
        held.Request.IsHeld = false;
        if (held.Connection.State == ConnectionState.Open)
        {
            held.Connection.HeldReads--;
            Advance(held.Connection);
        }
    }

    /// <summary>This member has applied what was committed when these reads came; or, with false, no leader said what that is.</summary>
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

    /// <summary>Asks the leader again for the reads for which none answered.</summary>
    public void AskLeaderAgain()
    {
        foreach (WaitingRequest read in _unanswered)
        {
            if (read.Connection.State == ConnectionState.Open)
            {
                outbox.AskLeader(read);
            }
        }
        _unanswered.Clear();
    }

    /// <summary>Answers a client's write that was applied: the first of its requests that wait.</summary>
    public void Applied(Connection connection, long number, in Answer answer)
    {
        if (!connection.Pending.TryPeek(out PendingRequest? first) || first.Number != number)
        {
            // Cannot happen unless there is a fault in Skep. The client would take this answer for another request's.
            closer.Close(connection);
            return;
        }
        connection.Dequeue();
        long nowMs = options.NowMs();
        audit.Add(connection, first, answer);
        connection.SentMs = nowMs;
        connection.ResendAfterMs = connection.Pending.Count == 0 ? 0 : MinResendMs;
        if (first.Proof is not null)
        {
            connection.Reply(
                first.Xid, answer.Zxid, answer.Err, new SaslToken(first.Proof), static (SaslToken t, ref JuteWriter w) => t.Write(ref w));
        }
        else
        {
            connection.Reply(first.Xid, answer.Zxid, answer.Err, answer, static (Answer a, ref JuteWriter w) => a.WriteBody(ref w));
        }
        connection.Figures.Answer(first.Op, first.Xid, answer.Zxid, first.CameMs, nowMs);
        outbox.Wake(connection);
        Advance(connection);
    }

    /// <summary>Sends a connection's unanswered writes again where that is due.</summary>
    public void ResendOverdue(Connection connection, long nowMs)
    {
        if (connection.ResendAfterMs > 0 && nowMs - connection.SentMs >= connection.ResendAfterMs)
        {
            connection.ResendAfterMs = Math.Min(MaxResendMs, connection.ResendAfterMs * 2);
            Resend(connection, nowMs);
        }
    }

    /// <summary>Sends a connection's unanswered writes to a new leader: they were perhaps lost with the former one.</summary>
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

    // Answers the reads that have come to the front, and sends the writes before which no held read is left.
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
                reads.Answer(connection, first.Xid, first.Op, first.Body);
            }
            connection.Figures.Answer(first.Op, first.Xid, replica.Tree.LastZxid, first.CameMs, options.NowMs());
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
