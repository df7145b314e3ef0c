using Skep.Coordination.Client.Requests;
using Skep.Jute;

namespace Skep.Coordination.Client;

public sealed partial class CoordinationClient
{
    private const string ConfigPath = "/zookeeper/config";

    /// <summary>Returns a znode's metadata; null if the znode does not exist.</summary>
    public Task<Stat?> ExistsAsync(string path, CancellationToken ct = default)
    {
        var frame = RequestFrame.Make(OpCode.Exists, new PathWatchRequest(_chroot.Full(path), false));
        return _session.SendAsync(
            new Request<Stat?>(OpCode.Exists, path, frame, (error, body) => ReadExists(path, error, body)) { IsRepeatable = true }, ct);
    }

    /// <summary>Returns a znode's data, without copying it from the received frame.</summary>
    public Task<NodeData> GetDataAsync(string path, CancellationToken ct = default) =>
        ReadAsync(OpCode.GetData, path, new PathWatchRequest(_chroot.Full(path), false), ReadData, ct);

    /// <summary>Returns the names of a znode's children, in no particular order.</summary>
    public Task<NodeChildren> GetChildrenAsync(string path, CancellationToken ct = default) =>
        ReadAsync(OpCode.GetChildren2, path, new PathWatchRequest(_chroot.Full(path), false), ReadChildren, ct);

    /// <summary>Returns a znode's ACL.</summary>
    public Task<NodeAcl> GetAclAsync(string path, CancellationToken ct = default) =>
        ReadAsync(OpCode.GetAcl, path, new PathRequest(_chroot.Full(path)), static (ref JuteReader r) =>
        {
            var response = GetAclResponse.Read(ref r);
            return new NodeAcl(response.Acl, response.Stat);
        }, ct);

    /// <summary>
    /// Waits until this client's server has applied every change that was committed before the call. The next read then sees them.
    /// </summary>
    public Task SyncAsync(string path, CancellationToken ct = default) =>
        ReadAsync(OpCode.Sync, path, new PathRequest(_chroot.Full(path)), static (ref JuteReader _) => true, ct);

    /// <summary>Returns the paths of this session's ephemeral znodes that begin with a prefix.</summary>
    public async Task<IReadOnlyList<string>> GetEphemeralsAsync(string prefix = "/", CancellationToken ct = default)
    {
        IReadOnlyList<string> paths = await ReadAsync(OpCode.GetEphemerals, prefix, new PathRequest(_chroot.Full(prefix)),
            static (ref JuteReader r) => GetChildrenResponse.Read(ref r).Children, ct).ConfigureAwait(false);
        return [.. paths.Select(_chroot.Short)];
    }

    /// <summary>Returns the number of a znode's descendants.</summary>
    public Task<int> GetAllChildrenNumberAsync(string path, CancellationToken ct = default) =>
        ReadAsync(OpCode.GetAllChildrenNumber, path, new PathRequest(_chroot.Full(path)),
            static (ref JuteReader r) => GetAllChildrenNumberResponse.Read(ref r).TotalNumber, ct);

    /// <summary>Returns the identities that the server knows this session by.</summary>
    public Task<IReadOnlyList<ClientInfo>> WhoAmIAsync(CancellationToken ct = default) =>
        _session.SendAsync(new Request<IReadOnlyList<ClientInfo>>(OpCode.WhoAmI, "", RequestFrame.Make(OpCode.WhoAmI),
            Checked(OpCode.WhoAmI, "", static (ref JuteReader r) => WhoAmIResponse.Read(ref r).ClientInfos))
        { IsRepeatable = true }, ct);

    /// <summary>Returns the ensemble's configuration, which the servers keep in a znode of their own. The chroot does not apply.</summary>
    public Task<NodeData> GetConfigAsync(CancellationToken ct = default) =>
        ReadAsync(OpCode.GetData, ConfigPath, new PathWatchRequest(ConfigPath, false), ReadData, ct);

    /// <summary>Sends several reads in one request. Each has its own result, so one may fail while the others succeed.</summary>
    public async Task<IReadOnlyList<BatchResult>> MultiReadAsync(ReadBatch batch, CancellationToken ct = default)
    {
        MultiResponse response = await ReadAsync(
            OpCode.MultiRead,
            "",
            new MultiRequest([.. batch.Ops.Select(o => o with { Path = _chroot.Full(o.Path) })]),
            MultiResponse.Read,
            ct).ConfigureAwait(false);
        return [.. response.Results.Select(
            (r, i) => new BatchResult(batch.Ops[i].Path, r.Err, r.Data.GetValueOrDefault(), r.Stat, r.Children))];
    }

    private static NodeData ReadData(ref JuteReader reader)
    {
        var response = GetDataResponse.Read(ref reader);
        return new NodeData(response.Data.GetValueOrDefault(), response.Stat) { IsNull = response.Data is null };
    }

    private static NodeChildren ReadChildren(ref JuteReader reader)
    {
        var response = GetChildren2Response.Read(ref reader);
        return new NodeChildren(response.Children, response.Stat);
    }

    private static Stat? ReadExists(string path, ErrorCode error, ReadOnlyMemory<byte> body)
    {
        if (error == ErrorCode.NoNode)
        {
            return null;
        }
        return Checked(OpCode.Exists, path, static (ref JuteReader r) => StatResponse.Read(ref r).Stat)(error, body);
    }
}
