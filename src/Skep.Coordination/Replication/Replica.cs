using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Replication;

/// <summary>
/// One member's tree, and how commands change it. Pure: members that apply the same commands have the same tree and outcomes. Not
/// thread-safe.
/// </summary>
internal sealed class Replica(IOutcomes outcomes)
{
    /// <summary>The znodes and sessions.</summary>
    public ZnodeTree Tree { get; private set; } = ZnodeTree.New();

    /// <summary>Replaces the tree.</summary>
    public void Take(ZnodeTree tree) => Tree = tree;

    /// <summary>Applies the writes of one command. A write that this build does not know changes nothing, on any member.</summary>
    public void Apply(ReadOnlyMemory<byte> command)
    {
        if (Write.ReadHead(command.Span) is not long timeMs)
        {
            return;
        }
        Tree.EnforcesQuotas = Write.EnforcesQuotas(command.Span);
        ReadOnlyMemory<byte> rest = command[Write.HeadSizeBytes..];
        while (Write.TryTake(ref rest, out ReadOnlyMemory<byte> write))
        {
            try
            {
                var reader = new JuteReader(write);
                Apply((WriteKind)reader.ReadInt(), ref reader, timeMs);
            }
            catch (JuteFormatException)
            {
                // Its member has checked it, so another version wrote it.
            }
        }
    }

    private void Apply(WriteKind kind, ref JuteReader reader, long timeMs)
    {
        switch (kind)
        {
            case WriteKind.Open or WriteKind.Attach:
                Attach(kind, ref reader);
                break;
            case WriteKind.Request:
                ApplyRequest(ref reader, timeMs);
                break;
            case WriteKind.Expire:
                long sessionId = reader.ReadLong();
                int epoch = reader.ReadInt();
                // If the client has connected again meanwhile, the session has another epoch, and stays open.
                if (Tree.Sessions.GetValueOrDefault(sessionId)?.Epoch == epoch)
                {
                    End(sessionId, Tree.LastZxid + 1);
                }
                break;
            case WriteKind.Own:
                var op = (OpCode)reader.ReadInt();
                // Earlier builds remove containers this way too, without checking that they are still due.
                Do(Caller.Own, op, Requests.ReadWrite(op, ref reader), timeMs);
                break;
            case WriteKind.Passed:
                MultiOp passed = Requests.ReadWrite(OpCode.DeleteContainer, ref reader);
                if (Tree.HasPassed(passed.Path, timeMs))
                {
                    Do(Caller.Own, OpCode.DeleteContainer, passed, timeMs);
                }
                break;
            default:
                break;
        }
    }

    private void Attach(WriteKind kind, ref JuteReader reader)
    {
        long sessionId = reader.ReadLong();
        ReadOnlyMemory<byte> password = reader.ReadBuffer().GetValueOrDefault();
        var claim = new SessionClaim(reader.ReadLong(), reader.ReadInt(), reader.ReadRecords<AclId>(8));
        bool done = kind == WriteKind.Open
            ? Tree.OpenSession(sessionId, password.ToArray(), claim, Tree.LastZxid + 1)
            : Tree.AttachSession(sessionId, password.Span, claim);
        outcomes.Attached(claim.Token, sessionId, done ? Tree.Sessions[sessionId] : null);
    }

    private void ApplyRequest(ref JuteReader reader, long timeMs)
    {
        long sessionId = reader.ReadLong();
        int epoch = reader.ReadInt();
        long number = reader.ReadLong();
        // A write that was sent twice was applied already; one that follows a lost write is sent again after it.
        if (!Tree.Sessions.TryGetValue(sessionId, out Session? session) || session.Epoch != epoch || session.LastRequest + 1 != number)
        {
            return;
        }
        session.LastRequest = number;
        var op = (OpCode)reader.ReadInt();
        var caller = new Caller(sessionId, session.Identities);
        WriteResult outcome;
        switch (op)
        {
            case OpCode.Auth:
                var identity = AclId.Read(ref reader);
                if (!session.Identities.Contains(identity))
                {
                    session.Identities.Add(identity);
                }
                // No zxid: it comes before setWatches, which must find the one that the client saw on its last connection.
                outcome = new WriteResult(op, 0, ErrorCode.Ok, default, default);
                break;
            case OpCode.CloseSession:
                long zxid = Tree.LastZxid + 1;
                outcomes.Completed(sessionId, epoch, number, new WriteResult(op, zxid, ErrorCode.Ok, default, default));
                End(sessionId, zxid);
                return;
            case OpCode.Multi:
                outcome = DoAll(caller, MultiRequest.Read(ref reader), timeMs);
                break;
            default:
                outcome = Do(caller, op, Requests.ReadWrite(op, ref reader), timeMs);
                break;
        }
        outcomes.Completed(sessionId, epoch, number, outcome);
    }

    private WriteResult Do(Caller caller, OpCode op, MultiOp request, long timeMs)
    {
        long zxid = Tree.LastZxid + 1;
        MultiResult result = Tree.Apply(caller, request, zxid, timeMs);
        ReportChanges();
        return new WriteResult(op, zxid, result.Err, result, default);
    }

    private WriteResult DoAll(Caller caller, MultiRequest request, long timeMs)
    {
        long zxid = Tree.LastZxid + 1;
        MultiResponse response = Tree.ApplyAll(caller, request.Ops, zxid, timeMs);
        ReportChanges();
        return new WriteResult(OpCode.Multi, zxid, ErrorCode.Ok, default, response);
    }

    private void End(long sessionId, long zxid)
    {
        Tree.CloseSession(sessionId, zxid);
        ReportChanges();
        outcomes.Ended(sessionId, Tree.Changes);
    }

    private void ReportChanges()
    {
        foreach (Change change in Tree.Changes)
        {
            outcomes.Changed(change);
        }
        foreach (OverQuota over in Tree.OverQuotas)
        {
            outcomes.ExceededQuota(over);
        }
    }
}
