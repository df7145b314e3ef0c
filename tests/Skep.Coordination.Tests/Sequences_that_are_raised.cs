using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Jute;

namespace Skep.Coordination.Tests;

/// <summary>A node's next sequential child gets the number that an import asks for.</summary>
public sealed class Sequences_that_are_raised
{
    private const ulong Second = 2, Third = 3;
    private readonly FakeGroup _group = new() { GroupStatus = new GroupStatus(1, 1, Leads: true, 1) };
    private readonly Connection _client;
    private int _xid;

    public Sequences_that_are_raised()
    {
        _group.Tick(0);
        _client = _group.Connect();
        Assert.Equal(ErrorCode.Ok, Ask(OpCode.Create, new CreateRequest("/queue", null, Trees.Open, 0)));
    }

    [Fact]
    public void The_next_name_has_the_number_and_no_name_comes_twice()
    {
        Assert.Equal(ErrorCode.Ok, Raise("/queue", 2_000_000_000));
        Assert.Equal(ErrorCode.Ok, Raise("/queue", 7));
        Assert.Equal(ErrorCode.Ok, Ask(OpCode.Create, new CreateRequest("/queue/job-", null, Trees.Open, 2)));
        Assert.True(Exists("/queue/job-2000000000"));
        Assert.Equal(ErrorCode.NoNode, Raise("/missing", 7));
    }

    [Fact]
    public void Only_who_may_administer_the_node_raises_it()
    {
        Acl[] others = [new Acl(15, new AclId("world", "anyone"))];
        Assert.Equal(ErrorCode.Ok, Ask(OpCode.Create, new CreateRequest("/kept", null, others, 0)));
        Assert.Equal(ErrorCode.NoAuth, Raise("/kept", 7));
    }

    [Fact]
    public void It_is_no_command_before_every_member_has_said_that_it_knows_it()
    {
        _group.Others = [Second, Third];
        Assert.Equal(ErrorCode.ThrottledOp, Raise("/queue", 9));
        Assert.Equal(2, _group.Asides.Count);
        byte[] question = _group.Asides[0];
        _group.Asides.Clear();

        // The response of another member of this build.
        _group.Member.ReceiveAside(Second, question);
        byte[] answer = Assert.Single(_group.Asides);
        _group.Member.ReceiveAside(Second, answer);
        Assert.Equal(ErrorCode.ThrottledOp, Raise("/queue", 9));
        _group.Member.ReceiveAside(Third, answer);
        Assert.Equal(ErrorCode.Ok, Raise("/queue", 9));

        _group.NowMs += 10_001;
        Assert.Equal(ErrorCode.ThrottledOp, Raise("/queue", 10));
    }

    [Fact]
    public void Who_only_asks_whether_it_can_be_done_has_nothing_written_down()
    {
        _group.Ask(_client, ++_xid, OpCode.RaiseSequence, new VersionedPathRequest("/queue", 0));
        Assert.Equal([(int)ErrorCode.Ok], _group.Read(_client).Select(static h => h.Err));
        Assert.Empty(_group.Commands);
    }

    [Fact]
    public void A_snapshot_takes_the_place_of_what_an_earlier_build_would_pass_over_in_its_log()
    {
        Assert.Equal(ErrorCode.Ok, Raise("/queue", 7));
        _group.Tick(900);
        Assert.Equal(ErrorCode.Ok, Raise("/queue", 8));
        _group.Tick(900);
        Assert.Equal(0, _group.Snapshots);
        _group.Tick(100);
        _group.Tick(10_000);
        Assert.Equal(1, _group.Snapshots);

        Assert.Equal(ErrorCode.Ok, Raise("/queue", 9));
        _group.Tick(49_000);
        Assert.Equal(1, _group.Snapshots);
        _group.Tick(1_000);
        Assert.Equal(2, _group.Snapshots);
    }

    private ErrorCode Raise(string path, int number) => Ask(OpCode.RaiseSequence, new VersionedPathRequest(path, number));

    private ErrorCode Ask<T>(OpCode op, T request) where T : IJuteRecord<T>
    {
        _group.Ask(_client, ++_xid, op, request);
        _group.ApplyAll();
        return (ErrorCode)_group.Read(_client).Single().Err;
    }

    private bool Exists(string path) => _group.Member.Look(v => v.Tree.Exists(path, out _)) == ErrorCode.Ok;
}
