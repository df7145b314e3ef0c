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

    [Fact]
    public async Task Is_replaced_by_a_snapshot()
    {
        await _store.UpdateAsync(static tx => tx.Create(new Node { Id = "before" }));

        _store.Restore(9, new() { Store = new() { Clusters = { new Cluster { Id = "c" } }, Nodes = { new Node { Id = "after" } } } });

        Assert.Equal("c", _store.Membership.Cluster?.Id);
        Assert.Equal((null, NodeRole.Worker), (_store.Membership.RoleOf("before"), _store.Membership.RoleOf("after")));
    }
}
