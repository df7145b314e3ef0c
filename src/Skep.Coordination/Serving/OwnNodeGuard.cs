using System.Buffers;
using Skep.Coordination.Access;
using Skep.Coordination.Replication;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Protects the node <c>/skep</c>, which contains the cluster's own nodes. The root's ACL would let any client delete it. Such a delete is
/// rejected before it becomes a command, because members of earlier builds would apply it, and all members must behave alike.
/// </summary>
internal sealed class OwnNodeGuard(Replica replica, ClientTable clients, RequestPipeline requests, AuditTrail audit, Outbox outbox)
{
    private static readonly Acl[] Readable = [new((int)Permissions.Read, new AclId("world", "anyone"))];

    // The path as encoded in requests, with its length prefix.
    private static readonly byte[] PathInRequests = [0, 0, 0, (byte)Member.OwnPath.Length, .. "/skep"u8];

    /// <summary>Creates the node if it is missing. Called on the leader.</summary>
    public void Create()
    {
        if (replica.Tree.Exists(Member.OwnPath, out _) == ErrorCode.NoNode)
        {
            outbox.AddWrite(Write.Own(OpCode.Create, new CreateRequest(Member.OwnPath, ReadOnlyMemory<byte>.Empty, Readable, 0)));
        }
    }

    /// <summary>Refuses a request that would delete the node, unless a superuser sent it. Returns whether it did.</summary>
    public bool TryRefuse(Connection connection, RequestHeader header, ReadOnlyMemory<byte> body, long nowMs)
    {
        var op = (OpCode)header.Type;
        if (op is not (OpCode.Delete or OpCode.Multi) || body.Span.IndexOf(PathInRequests) < 0)
        {
            return false;
        }
        var reader = new JuteReader(body);
        IReadOnlyList<MultiOp> ops = op == OpCode.Multi ? MultiRequest.Read(ref reader).Ops : [MultiOp.Read(op, ref reader)];
        int at = ops.TakeWhile(static part => part is not { Type: OpCode.Delete, Path: Member.OwnPath }).Count();
        if (at == ops.Count || AccessRules.IsSuper(clients.IdentitiesOf(connection)))
        {
            return false;
        }
        if (op == OpCode.Multi)
        {
            // ZooKeeper's response when one operation of a multi fails: earlier ones are rolled back, and later ones are not tried.
            ErrorCode[] errors = [.. ops.Select(
                (_, i) => i < at ? ErrorCode.Ok : i == at ? ErrorCode.NoAuth : ErrorCode.RuntimeInconsistency)];
            var outcome = new ArrayBufferWriter<byte>();
            JuteFrame.Put(outcome, new MultiResponse([.. errors.Select(MultiResult.Failed)]));
            requests.AddRead(connection, header.Xid, op, outcome.WrittenMemory, nowMs);
        }
        else
        {
            requests.Refuse(connection, header, ErrorCode.NoAuth, nowMs);
        }
        audit.AddRefused(connection, op, body, ErrorCode.NoAuth);
        return true;
    }
}
