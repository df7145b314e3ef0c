using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using Skep.Jute;

namespace Skep.Coordination.Migration.Files;

/// <summary>Writes a tree as a snapshot that ZooKeeper 3.5 and newer can start from, without sessions and without a digest.</summary>
public sealed class SnapshotWriter
{
    private const int ChunkBytes = 64 * 1024;

    private readonly Stream _output;
    private readonly ArrayBufferWriter<byte> _chunk = new(2 * ChunkBytes);
    private readonly Adler32 _checksum = new();

    private SnapshotWriter(Stream output) => _output = output;

    public static void Write(StoredTree tree, Stream output)
    {
        var writer = new SnapshotWriter(output);
        writer.Write(tree);
        writer.Seal();
    }

    private void Write(StoredTree tree)
    {
        var jute = new JuteWriter(_chunk);
        jute.WriteInt(SnapshotReader.Magic);
        jute.WriteInt(SnapshotReader.Version);
        jute.WriteLong(-1);
        jute.WriteInt(0);
        Dictionary<string, long> ids = WriteAcls(tree);

        // In ordinal order, a parent comes before its children.
        foreach (string path in tree.Nodes.Keys.Order(StringComparer.Ordinal))
        {
            StoredNode node = tree.Nodes[path];
            jute.WriteString(path == "/" ? "" : path);
            jute.WriteBuffer(node.Data);
            jute.WriteLong(ids[Key(node.Acl)]);
            jute.WriteLong(node.Czxid);
            jute.WriteLong(node.Mzxid);
            jute.WriteLong(node.CtimeMs);
            jute.WriteLong(node.MtimeMs);
            jute.WriteInt(node.Version);
            jute.WriteInt(node.Creations);
            jute.WriteInt(node.Aversion);
            jute.WriteLong(node.Owner);
            jute.WriteLong(node.Pzxid);
            if (_chunk.WrittenCount > ChunkBytes)
            {
                Flush();
            }
        }
        jute.WriteString("/");
        Flush();
    }

    private Dictionary<string, long> WriteAcls(StoredTree tree)
    {
        var ids = new Dictionary<string, long> { [Key(SnapshotReader.OpenAcl)] = SnapshotReader.OpenAclId };
        var others = new List<IReadOnlyList<Acl>>();
        foreach (StoredNode node in tree.Nodes.Values)
        {
            if (ids.TryAdd(Key(node.Acl), others.Count + 1))
            {
                others.Add(node.Acl);
            }
        }
        var jute = new JuteWriter(_chunk);
        jute.WriteInt(others.Count);
        for (int i = 0; i < others.Count; i++)
        {
            jute.WriteLong(i + 1);
            jute.WriteRecords(others[i]);
        }
        return ids;
    }

    private static string Key(IReadOnlyList<Acl> acl) => ReferenceEquals(acl, SnapshotReader.OpenAcl)
        ? "31\0world\0anyone\0"
        : string.Concat(acl.Select(static a => $"{a.Perms}\0{a.Id.Scheme}\0{a.Id.Name}\0"));

    private void Seal()
    {
        Span<byte> sum = stackalloc byte[8];
        BinaryPrimitives.WriteInt64BigEndian(sum, _checksum.GetCurrentHashAsUInt32());
        _output.Write(sum);
        _output.Write([0, 0, 0, 1, (byte)'/']);
    }

    private void Flush()
    {
        _checksum.Append(_chunk.WrittenSpan);
        _output.Write(_chunk.WrittenSpan);
        _chunk.ResetWrittenCount();
    }
}
