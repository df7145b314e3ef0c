using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Tests;

/// <summary><c>/skep</c>: others read it, and only a manager takes it away.</summary>
public sealed class The_clusters_own_node
{
    private readonly List<string> _audit = [];
    private readonly FakeGroup _group;
    private readonly Connection _anybody;

    public The_clusters_own_node()
    {
        _group = new FakeGroup(o => o with { Audit = _audit.Add }) { GroupStatus = new GroupStatus(1, 1, Leads: true, 1) };
        _group.Tick(0);
        _anybody = _group.Connect();
        Assert.True(IsThere);
    }

    private bool IsThere => _group.Member.Look(static v => v.Tree.Exists(Member.OwnPath, out _)) == ErrorCode.Ok;

    [Fact]
    public void Is_deleted_by_nobody_who_comes_along_and_the_response_keeps_its_place()
    {
        _group.Ask(_anybody, 1, OpCode.Create, new CreateRequest("/a", null, Trees.Open, 0));
        _group.Ask(_anybody, 2, OpCode.Delete, new VersionedPathRequest(Member.OwnPath, -1));
        _group.Ask(_anybody, 3, OpCode.Delete, new VersionedPathRequest("/a", -1));
        Assert.Empty(_group.Read(_anybody));
        _group.ApplyAll();
        Assert.Equal([(1, 0), (2, (int)ErrorCode.NoAuth), (3, 0)], _group.Read(_anybody).Select(static h => (h.Xid, h.Err)));
        Assert.True(IsThere);
        Assert.Contains(_audit, static line => line.EndsWith("operation=delete\tznode=/skep\tresult=failure", StringComparison.Ordinal));
    }

    [Fact]
    public void Is_not_deleted_by_a_multi_either_of_which_nothing_is_done()
    {
        _group.Ask(
            _anybody, 1, OpCode.Multi, new MultiRequest([Trees.Create("/a"), Trees.Delete(Member.OwnPath), Trees.Create(Member.OwnPath)]));
        _group.ApplyAll();
        (ReplyHeader header, byte[] body) = _group.ReadWhole(_anybody).Single();
        Assert.Equal((1, 0), (header.Xid, header.Err));
        var reader = new JuteReader(body);
        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.NoAuth, ErrorCode.RuntimeInconsistency],
            MultiResponse.Read(ref reader).Results.Select(static r => r.Err));
        Assert.True(IsThere);
        Assert.Equal(ErrorCode.NoNode, _group.Member.Look(static v => v.Tree.Exists("/a", out _)));
    }

    [Fact]
    public void Stands_in_nobodys_way_who_only_names_it()
    {
        _group.Ask(
            _anybody, 1, OpCode.Multi, new MultiRequest([Trees.Check(Member.OwnPath, 0), Trees.Create("/a", data: "\0\0\0\u0005/skep")]));
        _group.Ask(_anybody, 2, OpCode.Create, new CreateRequest("/a/skep", null, Trees.Open, 0));
        _group.Ask(_anybody, 3, OpCode.Delete, new VersionedPathRequest("/a/skep", -1));
        _group.ApplyAll();
        Assert.Equal([0, 0, 0], _group.Read(_anybody).Select(static h => h.Err));
        Assert.Equal(ErrorCode.Ok, _group.Member.Look(static v => v.Tree.Exists("/a", out _)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Is_a_managers_to_delete(bool inMulti)
    {
        Connection manager = _group.Connect(identities: new AclId("super", "manager"));
        if (inMulti)
        {
            _group.Ask(manager, 1, OpCode.Multi, new MultiRequest([Trees.Delete(Member.OwnPath)]));
        }
        else
        {
            _group.Ask(manager, 1, OpCode.Delete, new VersionedPathRequest(Member.OwnPath, -1));
        }
        _group.ApplyAll();
        Assert.False(IsThere);
    }

    [Fact]
    public void Is_gone_where_an_earlier_build_let_it_go_so_that_its_log_says_the_same_when_it_is_read_again()
    {
        Session session = _group.Member.Look(v => v.Tree.Sessions[_anybody.SessionId]);
        byte[] request = Write.Request(
            _anybody.SessionId, session.Epoch, 1, OpCode.Delete, [0, 0, 0, 5, .. "/skep"u8, 0xff, 0xff, 0xff, 0xff]);
        byte[] command = new byte[Write.HeadSizeBytes + request.Length];
        Write.WriteHead(command, _group.NowMs);
        request.CopyTo(command, Write.HeadSizeBytes);
        _group.Member.Apply(command);
        Assert.False(IsThere);
    }
}
