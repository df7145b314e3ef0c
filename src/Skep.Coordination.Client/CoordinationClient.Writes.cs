using Skep.Coordination.Client.Requests;
using Skep.Jute;

namespace Skep.Coordination.Client;

public sealed partial class CoordinationClient
{
    /// <summary>Creates a znode; its parent must exist.</summary>
    /// <param name="path">The path; for a sequential znode, without the number at the end.</param>
    /// <param name="data">The data.</param>
    /// <param name="mode">The kind of znode.</param>
    /// <param name="acl">The permissions; null for <see cref="Acls.Open"/>.</param>
    /// <param name="ttl">For the two modes with a time to live: how long the znode may stay unchanged, up to 2^39 ms.</param>
    /// <param name="ct">Cancels the wait; the server may still create the znode.</param>
    public Task<CreatedNode> CreateAsync(
        string path, ReadOnlyMemory<byte> data = default, CreateMode mode = CreateMode.Persistent,
        IReadOnlyList<Acl>? acl = null, TimeSpan? ttl = null, CancellationToken ct = default)
    {
        mode.Check(ttl);
        string full = _chroot.Full(path);
        return ttl is TimeSpan time
            ? WriteAsync(
                OpCode.CreateTtl,
                path,
                new CreateTtlRequest(full, data, acl ?? Acls.Open, (int)mode, (long)time.TotalMilliseconds),
                data.Length,
                ReadCreated,
                ct)
            : WriteAsync(mode.Operation(), path, new CreateRequest(full, data, acl ?? Acls.Open, (int)mode), data.Length, ReadCreated, ct);
    }

    /// <summary>
    /// Like <see cref="CreateAsync"/>, for recipes: if the session expires meanwhile, the next session creates the znode.
    /// </summary>
    internal Task<CreatedNode> CreateOwnAsync(string path, ReadOnlyMemory<byte> data, CreateMode mode, CancellationToken ct) =>
        WriteAsync(
            mode.Operation(),
            path,
            new CreateRequest(_chroot.Full(path), data, Acls.Open, (int)mode),
            data.Length,
            ReadCreated,
            ct,
            isForAnySession: true);

    /// <summary>Deletes a znode without children.</summary>
    /// <param name="path">The path.</param>
    /// <param name="version">Deletes the znode only if it has this version; -1 for any version.</param>
    /// <param name="ct">Cancels the wait; the server may still delete the znode.</param>
    public Task DeleteAsync(string path, int version = -1, CancellationToken ct = default) =>
        WriteAsync(OpCode.Delete, path, new VersionedPathRequest(_chroot.Full(path), version), 0, static (ref JuteReader _) => true, ct);

    /// <summary>
    /// Deletes an ephemeral znode of a session. If that session has ended, it does nothing, because another client may have created a znode
    /// of the same name.
    /// </summary>
    internal Task DeleteOwnAsync(string path, long sessionId)
    {
        var frame = RequestFrame.Make(OpCode.Delete, new VersionedPathRequest(_chroot.Full(path), -1));
        return SendAsync(
            new Request<bool>(OpCode.Delete, path, frame, Checked(OpCode.Delete, path, static (ref JuteReader _) => true))
            {
                SessionId = sessionId,
            }, CancellationToken.None);
    }

    /// <summary>Replaces a znode's data.</summary>
    /// <param name="path">The path.</param>
    /// <param name="data">The new data.</param>
    /// <param name="version">Replaces the data only if the znode has this version; -1 for any version.</param>
    /// <param name="ct">Cancels the wait; the server may still replace the data.</param>
    public Task<Stat> SetDataAsync(string path, ReadOnlyMemory<byte> data, int version = -1, CancellationToken ct = default) =>
        WriteAsync(OpCode.SetData, path, new SetDataRequest(_chroot.Full(path), data, version), data.Length, ReadStat, ct);

    /// <summary>Replaces a znode's ACL.</summary>
    /// <param name="path">The path.</param>
    /// <param name="acl">The new ACL.</param>
    /// <param name="aclVersion">Replaces the ACL only if it has this version; -1 for any version.</param>
    /// <param name="ct">Cancels the wait; the server may still replace the ACL.</param>
    public Task<Stat> SetAclAsync(string path, IReadOnlyList<Acl> acl, int aclVersion = -1, CancellationToken ct = default) =>
        WriteAsync(OpCode.SetAcl, path, new SetAclRequest(_chroot.Full(path), acl, aclVersion), 64 * acl.Count, ReadStat, ct);

    /// <summary>
    /// Raises the number for the next sequential child of a znode to at least this value; it never decreases. Only Skep's servers support
    /// this request.
    /// </summary>
    /// <param name="path">The path of the parent. The session needs the admin permission for it.</param>
    /// <param name="number">The number; in the child's name it has ten digits.</param>
    /// <param name="ct">Cancels the wait; the server may still raise the number.</param>
    /// <exception cref="CoordinationException">
    /// <see cref="ErrorCode.Unimplemented"/> from other servers, which also close the connection. <see cref="ErrorCode.ThrottledOp"/> until
    /// all members of the ensemble have reported that they support the request: try again soon.
    /// </exception>
    public Task RaiseSequenceAsync(string path, int number, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(number);
        return WriteAsync(
            OpCode.RaiseSequence, path, new VersionedPathRequest(_chroot.Full(path), number), 0, static (ref JuteReader _) => true, ct);
    }

    /// <summary>Executes all operations of a transaction, or none of them.</summary>
    /// <returns>A result for each operation, in the same order.</returns>
    /// <exception cref="MultiException">No operation was executed; the exception says which one failed, and why.</exception>
    public Task<IReadOnlyList<TransactionResult>> MultiAsync(Transaction transaction, CancellationToken ct = default) =>
        DoAllAsync(transaction, isForAnySession: false, ct);

    internal async Task<IReadOnlyList<TransactionResult>> DoAllAsync(Transaction transaction, bool isForAnySession, CancellationToken ct)
    {
        MultiOp[] ops = [.. transaction.Ops.Select(o => o with { Path = _chroot.Full(o.Path) })];
        int dataBytes = ops.Sum(o => o.Path.Length + o.Data.GetValueOrDefault().Length + 64);
        MultiResponse multi = await WriteAsync(OpCode.Multi, "", new MultiRequest(ops), dataBytes, MultiResponse.Read, ct, isForAnySession)
            .ConfigureAwait(false);
        var results = new TransactionResult[multi.Results.Count];
        for (int i = 0; i < results.Length; i++)
        {
            MultiResult result = multi.Results[i];
            if (result.Err != ErrorCode.Ok)
            {
                ChrootMissingException? cause = result.Err == ErrorCode.NoNode && await IsChrootMissingAsync(ct).ConfigureAwait(false)
                    ? new ChrootMissingException(_chroot.Prefix, transaction.Ops[i].Path) : null;
                throw new MultiException(i, transaction.Ops[i].Type, result.Err, transaction.Ops[i].Path, cause);
            }
            string path = result.Path.Length == 0 ? transaction.Ops[i].Path : _chroot.Short(result.Path);
            results[i] = new TransactionResult(transaction.Ops[i].Type, path, result.Stat);
        }
        return results;
    }

    private CreatedNode ReadCreated(ref JuteReader reader)
    {
        var response = Create2Response.Read(ref reader);
        return new CreatedNode(_chroot.Short(response.Path), response.Stat);
    }

    private static Stat ReadStat(ref JuteReader reader) => StatResponse.Read(ref reader).Stat;
}
