using Skep.Coordination.Replication;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Lets clients raise a node's sequence, which ZooKeeper's protocol has no request for: <c>swarmctl</c> does it when it imports a tree.
/// Members of earlier builds ignore the command, and would number new nodes differently from then on. So the request becomes a command
/// only while every member has just said that it knows it. Soon afterwards a snapshot takes the command's place in the log, since a
/// member may be started again as an earlier build, and would read it there.
/// </summary>
internal sealed class SequenceRaises(IConsensus consensus, Outbox outbox)
{
    /// <summary>Begins a message that asks another member whether it knows the request.</summary>
    public const byte QuestionKind = 4;

    /// <summary>Begins the answer of a member that does.</summary>
    public const byte AnswerKind = 5;

    /// <summary>For how long an answer holds: the member may be started again as another build.</summary>
    private const int AnswerHoldsMs = 10_000;

    /// <summary>The snapshot is taken so long after the last raise: an import makes thousands.</summary>
    private const int SnapshotAfterMs = 1_000;

    /// <summary>And so long after the snapshot before it: any client can send the request, and the tree may be large.</summary>
    private const int SnapshotEveryMs = 60_000;

    private readonly Dictionary<ulong, long> _answeredMs = [];
    private long? _raisedMs;
    private long _snapshotMs = long.MinValue / 2;

    /// <summary>
    /// Decides whether a request may become a command. While a member has not answered it may not: that member is asked, and the client
    /// tries again. No sequence is below 0, so a request for 0 or less only asks whether it could be done.
    /// </summary>
    /// <param name="body">The request.</param>
    /// <returns>What the client is told at once; null where the request is to become a command.</returns>
    public ErrorCode? Check(ReadOnlyMemory<byte> body, long nowMs)
    {
        bool isUnknown = false;
        foreach (ulong member in consensus.Others)
        {
            if (!_answeredMs.TryGetValue(member, out long answeredMs) || nowMs - answeredMs > AnswerHoldsMs)
            {
                isUnknown = true;
                outbox.AddMessage(member, [QuestionKind]);
            }
        }
        var reader = new JuteReader(body);
        bool isQuestion = VersionedPathRequest.Read(ref reader).Version <= 0;
        return isUnknown ? ErrorCode.ThrottledOp : isQuestion ? ErrorCode.Ok : null;
    }

    /// <summary>A member has said that it knows the request.</summary>
    public void Answered(ulong member, long nowMs) => _answeredMs[member] = nowMs;

    /// <summary>A sequence was raised.</summary>
    public void Applied(long nowMs) => _raisedMs = nowMs;

    /// <summary>Whether a snapshot is to be taken; said once for each.</summary>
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
