using System.Diagnostics;
using Skep.Coordination.Client;
using Skep.Jute;

namespace Skep.Acceptance.Coordination.Storms;

/// <summary>
/// One session in a storm: it has an ephemeral node, and reads a watched node when it is told of a change, never otherwise.
/// </summary>
internal sealed class StormSession : IAsyncDisposable
{
    /// <summary>Where the ephemeral nodes are.</summary>
    public const string Directory = "/live";

    private readonly Findings _findings;
    private readonly WatchedNode _watched;
    private readonly CancellationTokenSource _over = new();
    private readonly Lock _gate = new();
    private readonly List<(int Version, TaskCompletionSource Seen)> _awaited = [];
    private readonly int _number;
    private Task _following = Task.CompletedTask;
    private int _seenVersion = -1;

    private StormSession(CoordinationClient client, int number, WatchedNode watched, Findings findings)
    {
        (Client, _number, _watched, _findings) = (client, number, watched, findings);
    }

    public CoordinationClient Client { get; }

    /// <summary>Its ephemeral node's name below <see cref="Directory"/>.</summary>
    public string Name => $"{_number:0000}";

    /// <summary>How often it read the watched node.</summary>
    public int Reads { get; private set; }

    /// <summary>The longest time that it was without a server.</summary>
    public TimeSpan MaxAlone { get; private set; }

    public static async Task<StormSession> OpenAsync(CoordinationClientOptions options, int number, WatchedNode watched, Findings findings)
    {
        var session = new StormSession(await CoordinationClient.ConnectAsync(options), number, watched, findings);
        await session.MakeAsync();
        session._following = Task.WhenAll(session.FollowStateAsync(), session.FollowNodeAsync(isPersistent: number % 4 == 0));
        return session;
    }

    /// <summary>Completes when it has seen a version of the watched node, or a later one; or when it is closed.</summary>
    public Task SeenAsync(int version)
    {
        lock (_gate)
        {
            if (_seenVersion >= version || _over.IsCancellationRequested)
            {
                return Task.CompletedTask;
            }
            var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _awaited.Add((version, seen));
            return seen.Task;
        }
    }

    /// <summary>Completes when it has seen the watched node change so many times more, or when it need not wait any longer.</summary>
    public async Task SeesAsync(int changes, CancellationToken stop)
    {
        int seen;
        lock (_gate)
        {
            seen = _seenVersion;
        }
        await SeenAsync(seen + changes).WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>What it saw last, for the message of a watcher that waits.</summary>
    public string Standing => $"session {Name} ({Client.SessionId:x}, {Client.State}) has seen version {_seenVersion} of {_watched.Path}";

    /// <summary>Whether its ephemeral node is there and its own.</summary>
    public async Task CheckAsync()
    {
        Stat? own = await Client.ExistsAsync($"{Directory}/{Name}");
        if (own?.EphemeralOwner != Client.SessionId)
        {
            _findings.Fault(
                $"session {Name} ({Client.SessionId:x}) lives, but its node is "
                + $"{(own is null ? "gone" : $"{own.Value.EphemeralOwner:x}'s")}");
        }
    }

    /// <summary>Closes the session, as clients do that are done.</summary>
    public async ValueTask DisposeAsync()
    {
        await _over.CancelAsync();
        lock (_gate)
        {
            _awaited.ForEach(a => a.Seen.TrySetResult());
        }
        await _following;
        await Client.DisposeAsync();
    }

    private async Task MakeAsync()
    {
        while (true)
        {
            try
            {
                await Client.CreateAsync($"{Directory}/{Name}", mode: CreateMode.Ephemeral);
                return;
            }
            catch (ConnectionLossException)
            {
                // Made or not: the next attempt tells.
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NodeExists)
            {
                await CheckAsync();
                return;
            }
        }
    }

    private async Task FollowStateAsync()
    {
        long alone = 0;
        try
        {
            await foreach (ConnectionState state in Client.StateChanges.WithCancellation(_over.Token))
            {
                TimeSpan since = alone == 0 ? TimeSpan.Zero : Stopwatch.GetElapsedTime(alone);
                MaxAlone = since > MaxAlone ? since : MaxAlone;
                alone = state == ConnectionState.Suspended ? Stopwatch.GetTimestamp() : 0;
                if (state is ConnectionState.Expired or ConnectionState.Closed)
                {
                    _findings.Fault(
                        $"session {Name} ({Client.SessionId:x}) of a living client is {state} after {since.TotalSeconds:0.00} s without "
                        + $"a server; its timeout is {Client.SessionTimeoutMs} ms");
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Closed by the test.
        }
    }

    private async Task FollowNodeAsync(bool isPersistent)
    {
        try
        {
            await (isPersistent ? FollowStreamAsync() : FollowOneShotsAsync());
        }
        catch (OperationCanceledException) when (_over.IsCancellationRequested)
        {
            // Closed by the test.
        }
        catch (SessionExpiredException)
        {
            // The state tells.
        }
        catch (Exception e)
        {
            _findings.Fault($"session {Name}: its watch on {_watched.Path} ended: {e.Message}");
        }
    }

    private async Task FollowOneShotsAsync()
    {
        while (true)
        {
            int before = _seenVersion;
            using Watched<NodeData> read = await Client.GetDataAndWatchAsync(_watched.Path, _over.Token);
            See(read.Value.Stat.Version);
            if (read.Value.Stat.Version == before)
            {
                _findings.Fault($"session {Name} was told of a change of {_watched.Path}, and then read version {before} as before it");
            }
            await read.Changed.WaitAsync(_over.Token);
        }
    }

    private async Task FollowStreamAsync()
    {
        await using WatchStream watch = await Client.OpenWatchAsync(_watched.Path, WatchMode.Persistent, ct: _over.Token);
        See((await Client.GetDataAsync(_watched.Path, _over.Token)).Stat.Version);
        await foreach (WatchedEvent _ in watch.WithCancellation(_over.Token))
        {
            See((await Client.GetDataAsync(_watched.Path, _over.Token)).Stat.Version);
        }
    }

    private void See(int version)
    {
        lock (_gate)
        {
            Reads++;
            if (version < _seenVersion)
            {
                _findings.Fault($"session {Name} read version {version} of {_watched.Path} after version {_seenVersion}");
            }
            _seenVersion = Math.Max(_seenVersion, version);
            _awaited.RemoveAll(a => a.Version <= version && a.Seen.TrySetResult());
        }
    }
}
