using Docker.Swarmkit.V1;

namespace Skep.Store.Tests;

public sealed class The_membership_index : IDisposable
{
    private readonly ClusterStore _store = new(TimeProvider.System);

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Has_each_commit_when_its_transaction_returns()
    {
        await _store.UpdateAsync(static tx =>
        {
            tx.Create(new Cluster { Id = "c" });
            tx.Create(new Node { Id = "n", Role = NodeRole.Manager });
        });
        Assert.Equal(("c", NodeRole.Manager), (_store.Membership.Cluster?.Id, _store.Membership.RoleOf("n")));

        await _store.UpdateAsync(static tx =>
        {
            Cluster cluster = tx.Get<Cluster>("c")!.Clone();
            cluster.BlacklistedCertificates["n"] = new();
            tx.Update(cluster);
            tx.Remove<Node>("n");
        });
        Assert.Equal(["n"], _store.Membership.Cluster!.BlacklistedCertificates.Keys);
        Assert.Null(_store.Membership.RoleOf("n"));
    }

    [Theory]
    [InlineData("manager", true, false)]
    [InlineData("worker", false, true)]
    [InlineData("unknown", true, true)]
    [InlineData("unknown", false, false)]
    public async Task Of_the_leader_takes_an_unknown_node_for_a_former_manager(string nodeId, bool isLeader, bool isFormer)
    {
        await _store.UpdateAsync(static tx =>
        {
            tx.Create(new Cluster { Id = "c" });
            tx.Create(new Node { Id = "manager", Role = NodeRole.Manager });
            tx.Create(new Node { Id = "worker", Role = NodeRole.Worker });
        });

        Assert.Equal(isFormer, _store.Membership.IsFormerManager(nodeId, isLeader));
    }

    [Fact]
    public async Task Is_replaced_by_a_snapshot()
    {
        await _store.UpdateAsync(static tx => tx.Create(new Node { Id = "before" }));

        _store.Restore(9, new() { Store = new() { Clusters = { new Cluster { Id = "c" } }, Nodes = { new Node { Id = "after" } } } });

        Assert.Equal("c", _store.Membership.Cluster?.Id);
        Assert.Equal((null, NodeRole.Worker), (_store.Membership.RoleOf("before"), _store.Membership.RoleOf("after")));
    }
}
