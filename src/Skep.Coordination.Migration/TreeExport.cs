using Skep.Coordination.Client;
using Skep.Coordination.Migration.Files;
using Skep.Jute;

namespace Skep.Coordination.Migration;

/// <summary>
/// Reads a tree through ZooKeeper's protocol. Other clients may change the tree meanwhile, so the result is not a point-in-time snapshot.
/// Each znode is consistent in itself: its data, ACL and children are read again until all three have the same Stat. The protocol does not
/// tell which znodes are containers or have a TTL.
/// </summary>
public sealed class TreeExport(CoordinationClient client, Action<int> progress)
{
    // Three requests sent right after one another seldom have a change between them.
    private const int MaxAttempts = 100;

    private long _startZxid;

    public StoredTree Tree { get; } = StoredTree.Empty();

    public int Ephemerals { get; private set; }

    public long DataBytes { get; private set; }

    /// <summary>Znodes that were created or changed after the export began.</summary>
    public int Changed { get; private set; }

    /// <summary>Transactions of any kind that were committed during the export.</summary>
    public long TransactionsMeanwhile { get; private set; }

    /// <summary>Whether a saved znode changed after it was read. If none did, the export is the tree as of its last zxid.</summary>
    public bool IsOutdated { get; private set; }

    /// <param name="from">The znode to export, with its descendants and its ancestors.</param>
    public async Task RunAsync(string from, CancellationToken ct)
    {
        await client.SyncAsync("/", ct);
        _startZxid = client.LastZxid;
        for (int slash = 0; slash >= 0 && from != "/"; slash = from.IndexOf('/', slash + 1))
        {
            Take(await ReadAsync(slash == 0 ? "/" : from[..slash], ct));
        }
        int done = 0;
        await foreach (TreeWalk.Found<StoredNode> found in TreeWalk.AllAsync(from, path => ReadAsync(path, ct), ct))
        {
            Take(found);
            progress(++done);
        }
        await client.SyncAsync("/", ct);
        Tree.LastZxid = client.LastZxid;
        TransactionsMeanwhile = Tree.LastZxid - _startZxid;

        // Sessions that open, close or expire are transactions too, so the count alone does not show a change.
        IsOutdated = TransactionsMeanwhile > 0 && await HasAnyChangedAsync(ct);
    }

    private async Task<bool> HasAnyChangedAsync(CancellationToken ct)
    {
        async Task<bool> HasChangedAsync(KeyValuePair<string, StoredNode> saved) => await client.ExistsAsync(saved.Key, ct) is not { } now
            || (now.Mzxid, now.Pzxid, now.Aversion) != (saved.Value.Mzxid, saved.Value.Pzxid, saved.Value.Aversion);

        foreach (KeyValuePair<string, StoredNode>[] chunk in
            Tree.Nodes.Where(static n => !ReservedZnodes.Holds(n.Key)).Chunk(TreeWalk.MaxInFlight))
        {
            if ((await Task.WhenAll(chunk.Select(HasChangedAsync))).Contains(true))
            {
                return true;
            }
        }
        return false;
    }

    private void Take(TreeWalk.Found<StoredNode> found)
    {
        (string path, StoredNode node, _) = found;
        if (node.Kind == NodeKind.Ephemeral)
        {
            Ephemerals++;
            return;
        }
        DataBytes += node.Data?.Length ?? 0;
        Changed += Math.Max(node.Mzxid, node.Pzxid) > _startZxid ? 1 : 0;
        Tree.Set(path, node);
    }

    private async Task<TreeWalk.Found<StoredNode>> ReadAsync(string path, CancellationToken ct)
    {
        for (int tried = 1; ; tried++)
        {
            Task<NodeData> reading = client.GetDataAsync(path, ct);
            Task<NodeAcl> readingAcl = client.GetAclAsync(path, ct);
            Task<NodeChildren> readingChildren = client.GetChildrenAsync(path, ct);
            await Task.WhenAll(reading, readingAcl, readingChildren);
            NodeData data = await reading;
            NodeAcl acl = await readingAcl;
            NodeChildren children = await readingChildren;
            if (data.Stat == acl.Stat && data.Stat == children.Stat)
            {
                return new TreeWalk.Found<StoredNode>(
                    path,
                    Stored(path, data, acl.Acl),
                    [.. children.Children.Where(c => !ReservedZnodes.Holds(TreeWalk.Child(path, c)))]);
            }
            if (tried == MaxAttempts)
            {
                throw new MigrationException(
                    $"{path} changes so often that its data, ACL and children could not be read in the same version");
            }
        }
    }

    private static StoredNode Stored(string path, NodeData data, IReadOnlyList<Acl> acl)
    {
        if (acl.Any(static a => a.Id.Scheme == "digest" && a.Id.Name.EndsWith(":x", StringComparison.Ordinal)))
        {
            throw new MigrationException(
                $"{path}: the server hides the password digests of this ACL from users without the admin permission: "
                + "authenticate as a user who has it");
        }
        Stat stat = data.Stat;
        return new StoredNode
        {
            // Without default(…), null would be converted to an empty memory, which is not the same.
            Data = data.IsNull ? default(ReadOnlyMemory<byte>?) : data.Data,
            Acl = acl,
            Czxid = stat.Czxid,
            Mzxid = stat.Mzxid,
            Pzxid = stat.Pzxid,
            CtimeMs = stat.Ctime,
            MtimeMs = stat.Mtime,
            Version = stat.Version,
            Creations = Sequences.Next(stat),
            Aversion = stat.Aversion,
            Owner = stat.EphemeralOwner,
        };
    }
}
