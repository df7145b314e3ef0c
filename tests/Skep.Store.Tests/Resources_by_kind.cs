using Docker.Swarmkit.V1;

namespace Skep.Store.Tests;

public sealed class Resources_by_kind
{
    [Fact]
    public async Task Follow_transactions_and_commits_and_stay_as_they_were_in_a_capture()
    {
        using var store = new ClusterStore(TimeProvider.System);
        await store.UpdateAsync(static tx =>
        {
            tx.Create(new Resource { Id = "1", Kind = "a" });
            tx.Create(new Resource { Id = "2", Kind = "a" });
            tx.Create(new Resource { Id = "3", Kind = "b" });
        });
        IStoreLists before = store.CaptureLists();
        string inTransaction = "";

        await store.UpdateAsync(tx =>
        {
            Resource moved = tx.Get<Resource>("1")!.Clone();
            moved.Kind = "c";
            tx.Update(moved);
            tx.Remove<Resource>("3");
            tx.Create(new Resource { Id = "4", Kind = "a" });
            inTransaction = Kinds(tx);
        });

        Assert.All([inTransaction, store.Read(Kinds), Kinds(store.CaptureLists())], static kinds => Assert.Equal("24||1", kinds));
        Assert.Equal("12|3|", Kinds(before));
    }

    private static string Kinds(IStoreLists lists) =>
        string.Join('|', "abc".Select(kind => string.Concat(lists.ResourcesOfKind($"{kind}").Select(static r => r.Id).Order())));
}
