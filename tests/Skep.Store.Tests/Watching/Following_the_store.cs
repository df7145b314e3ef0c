using Docker.Swarmkit.V1;

namespace Skep.Store.Tests.Watching;

public sealed class Following_the_store : IDisposable
{
    private readonly ClusterStore _store = new(TimeProvider.System);

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Commits_come_in_order_with_old_and_new_objects()
    {
        using StoreSubscription subscription = _store.Subscribe();
        await CreateAsync("a");
        Node changed = _store.Read(v => v.Get<Node>("a"))!.Clone();
        await _store.UpdateAsync(tx => tx.Update(changed));
        await _store.UpdateAsync(tx => tx.Remove<Node>("a"));
        StoreChange[] changes = [.. Read(subscription).SelectMany(c => c.Changes)];
        Assert.Equal([StoreChangeKind.Create, StoreChangeKind.Update, StoreChangeKind.Remove], changes.Select(c => c.Kind));
        Assert.Same(changes[0].Object, changes[1].Old);
        Assert.Same(changed, changes[2].Object);
    }

    [Fact]
    public async Task Reading_and_subscribing_misses_nothing_and_doubles_nothing()
    {
        await CreateAsync("a");
        (int count, StoreSubscription subscription) = _store.ReadAndSubscribe(v => v.Count<Node>());
        using (subscription)
        {
            await CreateAsync("b");
            Assert.Equal(1, count);
            Assert.Equal("b", Assert.Single(Assert.Single(Read(subscription)).Changes).Object.Id);
        }
    }

    [Fact]
    public async Task A_reader_that_falls_behind_is_told_and_holds_up_nobody()
    {
        using StoreSubscription slow = _store.Subscribe(capacity: 2);
        using StoreSubscription quick = _store.Subscribe();
        for (int i = 0; i < 4; i++)
        {
            await CreateAsync($"n{i}");
        }
        Assert.Equal(4, Read(quick).Count);
        Assert.Equal(2, Read(slow).Count);
        await Assert.ThrowsAsync<StoreLaggedException>(() => slow.Commits.Completion);
    }

    [Fact]
    public async Task A_reader_resumes_behind_the_version_that_it_saw()
    {
        await CreateAsync("a");
        ulong seen = _store.Version;
        await CreateAsync("b");
        await CreateAsync("c");
        using StoreSubscription? resumed = _store.SubscribeFrom(seen);
        await CreateAsync("d");
        Assert.Equal(["b", "c", "d"], Read(resumed!).SelectMany(c => c.Changes).Select(c => c.Object.Id));
    }

    [Fact]
    public async Task A_version_too_far_back_cannot_be_resumed()
    {
        await CreateAsync("first");
        for (int i = 0; i < 2_001; i++)
        {
            Node next = _store.Read(v => v.Get<Node>("first"))!.Clone();
            await _store.UpdateAsync(tx => tx.Update(next));
        }
        Assert.Null(_store.SubscribeFrom(0));
        Assert.NotNull(_store.SubscribeFrom(_store.Version - 10));
    }

    [Fact]
    public async Task A_restored_snapshot_sends_every_reader_back_to_the_start()
    {
        await CreateAsync("a");
        Snapshot snapshot = _store.TakeSnapshot();
        ulong version = _store.Version;
        await CreateAsync("b");
        using StoreSubscription subscription = _store.Subscribe();
        _store.Restore(version, snapshot);
        await Assert.ThrowsAsync<StoreLaggedException>(() => subscription.Commits.Completion);
        Assert.Equal(["a"], _store.Read(v => v.List<Node>().Select(n => n.Id).ToList()));
        Assert.Equal(version, _store.Version);
    }

    private static List<StoreCommit> Read(StoreSubscription subscription)
    {
        var commits = new List<StoreCommit>();
        while (subscription.Commits.TryRead(out StoreCommit? commit))
        {
            commits.Add(commit);
        }
        return commits;
    }

    private Task<ulong> CreateAsync(string id) => _store.UpdateAsync(tx => tx.Create(new Node { Id = id }));

    [Fact]
    public async Task A_filter_keeps_other_commits_from_filling_the_queue()
    {
        using StoreSubscription subscription = _store.Subscribe(capacity: 1);
        subscription.Filter = static change => change.Object is Node;

        await _store.UpdateAsync(static tx => tx.Create(new SwarmTask { Id = "before" }));
        ulong version = await _store.UpdateAsync(static tx => tx.Create(new Node { Id = "node" }));
        await _store.UpdateAsync(static tx => tx.Create(new SwarmTask { Id = "after" }));

        Assert.Equal(version, (await subscription.Commits.ReadAsync()).Version);
        Assert.False(subscription.Commits.Completion.IsCompleted);
    }
}
