using Skep.Coordination.Client.Recipes;
using Skep.Coordination.Client.Tests.Infrastructure;
using Skep.Jute;

namespace Skep.Coordination.Client.Tests;

/// <summary>
/// A client with <see cref="CoordinationClientOptions.RenewSession"/> continues after its session, and tells what went with it.
/// </summary>
[Needs("zookeeper", "default-jre-headless")]
public sealed class Sessions_that_are_renewed(ServerFixture fixture) : ServerTest(fixture)
{
    [Fact]
    public async Task A_new_session_restores_watches_but_locks_are_lost()
    {
        CoordinationClient client = await RenewingAsync(), other = await ConnectAsync();
        long first = client.SessionId;
        await client.CreateAsync("/config", Bytes("one"));
        await client.CreateAsync("/mine", mode: CreateMode.Ephemeral);
        await using LockHandle held = await new DistributedLock(client, "/lock").AcquireAsync();
        await using WatchStream stream = await client.OpenWatchAsync("/config", WatchMode.Persistent);
        using Watched<NodeData> read = await client.GetDataAndWatchAsync("/mine");
        await using IAsyncEnumerator<WatchedEvent> events = stream.GetAsyncEnumerator();
        await using CachedTree tree = await CachedTree.StartAsync(client, "/");

        Task expired = client.Reached(ConnectionState.Expired);
        await ExpireAsync(client, other, "/mine");
        await held.LostToken.Fires("the lock is known to be lost");
        await expired;
        await client.Reached(ConnectionState.Connected);

        Assert.NotEqual(first, client.SessionId);
        Assert.Equal(WatchedEventType.Deleted, (await read.Changed.Within("the watch fires for the ephemeral node")).Type);
        Assert.Equal(WatchedEventType.Reconnected, (await events.Next("the watch stands again")).Type);
        await other.SetDataAsync("/config", Bytes("two"));
        Assert.Equal(WatchedEventType.DataChanged, (await events.Next("the watch sees the change")).Type);
        Assert.False(tree.Completion.IsCompleted);
        await using LockHandle again = await new DistributedLock(client, "/lock").AcquireAsync().Within("the lock is had again");
        Assert.False(again.LostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task A_write_that_waited_is_not_done_in_the_next_session()
    {
        CoordinationClient client = await RenewingAsync(), other = await ConnectAsync();
        await client.CreateAsync("/mine", mode: CreateMode.Ephemeral);
        await client.CreateAsync("/state", Bytes("by whoever holds the lock"));
        Proxy.Cut();
        await client.Reached(ConnectionState.Suspended);
        Task<Stat> late = client.SetDataAsync("/state", Bytes("late"));
        Task<NodeData> reading = client.GetDataAsync("/state");
        await GoneAsync(other, "/mine");
        Proxy.Restore();
        Assert.Contains(
            "the request was not sent",
            (await Assert.ThrowsAsync<SessionExpiredException>(() => late).Within("the write")).Message,
            StringComparison.Ordinal);
        Assert.Equal("by whoever holds the lock", Text((await reading.Within("the read")).Data));
    }

    [Fact]
    public async Task A_client_that_waits_for_a_lock_queues_again_in_the_new_session()
    {
        CoordinationClient client = await RenewingAsync(), other = await ConnectAsync();
        LockHandle first = await new DistributedLock(other, "/lock").AcquireAsync();
        Task<LockHandle> waiting = new DistributedLock(client, "/lock").AcquireAsync();
        await LineIs(other, "/lock", 2);
        long before = client.SessionId;
        await client.CreateAsync("/mine", mode: CreateMode.Ephemeral);
        await ExpireAsync(client, other, "/mine");
        await LineIs(other, "/lock", 2);
        await first.DisposeAsync();
        await using LockHandle second = await waiting.Within("the one who waited has it");
        Assert.NotEqual(before, client.SessionId);
        Assert.False(second.LostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task A_client_that_gives_up_after_queueing_again_leaves_no_znode_behind()
    {
        CoordinationClient client = await RenewingAsync(), other = await ConnectAsync();
        await client.CreateAsync("/mine", mode: CreateMode.Ephemeral);
        var isQueuedAgain = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool isFirst = true;
        string? Blocker(IReadOnlyList<string> line, int own)
        {
            if (isFirst)
            {
                // Its turn has come, and its session ends before it can say so.
                isFirst = false;
                ExpireAsync(client, other, "/mine").Wait();
                return null;
            }
            isQueuedAgain.TrySetResult();
            return line[own];
        }
        using var cancelled = new CancellationTokenSource();
        Task<LockHandle?> waiting = new WaitingLine(client, "/lock", null).EnterAsync("lock-", default, Blocker, null, cancelled.Token);
        await isQueuedAgain.Task.Within("it is queued again");
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await LineIs(other, "/lock", 0);
    }

    [Fact]
    public async Task Requests_made_while_the_session_expires_succeed_in_the_next()
    {
        CoordinationClient client = await RenewingAsync(), other = await ConnectAsync();
        var group = new GroupMembership(client, "/group");
        var queue = new DistributedQueue(client, "/queue");
        await queue.EnqueueAsync(Bytes("a"));
        LockHandle member = await group.JoinAsync("seven");
        Proxy.Cut();
        await member.LostToken.Fires("the member may be taken for gone");
        Task<LockHandle> joining = group.JoinAsync("seven"), locking = new DistributedLock(client, "/lock").AcquireAsync();
        Task adding = queue.EnqueueAsync(Bytes("b"));
        await GoneAsync(other, "/group/seven");
        Proxy.Restore();
        await using LockHandle again = await joining.Within("the member is there again"), held = await locking.Within("the lock is had");
        Assert.False(again.LostToken.IsCancellationRequested || held.LostToken.IsCancellationRequested);
        await adding.Within("the queue takes it");
        Assert.Equal(2, await queue.CountAsync());
    }

    [Fact]
    public async Task A_client_that_waits_for_a_lease_or_a_barrier_also_notices_the_expired_session()
    {
        CoordinationClient client = await RenewingAsync(), other = await ConnectAsync();
        LockHandle lease = await new DistributedSemaphore(other, "/few", 1).AcquireAsync();
        Task<LockHandle> waiting = new DistributedSemaphore(client, "/few", 1).AcquireAsync();
        await LineIs(other, "/few/leases", 2);
        await other.CreateAsync("/both");
        Task entering = new DistributedDoubleBarrier(client, "/both", 2).EnterAsync();
        await LineIs(other, "/both", 1);
        await client.CreateAsync("/mine", mode: CreateMode.Ephemeral);
        await ExpireAsync(client, other, "/mine");
        await Assert.ThrowsAsync<SessionExpiredException>(() => entering.Within("the member is told"));
        await LineIs(other, "/few/leases", 2);
        await lease.DisposeAsync();
        await using LockHandle own = await waiting.Within("the lease is had");
        Assert.False(own.LostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task A_queue_continues_and_does_not_touch_a_name_that_another_client_has_reused()
    {
        CoordinationClient client = await RenewingAsync(), other = await ConnectAsync();
        var queue = new DistributedQueue(client, "/queue");
        await queue.EnqueueAsync(Bytes("a"));
        LockHandle member = await new GroupMembership(client, "/group").JoinAsync("seven");
        await ExpireAsync(client, other, "/group/seven");
        await using LockHandle successor = await new GroupMembership(other, "/group").JoinAsync("seven");
        await client.Reached(ConnectionState.Connected);
        await member.DisposeAsync();
        Assert.NotNull(await other.ExistsAsync("/group/seven"));
        await queue.EnqueueAsync(Bytes("b")).Within("the queue takes more");
        Assert.Equal("a", Text((await queue.TryDequeueAsync())!.Value));
        Assert.Equal("b", Text((await queue.TryDequeueAsync())!.Value));
    }

    // The shortest session that the server gives.
    private Task<CoordinationClient> RenewingAsync() =>
        ConnectByProxyAsync(static o => o with { RenewSession = true, SessionTimeoutMs = 1_000 });

    private async Task ExpireAsync(CoordinationClient client, CoordinationClient other, string ephemeral)
    {
        Proxy.Cut();
        await client.Reached(ConnectionState.Suspended, ConnectionState.Expired);
        await GoneAsync(other, ephemeral);
        Proxy.Restore();
        await client.Reached(ConnectionState.Expired, ConnectionState.Connected);
    }

    private static async Task GoneAsync(CoordinationClient other, string path)
    {
        // Its server may not have the node yet, and what has never been there looks gone.
        await SeesOthers(other);
        using Watched<Stat?> node = await other.ExistsAndWatchAsync(path);
        if (node.Value is not null)
        {
            await node.Changed.Within($"{path} goes with its session");
        }
    }
}
