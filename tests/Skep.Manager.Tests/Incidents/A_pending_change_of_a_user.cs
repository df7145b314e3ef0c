using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Incidents;
using Skep.Store;

namespace Skep.Manager.Tests.Incidents;

public sealed class A_pending_change_of_a_user
{
    [Fact]
    public async Task Is_a_problem_from_30_seconds_until_streams_has_applied_it()
    {
        var time = new FakeTimeProvider();
        using var store = new ClusterStore(time);
        IEnumerable<string> Summaries() =>
            UserChangeProblems.Find(store.CaptureLists(), time.GetUtcNow()).Select(static problem => problem.Show().Summary);
        await store.UpdateAsync(static tx => SharedKinds.UserChanges.Put(tx, "ann", new()), TestContext.Current.CancellationToken);
        Assert.Empty(Summaries());

        time.Advance(TimeSpan.FromSeconds(31));
        Assert.Equal(["Streams lacks the latest change of 1 user, so brokers may still accept old credentials"], Summaries());

        await store.UpdateAsync(static tx => SharedKinds.UserChanges.Remove(tx, "ann"), TestContext.Current.CancellationToken);
        Assert.Empty(Summaries());
    }
}
