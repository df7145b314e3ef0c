using Skep.Coordination.Replication;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Lets clients raise a node's sequence counter, which ZooKeeper's protocol cannot; <c>swarmctl</c> does so when it imports a tree. Members
/// of earlier builds ignore the command, and would then number new nodes differently. So the request becomes a command only if every member
/// has just confirmed that it supports it. A snapshot soon replaces the command in the log, because a member may be restarted as an earlier
/// build and replay it.
/// </summary>
internal sealed class SequenceRaises(IConsensus consensus, Outbox outbox)
{
    /// <summary>The first byte of a message that queries whether another member supports the request.</summary>
    public const byte QuestionKind = 4;

    /// <summary>The first byte of the response of a member that does.</summary>
    public const byte ResponseKind = 5;

    /// <summary>How long a response is valid: the member may be restarted as another build.</summary>
    private const int ConfirmationValidMs = 10_000;

    /// <summary>The snapshot is taken this long after the last raise: an import makes thousands.</summary>
    private const int SnapshotAfterMs = 1_000;

    /// <summary>And at least this long after the snapshot before it: any client can send the request, and the tree may be large.</summary>
    private const int SnapshotEveryMs = 60_000;

    private readonly Dictionary<ulong, long> _confirmedMs = [];
    private long? _raisedMs;
    private long _snapshotMs = long.MinValue / 2;

    /// <summary>
    /// Decides whether a request may become a command. If a member has not confirmed its support, it is queried, and the client retries. No
    /// sequence is below 0, so a request for 0 or less only checks for support.
    /// </summary>
    /// <returns>The error to return immediately; null if the request becomes a command.</returns>
    public ErrorCode? Check(ReadOnlyMemory<byte> body, long nowMs)
    {
        bool isUnknown = false;
        foreach (ulong member in consensus.Others)
        {
            if (!_confirmedMs.TryGetValue(member, out long confirmedMs) || nowMs - confirmedMs > ConfirmationValidMs)
            {
                isUnknown = true;
                outbox.AddMessage(member, [QuestionKind]);
            }
        }
        var reader = new JuteReader(body);
        bool isQuestion = VersionedPathRequest.Read(ref reader).Version <= 0;
        return isUnknown ? ErrorCode.ThrottledOp : isQuestion ? ErrorCode.Ok : null;
    }

    /// <summary>A member has confirmed that it supports the request.</summary>
    public void Confirm(ulong member, long nowMs) => _confirmedMs[member] = nowMs;

    /// <summary>A sequence was raised.</summary>
    public void Applied(long nowMs) => _raisedMs = nowMs;

    /// <summary>Whether a snapshot is due; true only once for each.</summary>
    public bool TakeSnapshotDue(long nowMs)
    {
        if (_raisedMs is not { } raisedMs || nowMs - raisedMs < SnapshotAfterMs || nowMs - _snapshotMs < SnapshotEveryMs)
        {
            return false;
        }
        (_raisedMs, _snapshotMs) = (null, nowMs);
        return true;
    }
}
