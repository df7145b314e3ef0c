using System.Buffers;
using System.IO.Hashing;
using Skep.Coordination.Migration.Files;
using Skep.Jute;

namespace Skep.Coordination.Migration.Tests;

public sealed class Files_in_directories : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("swarmctl-zookeeper-").FullName;
    private readonly List<string> _warnings = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void The_newest_complete_snapshot_is_read_with_the_later_logs()
    {
        Snapshot("snapshot.5", 5);
        Snapshot("snapshot.3", 3);
        File.WriteAllBytes(At("snapshot.5"), File.ReadAllBytes(At("snapshot.5"))[..^7]);
        File.WriteAllBytes(
            At("log.1"), new LogWriter().Create(1, "/old", "", 1).Create(4, "/four", "", 1).Create(5, "/five", "", 2).ToArray(50));
        File.WriteAllBytes(At("log.6"), new LogWriter().Create(6, "/six", "", 3).Create(7, "/seven", "", 4).ToArray()[..^3]);
        var read = ZooKeeperDirectory.Read([_directory], _warnings.Add);

        Assert.EndsWith("snapshot.3", read.Snapshot, StringComparison.Ordinal);
        Assert.Equal(["/", "/five", "/four", "/six"], Paths(read));
        Assert.Equal((3, 6L), (read.Transactions, read.Tree.LastZxid));
        Assert.Collection(
            _warnings,
            w => Assert.StartsWith($"{At("snapshot.5")}: at offset ", w, StringComparison.Ordinal),
            w => Assert.Matches($"^{At("log.6")}: the transaction at offset [0-9]+ is truncated", w));
    }

    [Fact]
    public void Missing_transactions_are_reported()
    {
        Snapshot("snapshot.3", 3);
        File.WriteAllBytes(At("log.6"), new LogWriter().Create(6, "/six", "", 1).Create(0x1_0000_0001, "/next-leader", "", 2).ToArray());
        Assert.Equal(["/", "/next-leader", "/six"], Paths(ZooKeeperDirectory.Read([_directory], _warnings.Add)));
        Assert.Contains("transactions 0x4 to 0x5 are in none of the files", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_log_stops_the_import_with_file_and_offset()
    {
        Snapshot("snapshot.0", 0);
        byte[] log = new LogWriter().Create(1, "/a", "", 1).ToArray();
        log[60] ^= 1;
        File.WriteAllBytes(At("log.1"), log);
        Assert.StartsWith($"{At("log.1")}: at offset 16: the checksum", Refused(_directory), StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_snapshot_everything_is_read_from_the_logs()
    {
        Assert.Contains("no snapshot", Refused(_directory), StringComparison.Ordinal);
        File.WriteAllBytes(At("log.2"), new LogWriter().Create(2, "/b", "", 2).ToArray());
        Assert.Contains("no snapshot", Refused(_directory), StringComparison.Ordinal);
        File.WriteAllBytes(At("log.1"), new LogWriter().Create(1, "/a", "", 1).ToArray());
        Assert.Equal(["/", "/a", "/b"], Paths(ZooKeeperDirectory.Read([_directory], _warnings.Add)));
    }

    [Fact]
    public void A_snapshot_given_by_name_is_read_alone_and_must_be_complete()
    {
        Snapshot("snapshot.3", 3);
        File.WriteAllBytes(At("log.4"), new LogWriter().Create(4, "/four", "", 1).ToArray());
        Assert.Equal(["/"], Paths(ZooKeeperDirectory.Read([At("snapshot.3")], _warnings.Add)));
        File.WriteAllText(At("snapshot.4"), "ZKSN");
        Assert.StartsWith($"{At("snapshot.4")}: at offset 4: ", Refused(At("snapshot.4")), StringComparison.Ordinal);
        Assert.Contains("expected snapshot.<zxid>", Refused(Named("other")), StringComparison.Ordinal);
    }

    [Fact]
    public void ACLs_missing_in_a_snapshot_of_a_busy_server_are_read_from_the_later_log()
    {
        Acl[] ann = [new Acl(31, new AclId("digest", "ann:hash"))], bob = [new Acl(1, new AclId("digest", "bob:hash"))];

        // Begun at transaction 2: the list of ACLs was written then, and the nodes while 3 to 6 were done.
        File.WriteAllBytes(At("snapshot.2"), Unlisted("", "/made", "/set", "/gone", "/made/again"));
        Assert.Contains("lacks the ACLs of 4 znodes, for example /gone", Refused(At("snapshot.2")), StringComparison.Ordinal);
        File.WriteAllBytes(At("log.1"), new LogWriter()
            .Create(1, "/set", "", 1)
            .Create(3, "/made", "", 2, acl: ann)
            .Add(4, OpCode.SetAcl, w =>
            {
                w.WriteString("/set");
                w.WriteRecords(bob);
                w.WriteInt(1);
            })
            .Create(5, "/made/again", "", 1, acl: bob)
            .Create(6, "/gone", "", 3, acl: ann)
            .Add(7, OpCode.Delete, static w => w.WriteString("/gone"))
            .ToArray());
        StoredTree tree = ZooKeeperDirectory.Read([_directory], Assert.Fail).Tree;

        Assert.Equal(
            [("/", 31), ("/made", 31), ("/made/again", 1), ("/set", 1)],
            tree.Nodes.Select(static n => (n.Key, n.Value.Acl.Single().Perms)).Order());
        Assert.Equal(ann, tree.Nodes["/made"].Acl);
    }

    [Fact]
    public void A_plan_leaves_out_what_sessions_hold_and_knows_what_takes_care()
    {
        var tree = StoredTree.Empty();
        StoredNode Node(int creations = 0, bool closed = false, long owner = 0) => new()
        {
            Acl = closed ? [new Acl(31, new AclId("digest", "ann:hash"))] : SnapshotReader.OpenAcl,
            Creations = creations,
            Owner = owner,
        };
        tree.Sessions[7] = 1000;
        tree.Add("/queue", Node(creations: 50, closed: true));
        tree.Add("/queue/e-0000000049", Node());
        tree.Add("/queue/gone", Node(owner: 7));
        tree.Add("/plain", Node(creations: 50, closed: true));
        tree.Add("/plain/child", Node());
        tree.Add("/leaf", Node(closed: true));
        tree.Add("/far", Node(creations: 2_000_000));
        tree.Add("/far/e-0001999999", Node());
        tree.Add("/skep", Node());
        tree.Add("/skeptic", Node());
        Assert.False(ImportPlan.Of(tree, "/into").IsSkepLeftOut);
        tree.Add("/skep/child", Node());
        var plan = ImportPlan.Of(tree, "/into");

        Assert.Equal((1, 1), (plan.Ephemerals, plan.Sessions));
        Assert.True(plan.IsSkepLeftOut);
        Assert.Equal(["/into/far"], plan.HighCounters);
        Assert.Equal(
            [
                "/into 5 0 False",
                "/into/far 1 2000000 False",
                "/into/far/e-0001999999 0 0 False",
                "/into/leaf 0 0 False",
                "/into/plain 1 0 True",
                "/into/plain/child 0 0 False",
                "/into/queue 1 50 True",
                "/into/queue/e-0000000049 0 0 False",
                "/into/skeptic 0 0 False",
            ],
            plan.Nodes.Select(static n => $"{n.Path} {n.Children} {n.Counter} {n.NeedsKey}"));
    }

    // A snapshot that lists no ACL; all nodes but the root have the first that was made after the list.
    private static byte[] Unlisted(params string[] paths)
    {
        var file = new ArrayBufferWriter<byte>();
        var jute = new JuteWriter(file);
        jute.WriteInt(SnapshotReader.Magic);
        jute.WriteInt(SnapshotReader.Version);
        jute.WriteLong(-1);
        jute.WriteInt(0);
        jute.WriteInt(0);
        foreach (string path in paths)
        {
            jute.WriteString(path);
            jute.WriteBuffer(Array.Empty<byte>());
            jute.WriteLong(path.Length == 0 ? SnapshotReader.OpenAclId : 1);
            foreach (int _ in Enumerable.Range(0, 4))
            {
                jute.WriteLong(0);
            }
            jute.WriteInt(0);
            jute.WriteInt(0);
            jute.WriteInt(0);
            jute.WriteLong(0);
            jute.WriteLong(0);
        }
        jute.WriteString("/");
        uint sum = Adler32.HashToUInt32(file.WrittenSpan);
        jute.WriteLong(sum);
        jute.WriteString("/");
        return file.WrittenSpan.ToArray();
    }

    private static IEnumerable<string> Paths(ZooKeeperDirectory read) =>
        read.Tree.Nodes.Keys.Where(static p => !p.StartsWith("/zookeeper", StringComparison.Ordinal)).Order(StringComparer.Ordinal);

    private string At(string name) => Path.Combine(_directory, name);

    private string Named(string name)
    {
        File.WriteAllText(At(name), "");
        return At(name);
    }

    private string Refused(string place) =>
        Assert.Throws<MigrationException>(() => ZooKeeperDirectory.Read([place], _warnings.Add)).Message;

    private void Snapshot(string name, long zxid)
    {
        var tree = StoredTree.Empty();
        tree.LastZxid = zxid;
        using FileStream file = File.Create(At(name));
        SnapshotWriter.Write(tree, file);
    }
}
