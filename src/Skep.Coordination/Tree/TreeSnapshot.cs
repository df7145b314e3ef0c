using Skep.Coordination.Snapshots;
using Skep.Jute;

namespace Skep.Coordination.Tree;

/// <summary>An immutable tree at one zxid. Another thread can write it while the live tree changes.</summary>
internal sealed class TreeSnapshot(
    long zxid, int end, Node[][] pages, byte[]?[] slabs, Acl[]?[] acls, IReadOnlyList<SessionRecord> sessions)
{
    private enum Kind
    {
        Zxid = 1,
        Acl = 2,
        Session = 3,
        Node = 4,
    }

    /// <summary>The zxid of the last request in it.</summary>
    public long Zxid => zxid;

    public void WriteTo(Stream output) => WriteTo(output, withSessions: true);

    /// <summary>Writes the tree for a backup: without sessions and their ephemeral nodes.</summary>
    public void WritePersistentTo(Stream output) => WriteTo(output, withSessions: false);

    private void WriteTo(Stream output, bool withSessions)
    {
        int acl = 0;
        int session = withSessions ? 0 : sessions.Count;
        int node = 0;
        SnapshotChunks.Write(output, chunk =>
        {
            var writer = new JuteWriter(chunk);
            if (node == 0)
            {
                writer.WriteInt((int)Kind.Zxid);
                writer.WriteLong(zxid);
                writer.WriteInt(end);
                node = 1;
            }
            for (; acl < acls.Length && chunk.WrittenCount < SnapshotChunks.ChunkBytes; acl++)
            {
                if (acls[acl] is Acl[] entries)
                {
                    writer.WriteInt((int)Kind.Acl);
                    writer.WriteInt(acl);
                    writer.WriteRecords(entries);
                }
            }
            for (; session < sessions.Count && chunk.WrittenCount < SnapshotChunks.ChunkBytes; session++)
            {
                writer.WriteInt((int)Kind.Session);
                sessions[session].Write(ref writer);
            }
            for (; node < end && chunk.WrittenCount < SnapshotChunks.ChunkBytes; node++)
            {
                ref readonly Node n = ref pages[node / NodePages.PageNodes][node % NodePages.PageNodes];
                if (!n.Blob.IsNone && (withSessions || !n.IsEphemeral))
                {
                    writer.WriteInt((int)Kind.Node);
                    writer.WriteInt(node);
                    Write(n, Blobs.Read(slabs[n.Blob.Slab]!, n.Blob.Offset), ref writer);
                }
            }
            return acl < acls.Length || session < sessions.Count || node < end;
        });
    }

    /// <exception cref="SnapshotFormatException">The stream holds no complete snapshot.</exception>
    public static ZnodeTree Read(Stream input)
    {
        using var loader = new ZnodeTree.Loader();
        try
        {
            foreach (ReadOnlyMemory<byte> chunk in SnapshotChunks.Read(input))
            {
                var reader = new JuteReader(chunk);
                while (reader.Remaining > 0)
                {
                    ReadRecord(loader, ref reader);
                }
            }
            return loader.Finish();
        }
        catch (Exception e) when (e is JuteFormatException or KeyNotFoundException or ArgumentException or IndexOutOfRangeException)
        {
            throw new SnapshotFormatException("a record in the snapshot is incomplete: " + e.Message, e);
        }
    }

    private static void ReadRecord(ZnodeTree.Loader loader, ref JuteReader reader)
    {
        var kind = (Kind)reader.ReadInt();
        switch (kind)
        {
            case Kind.Zxid:
                loader.Begin(reader.ReadLong(), reader.ReadInt());
                break;
            case Kind.Acl:
                loader.Add(reader.ReadInt(), reader.ReadRecords<Acl>(12));
                break;
            case Kind.Session:
                loader.Add(SessionRecord.Read(ref reader));
                break;
            case Kind.Node:
                loader.Add(reader.ReadInt(), ReadNode(ref reader), reader.ReadBuffer().GetValueOrDefault().Span, reader.ReadBuffer());
                break;
            default:
                throw new SnapshotFormatException($"the snapshot contains a record of kind {(int)kind}, which is not in format 1");
        }
    }

    private static void Write(in Node n, ReadOnlyMemory<byte> blob, ref JuteWriter writer)
    {
        foreach (long number in (ReadOnlySpan<long>)[n.Czxid, n.Mzxid, n.Pzxid, n.CtimeMs, n.MtimeMs, n.Owner])
        {
            writer.WriteLong(number);
        }
        foreach (int number in (ReadOnlySpan<int>)[n.Version, n.Creations, n.Aversion, n.AclId, n.Parent])
        {
            writer.WriteInt(number);
        }
        writer.WriteBuffer(n.NameIn(blob));
        writer.WriteBuffer(n.DataIn(blob));
    }

    private static Node ReadNode(ref JuteReader reader) => new()
    {
        Czxid = reader.ReadLong(),
        Mzxid = reader.ReadLong(),
        Pzxid = reader.ReadLong(),
        CtimeMs = reader.ReadLong(),
        MtimeMs = reader.ReadLong(),
        Owner = reader.ReadLong(),
        Version = reader.ReadInt(),
        Creations = reader.ReadInt(),
        Aversion = reader.ReadInt(),
        AclId = reader.ReadInt(),
        Parent = reader.ReadInt(),
    };
}
