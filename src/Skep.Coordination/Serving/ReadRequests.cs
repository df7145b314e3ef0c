using System.Text;
using Skep.Coordination.Auditing;
using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Coordination.Watches;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>Handles the requests that a member serves locally from its own tree: reads, and requests about watches.</summary>
internal sealed class ReadRequests(
    Replica replica, ClientTable clients, WatchTable watches, WatchNotifier notifier, ConnectionCloser closer)
{
    // A small request can name one large znode thousands of times.
    private const long MaxMultiReadBytes = 64 << 20;

    private ZnodeTree Tree => replica.Tree;

    /// <summary>Whether the response depends on the tree, and so can be stale.</summary>
    public static bool IsOfTree(OpCode op) =>
        op is OpCode.Exists or OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2 or OpCode.GetAcl
            or OpCode.MultiRead or OpCode.GetEphemerals or OpCode.GetAllChildrenNumber or OpCode.SetWatches or OpCode.SetWatches2;

    /// <summary>Executes a request, and responds.</summary>
    public void Handle(Connection connection, int xid, OpCode op, ReadOnlyMemory<byte> body)
    {
        try
        {
            Read(connection, xid, op, body);
        }
        catch (JuteFormatException)
        {
            connection.Reply(xid, Tree.LastZxid, ErrorCode.MarshallingError);
        }
    }

    private void Read(Connection connection, int xid, OpCode op, ReadOnlyMemory<byte> body)
    {
        var reader = new JuteReader(body);
        var caller = new Caller(connection.SessionId, clients.IdentitiesOf(connection));
        ErrorCode err;
        switch (op)
        {
            case OpCode.Exists:
                var exists = PathWatchRequest.Read(ref reader);
                err = Tree.Exists(exists.Path, out Stat stat);
                Watch(connection, exists, WatchKinds.Data, err is ErrorCode.Ok or ErrorCode.NoNode);
                Reply(connection, xid, err, new StatResponse(stat));
                break;
            case OpCode.GetData:
                var get = PathWatchRequest.Read(ref reader);
                err = Tree.GetData(caller, get.Path, out GetDataResponse data);
                Watch(connection, get, WatchKinds.Data, err == ErrorCode.Ok);
                Reply(connection, xid, err, data);
                break;
            case OpCode.GetChildren or OpCode.GetChildren2:
                var list = PathWatchRequest.Read(ref reader);
                err = Tree.GetChildren(caller, list.Path, out GetChildren2Response children);
                Watch(connection, list, WatchKinds.Child, err == ErrorCode.Ok);
                if (op == OpCode.GetChildren)
                {
                    Reply(connection, xid, err, new GetChildrenResponse(children.Children));
                }
                else
                {
                    Reply(connection, xid, err, children);
                }
                break;
            case OpCode.GetAcl:
                err = Tree.GetAcl(caller, reader.ReadRequiredString(), out GetAclResponse acl);
                Reply(connection, xid, err, acl);
                break;
            case OpCode.Sync:
                // The path comes back as the client sent it, even if it sent none.
                connection.Reply(
                    xid,
                    Tree.LastZxid,
                    ErrorCode.Ok,
                    reader.ReadBuffer(),
                    static (ReadOnlyMemory<byte>? path, ref JuteWriter w) => w.WriteBuffer(path));
                break;
            case OpCode.Sasl:
                // The response is stored in place of the request (see Authentication). It has no zxid: the client's next request is
                // setWatches, whose last seen zxid must be that of its previous connection.
                connection.Reply(
                    xid, 0, ErrorCode.Ok, SaslToken.Read(ref reader), static (SaslToken t, ref JuteWriter w) => t.Write(ref w));
                break;
            case OpCode.Multi:
                // Rejected before it became a command (see OwnNodeGuard): the response is stored in place of the request.
                Reply(connection, xid, ErrorCode.Ok, MultiResponse.Read(ref reader));
                break;
            case OpCode.DeleteContainer:
                connection.Reply(xid, Tree.LastZxid, ErrorCode.BadArguments);
                break;
            case OpCode.MultiRead:
                Reply(connection, xid, ErrorCode.Ok, ReadParts(caller, MultiRequest.Read(ref reader).Ops));
                break;
            case OpCode.GetEphemerals:
                Reply(connection, xid, ErrorCode.Ok, new GetChildrenResponse(
                    Tree.Ephemerals(connection.SessionId, PathRequest.Read(ref reader).Path)));
                break;
            case OpCode.GetAllChildrenNumber:
                err = Tree.CountBelow(caller, reader.ReadRequiredString(), out int count);
                Reply(connection, xid, err, new GetAllChildrenNumberResponse(count));
                break;
            case OpCode.WhoAmI:
                Reply(connection, xid, ErrorCode.Ok, new WhoAmIResponse(
                    [.. caller.Identities.Select(static i => new ClientInfo(i.Scheme, AuditLines.UserOf(i)))]));
                break;
            case OpCode.SetWatches:
                var set = SetWatches.Read(ref reader);
                CatchUpWatches(
                    connection, xid, new SetWatches2(set.RelativeZxid, set.DataWatches, set.ExistWatches, set.ChildWatches, [], []));
                break;
            case OpCode.SetWatches2:
                CatchUpWatches(connection, xid, SetWatches2.Read(ref reader));
                break;
            case OpCode.AddWatch:
                AddWatch(connection, xid, AddWatchRequest.Read(ref reader));
                break;
            case OpCode.RemoveWatches or OpCode.CheckWatches:
                var typed = TypedWatchRequest.Read(ref reader);
                WatchKinds kinds = typed.Type switch
                {
                    1 => WatchKinds.Child,
                    2 => WatchKinds.Data,
                    3 => WatchKinds.Any,
                    4 => WatchKinds.Persistent,
                    5 => WatchKinds.Recursive,
                    _ => throw new JuteFormatException(
                        $"unknown watch type {typed.Type}; expected 1 (children), 2 (data), 3 (any), 4 (persistent) or "
                        + "5 (persistent recursive)"),
                };
                bool had = op == OpCode.RemoveWatches
                    ? watches.Remove(connection.SessionId, typed.Path, kinds)
                    : watches.Has(connection.SessionId, typed.Path, kinds);
                connection.Reply(xid, Tree.LastZxid, had ? ErrorCode.Ok : ErrorCode.NoWatcher);
                break;
            case OpCode.Check when VersionedPathRequest.Read(ref reader) is var _:
            default:
                // ZooKeeper, too, supports check only as a part of a multi.
                connection.Reply(xid, Tree.LastZxid, ErrorCode.Unimplemented);
                closer.Close(connection);
                break;
        }
    }

    private MultiResponse ReadParts(Caller caller, IReadOnlyList<MultiOp> parts)
    {
        List<MultiResult> results = [];
        long bytes = 0;
        foreach (MultiResult result in parts.Select(part => ReadPart(caller, part)))
        {
            bytes += (result.Data?.Length ?? 0) + result.Children.Sum(static name => sizeof(int) + (long)Encoding.UTF8.GetByteCount(name));
            if (bytes > MaxMultiReadBytes)
            {
                throw new JuteFormatException($"the response to a multiRead exceeds {MaxMultiReadBytes >> 20} MiB; split the request");
            }
            results.Add(result);
        }
        return new(results);
    }

    private void Reply<T>(Connection connection, int xid, ErrorCode err, T body) where T : IJuteRecord<T>
    {
        if (err == ErrorCode.Ok)
        {
            connection.Reply(xid, Tree.LastZxid, err, body, static (T b, ref JuteWriter w) => b.Write(ref w));
        }
        else
        {
            connection.Reply(xid, Tree.LastZxid, err);
        }
    }

    private void Watch(Connection connection, PathWatchRequest request, WatchKinds kind, bool isSet)
    {
        if (isSet && request.Watch)
        {
            watches.Add(connection.SessionId, request.Path, kind);
        }
    }

    private void CatchUpWatches(Connection connection, int xid, SetWatches2 request)
    {
        foreach (WatchEvent missed in CatchUp.Apply(Tree, watches, connection.SessionId, request))
        {
            notifier.Notify(connection, missed);
        }
        connection.Reply(xid, Tree.LastZxid, ErrorCode.Ok);
    }

    private void AddWatch(Connection connection, int xid, AddWatchRequest request)
    {
        if (request.Mode is not (0 or 1))
        {
            throw new JuteFormatException($"unknown watch mode {request.Mode}; expected 0 (persistent) or 1 (persistent recursive)");
        }
        watches.Add(connection.SessionId, request.Path, request.Mode == 0 ? WatchKinds.Persistent : WatchKinds.Recursive);
        // An error number follows the header, as ZooKeeper's ErrorResponse has it.
        connection.Reply(xid, Tree.LastZxid, ErrorCode.Ok, 0, static (int err, ref JuteWriter w) => w.WriteInt(err));
    }

    private MultiResult ReadPart(Caller caller, MultiOp part)
    {
        var done = new MultiResult(part.Type, ErrorCode.Ok, "", default, null, []);
        if (part.Type == OpCode.GetData)
        {
            ErrorCode err = Tree.GetData(caller, part.Path, out GetDataResponse data);
            return err == ErrorCode.Ok ? done with { Data = data.Data, Stat = data.Stat } : MultiResult.Failed(err);
        }
        if (part.Type != OpCode.GetChildren)
        {
            throw new JuteFormatException($"a multiRead contains an operation of type {part.Type}; expected getData or getChildren");
        }
        ErrorCode listed = Tree.GetChildren(caller, part.Path, out GetChildren2Response children);
        return listed == ErrorCode.Ok ? done with { Children = children.Children } : MultiResult.Failed(listed);
    }
}
