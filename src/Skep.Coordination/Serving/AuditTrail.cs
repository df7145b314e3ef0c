using Skep.Coordination.Auditing;
using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Audits the writes of this member's clients and their outcomes, as ZooKeeper's servers do. A client may disconnect before its writes are
/// applied, so they are kept here until then.
/// </summary>
/// <param name="write">Writes a line of the audit log; null if auditing is off.</param>
internal sealed class AuditTrail(Action<string>? write, ClientTable clients)
{
    private const int MaxWaitingSizeBytes = 16 * 1024 * 1024;

    // Writes in flight whose connection is gone, by session. A session has one connection at a time, and so one entry.
    private readonly Dictionary<long, LeftBehind> _leftBehind = [];
    private int _leftBehindSizeBytes;

    /// <summary>A client's write was applied, or refused by the tree.</summary>
    public void Add(Connection connection, PendingRequest request, in WriteResult outcome) =>
        Add(connection.SessionId, connection.Peer.Address, request, outcome);

    /// <summary>A client's write was refused before it became a command.</summary>
    public void AddRefused(Connection connection, OpCode op, ReadOnlyMemory<byte> body, ErrorCode err)
    {
        if (write is not null)
        {
            WriteLines(connection.SessionId, connection.Peer.Address, op, body, new WriteResult(op, 0, err, default, default));
        }
    }

    /// <summary>A connection is about to forget its requests: keeps the writes among them until their outcome is known.</summary>
    public void KeepWritesOf(Connection connection)
    {
        if (write is null || !connection.Pending.Any(IsAudited))
        {
            return;
        }
        Forget(connection.SessionId);
        var kept = new LeftBehind(connection.Peer.Address, connection.Epoch, new());
        foreach (PendingRequest request in connection.Pending.Where(IsAudited))
        {
            if (_leftBehindSizeBytes + request.SizeBytes > MaxWaitingSizeBytes)
            {
                Add(connection.SessionId, kept.Address, request, outcome: null);
                continue;
            }
            kept.Writes.Enqueue(request);
            _leftBehindSizeBytes += request.SizeBytes;
        }
        _leftBehind[connection.SessionId] = kept;
    }

    /// <summary>A write was applied whose client is not connected here any more, or never was.</summary>
    public void AddLeftBehind(long sessionId, int epoch, long number, in WriteResult outcome)
    {
        if (!_leftBehind.TryGetValue(sessionId, out LeftBehind? kept) || kept.Epoch != epoch)
        {
            return;
        }
        while (kept.Writes.TryPeek(out PendingRequest? first) && first.Number <= number)
        {
            kept.Writes.Dequeue();
            _leftBehindSizeBytes -= first.SizeBytes;
            if (first.Number == number)
            {
                Add(sessionId, kept.Address, first, outcome);
            }
        }
    }

    /// <summary>
    /// Forgets the writes kept for a session that was resumed elsewhere or has ended: those not applied by then never will be.
    /// </summary>
    public void Forget(long sessionId)
    {
        if (_leftBehind.Remove(sessionId, out LeftBehind? kept))
        {
            _leftBehindSizeBytes -= kept.Writes.Sum(static request => request.SizeBytes);
        }
    }

    /// <summary>The whole tree came from another member, so the outcome of the writes kept here will not be known.</summary>
    public void AddAllWithoutOutcome()
    {
        foreach ((long sessionId, LeftBehind kept) in _leftBehind)
        {
            foreach (PendingRequest request in kept.Writes)
            {
                Add(sessionId, kept.Address, request, outcome: null);
            }
        }
        _leftBehind.Clear();
        _leftBehindSizeBytes = 0;
    }

    /// <summary>
    /// A session has ended, and its ephemeral nodes were deleted. Every member logs them, because an expired session has no connection
    /// anywhere.
    /// </summary>
    public void AddEnd(long sessionId, IReadOnlyList<Change> changes)
    {
        Forget(sessionId);
        if (write is not null)
        {
            foreach (Change deleted in changes.Where(static change => change.Kind == ChangeKind.Deleted))
            {
                write(AuditLines.OfEphemeral(sessionId, deleted.Path));
            }
        }
    }

    private void Add(long sessionId, string address, PendingRequest request, WriteResult? outcome)
    {
        if (write is not null && IsAudited(request))
        {
            WriteLines(sessionId, address, request.Op, Write.BodyOf(request.Write!), outcome);
        }
    }

    private void WriteLines(long sessionId, string address, OpCode op, ReadOnlyMemory<byte> body, WriteResult? outcome)
    {
        foreach (string line in AuditLines.OfRequest(sessionId, clients.IdentitiesOf(sessionId), address, op, body, outcome))
        {
            write!(line);
        }
    }

    private static bool IsAudited(PendingRequest request) =>
        request is { Write: not null, IsSent: true, Op: not (OpCode.Auth or OpCode.CloseSession) };

    private sealed record LeftBehind(string Address, int Epoch, Queue<PendingRequest> Writes);
}
