using System.Globalization;
using System.Text;
using Skep.Coordination.Tree;
using Skep.Jute;
using static Skep.Coordination.Tests.Trees;

namespace Skep.Coordination.Tests;

public sealed class Trees_from_backups
{
    private static readonly DateTimeOffset TakenAt = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private readonly Trees _t = new();

    [Fact]
    public async Task Znodes_keep_their_data_ACLs_and_versions_and_sessions_are_gone_with_their_nodes()
    {
        Acl[] own = [new(31, new AclId("ip", "127.0.0.1"))];
        _t.Do(Create("/held", 1));
        _t.Do(Create("/app", acl: own));
        _t.Do(Create("/app/held", 1));
        _t.Do(Create("/app/leaf"));
        _t.Do(Set("/app", "two"));

        ZnodeTree tree = await RestoreAsync(Backup(_t.Tree), TimeSpan.FromHours(1));

        Assert.Empty(tree.Sessions);
        Assert.Equal(_t.Tree.Count - 2, tree.Count);
        Assert.Equal((ErrorCode.NoNode, ErrorCode.NoNode), (tree.Exists("/held", out _), tree.Exists("/app/held", out _)));
        tree.GetData(_t.Me, "/app", out GetDataResponse data);
        tree.GetAcl(_t.Me, "/app", out GetAclResponse acl);
        Assert.Equal("two", Encoding.UTF8.GetString(data.Data!.Value.Span));
        Assert.Equal(_t.Stat("/app") with { NumChildren = 1, Cversion = data.Stat.Cversion }, data.Stat);
        Assert.Equal(own, acl.Acl);
    }

    [Fact]
    public async Task A_backup_holds_nothing_of_ephemeral_nodes_and_nothing_written_after_its_capture()
    {
        _t.Do(Create("/held", 1, data: "ephemeral data"));
        _t.Do(Create("/app", data: "before"));
        TreeSnapshot captured = _t.Tree.Capture();
        _t.Do(Set("/app", "written later"));

        using var file = new MemoryStream();
        captured.WritePersistentTo(file);

        Assert.DoesNotMatch("ephemeral data|written later", Encoding.Latin1.GetString(file.ToArray()));
        Assert.Equal(ErrorCode.Ok, (await RestoreAsync(file.ToArray(), TimeSpan.Zero)).Exists("/app", out _));
    }

    [Fact]
    public async Task Zxids_and_sequences_grow_with_each_restore_of_one_backup()
    {
        _t.Do(Create("/queue"));
        byte[] backup = Backup(_t.Tree);

        (long Zxid, int Sequence) lost = Enqueue(_t.Tree, 5_000);
        ZnodeTree first = await RestoreAsync(backup, TimeSpan.FromSeconds(1));
        (long Zxid, int Sequence) firstBegins = Enqueue(first, 1), firstEnds = Enqueue(first, 5_000);
        (long Zxid, int Sequence) secondBegins = Enqueue(await RestoreAsync(backup, TimeSpan.FromSeconds(61)), 1);

        Assert.True(lost.Zxid < firstBegins.Zxid && lost.Sequence < firstBegins.Sequence);
        Assert.True(firstEnds.Zxid < secondBegins.Zxid && firstEnds.Sequence < secondBegins.Sequence);
    }

    [Fact]
    public async Task Each_restore_leaves_a_mark_that_is_later_than_all_restored_znodes()
    {
        _t.Do(Create("/skep"));
        ZnodeTree first = await RestoreAsync(Backup(_t.Tree), TimeSpan.FromHours(1));
        Stat written = first.Apply(Caller.Own, Create("/app"), first.LastZxid + 1, 0).Stat;
        Assert.Equal(ErrorCode.Ok, first.Exists("/skep/restored", out Stat firstMark));

        ZnodeTree second = await RestoreAsync(Backup(first), TimeSpan.FromHours(2));

        second.GetData(_t.Me, "/skep/restored", out GetDataResponse mark);
        Assert.Equal("2027-01-01T02:00:00Z", Encoding.UTF8.GetString(mark.Data!.Value.Span));
        Assert.InRange(written.Mzxid, firstMark.Mzxid + 1, mark.Stat.Mzxid - 1);
    }

    [Fact]
    public async Task The_tree_of_a_forced_manager_is_like_a_restored_one()
    {
        _t.Do(Create("/skep"));
        _t.Do(Create("/queue"));
        _t.Do(Create("/held", 1));
        using MemoryStream onDisk = new(), rewritten = new();
        _t.Tree.Capture().WriteTo(onDisk);
        onDisk.Position = 0;
        (long Zxid, int Sequence) lost = Enqueue(_t.Tree, 5_000);

        var forced = new ForcedCoordination(TakenAt);
        await forced.RestoreSnapshotAsync(1, onDisk, CancellationToken.None);
        await forced.CaptureSnapshot()(rewritten, CancellationToken.None);

        rewritten.Position = 0;
        ZnodeTree tree = TreeSnapshot.Read(rewritten);
        Assert.Empty(tree.Sessions);
        Assert.Equal((ErrorCode.NoNode, ErrorCode.Ok), (tree.Exists("/held", out _), tree.Exists("/skep/restored", out _)));
        (long Zxid, int Sequence) next = Enqueue(tree, 1);
        Assert.True(lost.Zxid < next.Zxid && lost.Sequence < next.Sequence);
    }

