using Skep.Coordination.Client;
using Skep.Coordination.Client.Recipes;

namespace Skep.Acceptance.Coordination.Storms;

/// <summary>All sessions of a storm and what they do: some write, some lock, all watch, and some close so that others can open.</summary>
internal sealed class StormPopulation(CoordinationClientOptions options, int sessions, int seed, Findings findings) : IAsyncDisposable
{
    private const int Nodes = 10;
    private const int Locks = 6;
    private const int Lockers = 60;
    private const int OpenedAtOnce = 20;
    private const int BriefWorks = 20;
    private const int ChangesInLongWork = 10;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly WatchedNode[] _nodes = [.. Enumerable.Range(0, Nodes).Select(i => new WatchedNode($"/watched-{i}"))];
    private readonly GuardedResource[] _resources = [.. Enumerable.Range(0, Locks).Select(i => new GuardedResource($"lock {i}", findings))];
    private readonly StormSession[] _open = new StormSession[sessions];
    private int _opened;
    private int _closedReads;

    public int Closed => _opened - sessions;

    public int Refused => _resources.Sum(r => r.Refused);

    public string Summary =>
        $"{_nodes.Sum(n => n.Writes)} writes of {Nodes} nodes (longest gap {_nodes.Max(n => n.MaxGap).TotalSeconds:0.0} s), "
            + $"{_open.Sum(s => s.Reads) + _closedReads} reads after events, {_resources.Sum(r => r.Holders)} holders of {Locks} locks, "
            + $"{Refused} refused by their tokens, "
            + $"{Closed} sessions closed and opened; longest without a server {_open.Max(s => s.MaxAlone).TotalSeconds:0.0} s";

    /// <summary>The names of those that live.</summary>
    public IEnumerable<string> Names => _open.Select(s => s.Name);

    /// <summary>Opens all sessions.</summary>
    public async Task OpenAsync()
    {
        await using (CoordinationClient first = await CoordinationClient.ConnectAsync(options))
        {
            await first.CreateAsync(StormSession.Directory);
            foreach (WatchedNode node in _nodes)
            {
                await node.MakeAsync(first);
            }
        }
        await Parallel.ForEachAsync(
            Enumerable.Range(0, sessions),
            new ParallelOptions { MaxDegreeOfParallelism = OpenedAtOnce },
            async (place, _) => await OpenAsync(place));
    }

    /// <summary>Writes, locks and comes and goes until it is told to stop.</summary>
    public Task RunAsync(CancellationToken stop)
    {
        IEnumerable<Task> writing = _nodes.Select(
            (node, i) => Task.Run(
                () => node.WriteAsync(_open[i].Client, version => AllSeeAsync(i, version), stop), CancellationToken.None));
        IEnumerable<Task> locking = Enumerable.Range(Nodes, Lockers).Select(
            i => Task.Run(() => LockAsync(_open[i], i, stop), CancellationToken.None));
        return Task.WhenAll([.. writing, .. locking, ComeAndGoAsync(stop)]);
    }

    /// <summary>Completes when a watcher has seen so many changes more, each of them acknowledged by whoever leads.</summary>
    public async Task SeesAsync(int changes)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        await _open[0].SeesAsync(changes, timeout.Token);
        if (timeout.IsCancellationRequested)
        {
            throw new TimeoutException($"timed out after {Timeout.TotalSeconds:0} s: {changes} changes are seen; {_open[0].Standing}");
        }
    }

    /// <summary>In the calm: writes each node once more and waits until all have seen it, by their watches alone.</summary>
    public async Task AllSeeTheLastAsync(TimeSpan within)
    {
        int[] last = await Task.WhenAll(_nodes.Select((node, i) => node.WriteLastAsync(_open[i].Client, findings)));
        try
        {
            await Task.WhenAll(_open.Select((session, place) => session.SeenAsync(last[place % Nodes]))).WaitAsync(within);
        }
        catch (TimeoutException)
        {
            foreach ((StormSession session, int place) in _open.Select((s, i) => (s, i)).Where(
                s => !s.s.SeenAsync(last[s.i % Nodes]).IsCompleted))
            {
                findings.Fault($"{session.Standing}, which is of version {last[place % Nodes]} for {within.TotalSeconds:0} s");
            }
        }
    }

    /// <summary>Each session's node is there, and at each server there are these nodes and no others.</summary>
    public async Task CheckNodesAsync()
    {
        await Task.WhenAll(_open.Select(s => s.CheckAsync()));
        foreach (string server in options.Servers)
        {
            // Of a session that could not be closed, since no server led, it goes when the session's time is over.
            string others = "";
            await Wait.Until(
                $"the nodes of closed sessions are gone at {server}",
                async () =>
                {
                    IReadOnlyList<string> there = await NodesAtAsync(server);
                    if (Names.Except(there).ToList() is { Count: > 0 } missing)
                    {
                        Assert.Fail($"at {server} the nodes of living sessions are missing: {string.Join(' ', missing.Order())}");
                    }
                    others = string.Join(' ', there.Except(Names).Order());
                    return others.Length == 0;
                },
                () => Task.FromResult(others));
        }
    }

    /// <summary>Closes all, in the calm; their nodes are gone then.</summary>
    public async Task CloseAsync()
    {
        await DisposeAsync();
        foreach (string server in options.Servers)
        {
            Assert.Empty(await NodesAtAsync(server));
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_open.Where(s => s is not null).Select(s => s.DisposeAsync().AsTask()));

    private Task AllSeeAsync(int node, int version) =>
        Task.WhenAll(_open.Where((_, place) => place % Nodes == node).Select(s => s.SeenAsync(version)));

    private async Task<IReadOnlyList<string>> NodesAtAsync(string server)
    {
        await using CoordinationClient client = await CoordinationClient.ConnectAsync(options with { Servers = [server] });
        await client.SyncAsync("/");
        return (await client.GetChildrenAsync(StormSession.Directory)).Children;
    }

    private async Task OpenAsync(int place) =>
        _open[place] = await StormSession.OpenAsync(options, Interlocked.Increment(ref _opened) - 1, _nodes[place % Nodes], findings);

    // Those who neither write nor lock close, one after the other, and another opens; the next one closes when some node has changed.
    private async Task ComeAndGoAsync(CancellationToken stop)
    {
        var random = new Random(seed);
        while (!stop.IsCancellationRequested)
        {
            int place = random.Next(Nodes + Lockers, sessions);
            _closedReads += _open[place].Reads;
            await _open[place].DisposeAsync();
            await OpenAsync(place);
            await _open[random.Next(Nodes)].SeesAsync(1, stop);
        }
    }

    private async Task LockAsync(StormSession session, int number, CancellationToken stop)
    {
        var random = new Random(seed + number);
        GuardedResource resource = _resources[number % Locks];
        var door = new DistributedLock(session.Client, $"/locks/{number % Locks}");
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await using LockHandle held = await door.AcquireAsync(stop);
                resource.Enter(held);
                if (random.Next(BriefWorks) == 0)
                {
                    // Long enough that some hold a lock while the leader is killed.
                    await session.SeesAsync(ChangesInLongWork, stop);
                }
                resource.Write(held);
                resource.Leave(held);
            }
            catch (OperationCanceledException)
            {
                // Enough.
            }
            catch (Exception e)
            {
                findings.Fault($"session {session.Name}, which locks, was told: {e.Message}");
                return;
            }
        }
    }
}
