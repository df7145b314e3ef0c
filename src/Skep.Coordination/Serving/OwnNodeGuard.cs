using System.Buffers;
using System.Text;
using Skep.Coordination.Access;
using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Protects the cluster's own nodes where ACLs cannot: the root's ACL lets any client delete <c>/skep</c>, and managers of earlier releases
/// write below the reserved parent as anonymous clients. A write is rejected before it becomes a command, because members of earlier builds
/// would apply it, and all members must behave alike.
/// </summary>
/// <param name="reservedParent">A node whose children only superusers may write; null for none.</param>
internal sealed class OwnNodeGuard(
    string? reservedParent, Replica replica, ClientTable clients, RequestPipeline requests, AuditTrail audit, Outbox outbox)
{
    public static readonly Acl[] Readable = [new((int)Permissions.Read, new AclId("world", "anyone"))];

    // The path as encoded in requests, with its length prefix.
    private static readonly byte[] PathInRequests = [0, 0, 0, (byte)Member.OwnPath.Length, .. "/skep"u8];

    private readonly byte[]? _reservedPrefix = reservedParent is null ? null : Encoding.UTF8.GetBytes(reservedParent + "/");

    /// <summary>Creates the node if it is missing. Called on the leader.</summary>
    public void Create()
    {
        if (replica.Tree.Exists(Member.OwnPath, out _) == ErrorCode.NoNode)
        {
            outbox.AddWrite(Write.Own(OpCode.Create, new CreateRequest(Member.OwnPath, ReadOnlyMemory<byte>.Empty, Readable, 0)));
        }
    }

    /// <summary>Refuses a request with a protected write, unless a superuser sent it. Returns whether it did.</summary>
    public bool TryRefuse(Connection connection, RequestHeader header, ReadOnlyMemory<byte> body, long nowMs)
    {
        var op = (OpCode)header.Type;
        if (!MayBeProtected(op, body.Span))
        {
            return false;
        }
        var reader = new JuteReader(body);
        IReadOnlyList<MultiOp> ops = op == OpCode.Multi ? MultiRequest.Read(ref reader).Ops : [Requests.ReadWrite(op, ref reader)];
        int at = ops.TakeWhile(part => !IsProtected(part)).Count();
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

    // Searches the bytes, so that most requests need not be parsed again.
    private bool MayBeProtected(OpCode op, ReadOnlySpan<byte> body) =>
        (op is OpCode.Delete or OpCode.Multi && body.IndexOf(PathInRequests) >= 0)
        || (op != OpCode.CloseSession && _reservedPrefix is not null && body.IndexOf(_reservedPrefix) >= 0);

    private bool IsProtected(MultiOp write) => write is { Type: OpCode.Delete, Path: Member.OwnPath }
        || (write.Type != OpCode.Check && reservedParent is not null && ZnodePath.Parent(write.Path) == reservedParent);
}
