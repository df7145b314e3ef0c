using System.Text;
using Skep.Coordination.Serving;
using Skep.Coordination.Snapshots;
using Skep.Coordination.Tree;
using Skep.Jute;
using Skep.Raft;

namespace Skep.Coordination;

/// <summary>The tree of a backup, with its zxid and its sequence counters advanced beyond those that clients may have seen.</summary>
/// <param name="Group">The group that the restored manager begins with.</param>
/// <param name="Znodes">The number of znodes.</param>
/// <param name="Zxid">The zxid; all later writes get a higher one.</param>
/// <param name="LimitedSequences">The number of znodes whose sequence counter had too little range left.</param>
public sealed record RestoredCoordination(SeededGroup Group, int Znodes, long Zxid, int LimitedSequences)
{
    /// <summary>Reads what <see cref="CoordinationService.CaptureBackupAsync"/> has written.</summary>
    /// <param name="backup">The tree; null for a backup without one, which gives an empty tree.</param>
    /// <param name="takenAt">When the backup was taken.</param>
    /// <exception cref="InvalidDataException">The stream holds no complete tree.</exception>
    public static RestoredCoordination Read(Stream? backup, DateTimeOffset takenAt, DateTimeOffset now) =>
        Of(backup is null ? ZnodeTree.New() : ReadTree(backup, "backup"), takenAt, now);

    internal static ZnodeTree ReadTree(Stream snapshot, string owner)
    {
        try
        {
            return TreeSnapshot.Read(snapshot);
        }
        catch (SnapshotFormatException e)
        {
            throw new InvalidDataException($"the {owner}'s coordination data cannot be read: {e.Message}", e);
        }
    }

    internal static RestoredCoordination Of(ZnodeTree tree, DateTimeOffset takenAt, DateTimeOffset now)
    {
        int limited = tree.Advance(RestoreAdvance.Of(tree.LastZxid, takenAt, now));
        MarkAsRestored(tree, now);
        TreeSnapshot snapshot = tree.Capture();
        var group = new SeededGroup(CoordinationService.GroupId, 1, (output, ct) => Task.Run(() => snapshot.WriteTo(output), ct));
        return new RestoredCoordination(group, tree.Count, tree.LastZxid, limited);
    }

    // Applications that keep a fact in both a znode and their own files, such as who their primary is, must know which went back.
    private static void MarkAsRestored(ZnodeTree tree, DateTimeOffset now)
    {
        const string Path = $"{Member.OwnPath}/restored";
        if (tree.Exists(Member.OwnPath, out _) != ErrorCode.Ok)
        {
            return; // the service has never had a leader
        }
        OpCode write = tree.Exists(Path, out _) == ErrorCode.Ok ? OpCode.SetData : OpCode.Create;
        byte[] time = Encoding.UTF8.GetBytes($"{now.UtcDateTime:s}Z");
        var mark = new MultiOp(write, Path, time, OwnNodeGuard.Readable, Flags: 0, TtlMs: 0, Version: -1);
        tree.Apply(Caller.Own, mark, tree.LastZxid, now.ToUnixTimeMilliseconds());
    }
}
