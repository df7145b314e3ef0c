using Skep.Coordination.Access;
using Skep.Jute;

namespace Skep.Coordination.Tree;

internal sealed partial class ZnodeTree
{
    /// <summary>The tree as it is now. Costs a list of its pages; each page is copied once when it is next written to.</summary>
    public TreeSnapshot Capture()
    {
        (Node[][] pages, byte[]?[] slabs) = _nodes.Capture();
        return new(LastZxid, _nodes.End, pages, slabs, _acls.ToArray(), [.. _sessions.Select(s => SessionRecord.Of(s.Key, s.Value))]);
    }

    /// <summary>Puts a tree together from a snapshot's records: zxid first, then ACLs, sessions and nodes.</summary>
    internal sealed class Loader : IDisposable
    {
        // For a small tree, the memory allocated ahead could be more than it needs.
        private const int ManyNodes = 32 * NodePages.PageNodes;

        private readonly ZnodeTree _tree = new();
        private readonly Dictionary<int, Acl[]> _acls = [];
        private MemoryAhead? _ahead;
        private (int Written, int Here) _lastAcl = (-1, 0);
        private int _end;

        public void Begin(long zxid, int end)
        {
            _tree.LastZxid = zxid;
            _end = end;
        }

        public void Dispose() => _ahead?.Dispose();

        public void Add(int id, Acl[] acl) => _acls[id] = acl;

        public void Add(SessionRecord session) => _tree._sessions.Add(session.Id, session.ToSession());

        public void Add(int id, Node node, ReadOnlySpan<byte> name, ReadOnlyMemory<byte>? data)
        {
            // Memory is allocated as nodes come, so that a corrupt node count does not take all of it.
            if (id <= 0 || id >= _end)
            {
                throw new ArgumentException($"node {id} is outside 1 to {_end - 1}");
            }
            if (id >= ManyNodes && _ahead is null)
            {
                _tree._nodes.Ahead = _ahead = new MemoryAhead();
            }
            _tree._nodes.Restore(Math.Max(id + 1, _tree._nodes.End));
            node.AclId = Acl(node.AclId);
            _tree._nodes.Write(id) = node;
            _tree._nodes.SetBlob(id, name, data);
        }

        // Most nodes have the ACL of the one before.
        private int Acl(int written)
        {
            if (written == _lastAcl.Written)
            {
                _tree._acls.Use(_lastAcl.Here, 1);
            }
            else
            {
                _lastAcl = (written, _tree._acls.Add(_acls[written]));
            }
            return _lastAcl.Here;
        }

        public ZnodeTree Finish()
        {
            NodePages nodes = _tree._nodes;
            nodes.Ahead = null;
            if (nodes.End <= Root || nodes[Root].Blob.IsNone)
            {
                throw new ArgumentException("the root is missing");
            }
            _tree._index.Fill(Root + 1, nodes.End);
            _tree.Count = 1;
            for (int id = Root + 1; id < nodes.End; id++)
            {
                if (nodes[id].Blob.IsNone)
                {
                    continue;
                }
                if (nodes[id].Parent <= 0 || nodes[id].Parent >= nodes.End || nodes[nodes[id].Parent].Blob.IsNone)
                {
                    throw new ArgumentException($"node {id} has the parent {nodes[id].Parent}, which is missing");
                }
                _tree.Chain(id);
            }
            nodes.CollectFree();
            _tree.CollectQuotas();
            return _tree;
        }
    }
}