    [Fact]
    public void A_backup_without_a_tree_gets_a_zxid_from_the_clock_that_JSON_keeps_exact()
    {
        var restored = RestoredCoordination.Read(null, TakenAt, TakenAt.AddYears(200));

        Assert.Equal(ZnodeTree.New().Count, restored.Znodes);
        Assert.InRange(restored.Zxid, RestoredCoordination.Read(null, TakenAt, TakenAt).Zxid + 1, 1L << 53);
    }

    [Fact]
    public void A_clock_that_is_behind_does_not_take_the_zxid_below_that_of_the_backup()
    {
        long zxid = RestoreAdvance.Of(0, TakenAt, TakenAt).Zxid;

        Assert.True(RestoreAdvance.Of(zxid, TakenAt, DateTimeOffset.UnixEpoch).Zxid > zxid);
    }

    [Fact]
    public async Task Sequences_of_a_very_old_backup_stop_far_from_overflow_and_are_counted()
    {
        _t.Do(Create("/queue"));
        _t.Do(Create("/high"));
        _t.Do(new MultiOp(OpCode.RaiseSequence, "/high", null, [], 0, 0, 2_000_000_000));
        byte[] backup = Backup(_t.Tree);

        ZnodeTree tree = await RestoreAsync(backup, TimeSpan.FromDays(3_650));

        Assert.Equal(RestoreAdvance.MaxSequence, Enqueue(tree, 1).Sequence);
        Assert.Equal(2_000_000_000, Enqueue(tree, 1, "/high").Sequence);
        Assert.Equal(1, RestoredCoordination.Read(new MemoryStream(backup), TakenAt, TakenAt).LimitedSequences);
    }

    [Fact]
    public async Task A_container_is_removed_only_if_it_had_children()
    {
        _t.Do(Create("/unused", 4, OpCode.CreateContainer));
        _t.Do(Create("/lock", 4, OpCode.CreateContainer));
        _t.Do(Create("/lock/holder", 1));

        Assert.Equal(["/lock"], (await RestoreAsync(Backup(_t.Tree), TimeSpan.Zero)).Passed(0, 10));
    }

    [Fact]
    public async Task Quotas_do_not_count_the_ephemeral_nodes_that_are_gone()
    {
        _t.Do(Create("/a"));
        _t.Do(Create("/a/held", 1));
        _t.Do(Create("/zookeeper/quota/a"));
        _t.Do(Create("/zookeeper/quota/a/zookeeper_limits", data: "count=5,bytes=-1"));
        _t.Do(Create("/zookeeper/quota/a/zookeeper_stats", data: "count=0,bytes=0"));

        (await RestoreAsync(Backup(_t.Tree), TimeSpan.Zero)).GetData(_t.Me, "/zookeeper/quota/a/zookeeper_stats", out GetDataResponse used);

        Assert.Equal("count=1,bytes=1", Encoding.UTF8.GetString(used.Data!.Value.Span));
    }

    [Fact]
    public void Writing_a_backup_allocates_far_less_than_the_tree_holds()
    {
        string data = new('x', 10_000);
        for (int i = 0; i < 3_000; i++)
        {
            _t.Do(Create($"/n{i}", data: data));
        }

        long before = GC.GetAllocatedBytesForCurrentThread();
        _t.Tree.Capture().WritePersistentTo(Stream.Null);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, _t.Tree.SizeBytes / 10);
    }

    [Fact]
    public void A_truncated_tree_is_refused() =>
        Assert.Throws<InvalidDataException>(() => RestoredCoordination.Read(new MemoryStream(Backup(_t.Tree)[..^1]), TakenAt, TakenAt));

    private static byte[] Backup(ZnodeTree tree)
    {
        using var file = new MemoryStream();
        tree.Capture().WritePersistentTo(file);
        return file.ToArray();
    }

    private static async Task<ZnodeTree> RestoreAsync(byte[] backup, TimeSpan age)
    {
        using var snapshot = new MemoryStream();
        await RestoredCoordination.Read(new MemoryStream(backup), TakenAt, TakenAt + age).Group.Write(snapshot, CancellationToken.None);
        snapshot.Position = 0;
        return TreeSnapshot.Read(snapshot);
    }

    // Returns the numbers of the last node.
    private static (long Zxid, int Sequence) Enqueue(ZnodeTree tree, int count, string parent = "/queue")
    {
        MultiResult last = Enumerable.Range(0, count)
            .Select(_ => tree.Apply(Caller.Own, Create(parent + "/n-", 2), tree.LastZxid + 1, 0)).ToList()[^1];
        return (last.Stat.Czxid, int.Parse(last.Path[^10..], CultureInfo.InvariantCulture));
    }
}
