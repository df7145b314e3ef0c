using System.Text;
using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination;

/// <summary>
/// The znode <c>/skep/restored</c>, which is written when the tree may have lost acknowledged writes. Applications that keep a fact in
/// both a znode and their own files, such as who their primary is, must know which of them went back.
/// </summary>
public static class RestoreMark
{
    private const string Path = $"{Member.OwnPath}/restored";

    /// <summary>The Raft command that writes the mark. It changes nothing if the service has never had a leader.</summary>
    public static byte[] Command(DateTimeOffset now)
    {
        byte[] head = new byte[Write.HeadSizeBytes];
        Write.WriteHead(head, now.ToUnixTimeMilliseconds());

        // The creation fails if there is an earlier mark.
        byte[] create = Write.Own(OpCode.Create, new CreateRequest(Path, Content(now), OwnNodeGuard.Readable, 0));
        byte[] update = Write.Own(OpCode.SetData, new SetDataRequest(Path, Content(now), Version: -1));
        return [.. head, .. create, .. update];
    }

    /// <summary>Writes the mark into a tree that no group has yet.</summary>
    internal static void WriteTo(ZnodeTree tree, DateTimeOffset now)
    {
        if (tree.Exists(Member.OwnPath, out _) != ErrorCode.Ok)
        {
            return; // the service has never had a leader
        }
        OpCode write = tree.Exists(Path, out _) == ErrorCode.Ok ? OpCode.SetData : OpCode.Create;
        var mark = new MultiOp(write, Path, Content(now), OwnNodeGuard.Readable, Flags: 0, TtlMs: 0, Version: -1);
        tree.Apply(Caller.Own, mark, tree.LastZxid, now.ToUnixTimeMilliseconds());
    }

    private static byte[] Content(DateTimeOffset now) => Encoding.UTF8.GetBytes($"{now.UtcDateTime:s}Z");
}
