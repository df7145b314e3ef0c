using System.Runtime.InteropServices;
using Skep.Jute;

namespace Skep.Coordination.Migration.Files;

/// <summary>
/// ZooKeeper's tree: a snapshot and the transactions after it. ZooKeeper writes a snapshot while clients change the tree, so it may already
/// contain some of these transactions. Like ZooKeeper, this class skips a change that is already there, or whose znode is not there.
/// </summary>
public sealed class StoredTree
{
    private readonly Dictionary<string, StoredNode> _nodes = [];
    private readonly Dictionary<long, HashSet<string>> _ephemerals = [];

    /// <summary>The znodes by path; the root's path is "/".</summary>
    public IReadOnlyDictionary<string, StoredNode> Nodes => _nodes;

    /// <summary>
    /// Znodes whose ACL is not in the snapshot, because ZooKeeper had written the list of ACLs before they got it. The transactions after
    /// the snapshot set it.
    /// </summary>
    public HashSet<string> WithoutAcl { get; } = [];

    /// <summary>The timeouts of sessions in ms, by session id.</summary>
    public Dictionary<long, int> Sessions { get; } = [];

    /// <summary>The zxid of the last transaction that the tree contains.</summary>
    public long LastZxid { get; set; }

    /// <summary>The tree of a server without any data.</summary>
    public static StoredTree Empty()
    {
        var tree = new StoredTree();
        foreach (string path in (string[])["/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"])
        {
            tree.Add(path, new StoredNode { Data = Array.Empty<byte>(), Acl = SnapshotReader.OpenAcl });
        }
        return tree;
    }

    public static string ParentOf(string path) => path.LastIndexOf('/') is > 0 and int slash ? path[..slash] : "/";

    /// <returns>False if the znode exists already.</returns>
    public bool Add(string path, StoredNode node)
    {
        if (!_nodes.TryAdd(path, node))
        {
            return false;
        }
        if (node.Kind == NodeKind.Ephemeral)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_ephemerals, node.Owner, out _) ??= []).Add(path);
        }
        return true;
    }

    /// <summary>Adds a znode, or replaces the one with the same path.</summary>
    public void Set(string path, StoredNode node)
    {
        _nodes.Remove(path);
        Add(path, node);
    }

    internal void Apply(LoggedTransaction transaction)
    {
        LastZxid = transaction.Zxid;
        foreach (LoggedChange change in transaction.Changes)
        {
            switch (change.Kind)
            {
                case ChangeKind.OpenSession:
                    Sessions[transaction.SessionId] = change.Number;
                    break;
                case ChangeKind.CloseSession:
                    Sessions.Remove(transaction.SessionId);
                    _ephemerals.Remove(transaction.SessionId, out HashSet<string>? paths);
                    foreach (string path in paths ?? [])
                    {
                        Remove(path, transaction.Zxid);
                    }
                    break;
                case ChangeKind.Create:
                    Create(change, transaction);
                    break;
                case ChangeKind.Delete:
                    Remove(change.Path, transaction.Zxid);
                    break;
                case ChangeKind.SetData when _nodes.TryGetValue(change.Path, out StoredNode? node):
                    (node.Data, node.Version, node.Mzxid, node.MtimeMs) =
                        (change.Data, change.Number, transaction.Zxid, transaction.TimeMs);
                    break;
                case ChangeKind.SetAcl when _nodes.TryGetValue(change.Path, out StoredNode? node):
                    (node.Acl, node.Aversion) = (change.Acl, change.Number);
                    WithoutAcl.Remove(change.Path);
                    break;
                default:
                    break;
            }
        }
    }

    private void Create(LoggedChange change, LoggedTransaction by)
    {
        if (!_nodes.TryGetValue(ParentOf(change.Path), out StoredNode? parent))
        {
            return;
        }
        // Logs of ZooKeeper 3.3 have -1 here, because it did not store the counter.
        int creations = change.Number == -1 ? parent.Creations + 1 : change.Number;
        if (creations > parent.Creations)
        {
            (parent.Creations, parent.Pzxid) = (creations, by.Zxid);
        }
        if (WithoutAcl.Remove(change.Path))
        {
            _nodes[change.Path].Acl = change.Acl;
        }
        Add(change.Path, new StoredNode
        {
            Data = change.Data,
            Acl = change.Acl,
            Owner = change.Owner,
            Czxid = by.Zxid,
            Mzxid = by.Zxid,
            Pzxid = by.Zxid,
            CtimeMs = by.TimeMs,
            MtimeMs = by.TimeMs,
        });
    }

    private void Remove(string path, long zxid)
    {
        if (_nodes.TryGetValue(ParentOf(path), out StoredNode? parent))
        {
            parent.Pzxid = Math.Max(parent.Pzxid, zxid);
        }
        WithoutAcl.Remove(path);
        if (_nodes.Remove(path, out StoredNode? node) && _ephemerals.TryGetValue(node.Owner, out HashSet<string>? paths))
        {
            paths.Remove(path);
        }
    }
}
