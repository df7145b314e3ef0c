using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Jute;

namespace Skep.Coordination.Tests;

/// <summary>The leader has published itself as <c>/mesos/json.info_0</c>, and all ACLs are open.</summary>
public sealed class The_children_of_a_reserved_node
{
    private const string Published = "/mesos/json.info_0";

    private readonly FakeGroup _group;
    private readonly Connection _anybody;

    public The_children_of_a_reserved_node()
    {
        _group = new FakeGroup(static o => o with { ReservedParent = "/mesos" }) { GroupStatus = new GroupStatus(1, 1, Leads: true, 1) };
        _group.Tick(0);
        _anybody = _group.Connect();
        Connection manager = _group.Connect(identities: new AclId("super", "manager"));
        _group.Ask(manager, 1, OpCode.Multi, new MultiRequest([Trees.Create("/mesos"), Trees.Create(Published)]));
        _group.ApplyAll();
    }

    [Fact]
    public void Are_neither_created_nor_changed_nor_deleted_by_other_clients()
    {
        const int EphemeralSequential = 3;
        _group.Ask(_anybody, 1, OpCode.Create, new CreateRequest("/mesos/json.info_", null, Trees.Open, EphemeralSequential));
        _group.Ask(_anybody, 2, OpCode.Create2, new CreateRequest("/mesos/", null, Trees.Open, EphemeralSequential));
        _group.Ask(_anybody, 3, OpCode.SetData, new SetDataRequest(Published, "false"u8.ToArray(), -1));
        _group.Ask(_anybody, 4, OpCode.SetAcl, new SetAclRequest(Published, Trees.Open, -1));
        _group.Ask(_anybody, 5, OpCode.Delete, new VersionedPathRequest(Published, -1));
        _group.ApplyAll();

        Assert.Equal(Enumerable.Repeat((int)ErrorCode.NoAuth, 5), _group.Read(_anybody).Select(static header => header.Err));
    }

    [Fact]
    public void Are_not_created_by_a_multi_either()
    {
        _group.Ask(_anybody, 1, OpCode.Multi, new MultiRequest([Trees.Create("/a"), Trees.Create("/mesos/info_0")]));
        _group.ApplyAll();

        Assert.False(Exists("/mesos/info_0"));
        Assert.False(Exists("/a"));
    }

    [Fact]
    public void Can_be_checked_and_do_not_reserve_other_paths()
    {
        MultiOp[] ops =
            [Trees.Check(Published, 0), Trees.Create($"{Published}/below"), Trees.Create("/mesos2"), Trees.Create("/a", data: Published)];
        _group.Ask(_anybody, 1, OpCode.Multi, new MultiRequest(ops));
        _group.ApplyAll();

        Assert.True(Exists("/a"));
    }

    private bool Exists(string path) => _group.Member.Look(view => view.Tree.Exists(path, out _)) == ErrorCode.Ok;
}
