using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>An allowed router that has a stream to the leader.</summary>
/// <param name="Latest">Its last report, without the traffic. If it lags, that is the first problem.</param>
public sealed record ConnectedRouter(string NodeId, RouterReport Latest);

/// <summary>
/// Connects the routers' streams to the store and the clock, on the leader. It reads certificates only while a router is connected.
/// </summary>
/// <param name="catchUp">Waits until the store has all commits that preceded the call; false without a quorum.</param>
public sealed partial class RouterHub(
    ClusterStore store, Func<CancellationToken, Task<bool>> catchUp, SiteSource source, TimeProvider time, ILogger<RouterHub> logger)
    : ManagerLoop(time, logger)
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private static readonly Status Stopped =
        new(StatusCode.Unavailable, "this manager is not serving routers: it is not the leader, or is reloading; try again");

    private static readonly string LaggingProblem =
        $"it has not applied an update within {RouterStream.AckTimeout.TotalSeconds} s and may lack certificates; check its log and its "
        + "connection to the managers";

    private readonly Lock _gate = new();

    // Taken before the gate. Reading thousands of certificates does not delay acknowledgments.
    private readonly Lock _refreshing = new();
    private readonly long _origin = time.GetTimestamp();
    private Run? _run;
    private TrafficSums? _sums;

    // Completed and replaced when a router connects, acknowledges, or changes in the store.
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The routers that have a stream and have sent their first report.</summary>
    public IReadOnlyList<ConnectedRouter> Connected =>
        Measure<List<ConnectedRouter>>(static streams => [.. streams.All.Where(static s => s.Report is not null).Select(Describe)]) ?? [];

    /// <summary>The number of routers that have not acknowledged an update in time.</summary>
    public int LaggingCount => Measure(static streams => streams.All.Count(static stream => stream.IsLagging));

    /// <summary>Whether it accepts calls.</summary>
    internal bool IsRunning => Volatile.Read(ref _run) is not null;

    private TimeSpan Now => Time.GetElapsedTime(_origin);

    /// <summary>The traffic of one route on all routers, over the last minute.</summary>
    public RouteTraffic TrafficOf(string serviceId, string route) => Measure(streams => streams.Traffic.Of(serviceId, route, Now)) ?? new();

    /// <summary>The traffic of all routes of a service. The sums of all services are computed together, at most once per second.</summary>
    internal ServiceTraffic TrafficOfService(string serviceId)
    {
        if (_sums is not { } sums || Now - sums.At >= TimeSpan.FromSeconds(1))
        {
            (Node[] nodes, RoutingSettings settings) = store.Read(static view => (view.List<Node>().ToArray(), StoredSettings.Of(view)));
            ILookup<bool, string> byDown =
                nodes.Where(n => RouterLabel.IsRouter(n) && RouterLabel.IsAllowed(n, settings)).ToLookup(LostTasks.IsDown, n => n.Id);
            HashSet<string> failing = [.. Connected.SelectMany(static r => r.Latest.FailingTasks).Select(static t => t.TaskId)];
            _sums = sums = new(Now, failing, Measure(streams => streams.Traffic.ByService([.. byDown[false]], byDown.Contains(true), Now)));
        }
        return (sums.Of?.Invoke(serviceId) ?? new()) with { IsUnreachable = sums.Failing.Contains };
    }

    /// <summary>Starts a router's stream, which the caller must <see cref="Close"/>.</summary>
    /// <exception cref="RpcException">This manager is not the leader, or the node may not route.</exception>
    internal async Task<RouterStream> OpenAsync(string nodeId, CancellationToken ct)
    {
        // A complete update and a denial both make a router delete keys, so neither may come from a stale store.
        Run run = Volatile.Read(ref _run) ?? throw new RpcException(Stopped);
        if (!await catchUp(ct))
        {
            throw new RpcException(Stopped);
        }
        lock (_refreshing)
        {
            if (Denial(nodeId) is { } denial)
            {
                throw denial;
            }
            Refresh(run, isOpening: true);

            // Again, because the refresh may have consumed the commit that revokes the permission.
            RpcException? revoked = Denial(nodeId);
            lock (_gate)
            {
                NoteChange();
                return _run != run ? throw new RpcException(Stopped) : revoked is null ? run.Streams.Open(nodeId, Now) : throw revoked;
            }
        }
    }

    internal void Close(RouterStream stream)
    {
        lock (_gate)
        {
            _run?.Streams.Close(stream, new(Status.DefaultCancelled));
        }
    }

    /// <inheritdoc cref="RouterStream.Take"/>
    internal List<RouterUpdate> Take(RouterStream stream) => Measure(streams => stream.Take(streams.Sites, Now)) ?? [];

    /// <inheritdoc cref="RouterStream.Receive"/>
    internal bool Receive(RouterStream stream, RouterMessage message)
    {
        lock (_gate)
        {
            IReadOnlySet<AcmeChallenge> applied = stream.AppliedChallenges;
            bool isValid = _run?.Streams.Receive(stream, message, Now) ?? true;
            if (applied != stream.AppliedChallenges)
            {
                NoteChange();
            }
            return isValid;
        }
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        using StoreSubscription subscription = store.Subscribe();
        subscription.Filter = static change => change.Object is Node or Secret or Service or Resource;
        using var sweeps = new PeriodicTimer(SweepInterval, Time);
        var run = new Run(subscription, Now);
        Volatile.Write(ref _run, run);
        try
        {
            Task<bool> commits = subscription.Commits.WaitToReadAsync(ct).AsTask();
            Task<bool> sweep = sweeps.WaitForNextTickAsync(ct).AsTask();
            while (await await Task.WhenAny(commits, sweep))
            {
                if (sweep.IsCompleted)
                {
                    Sweep();
                    sweep = sweeps.WaitForNextTickAsync(ct).AsTask();
                }
                if (commits.IsCompleted)
                {
                    lock (_refreshing)
                    {
                        Refresh(run, isOpening: false);
                    }
                    commits = subscription.Commits.WaitToReadAsync(ct).AsTask();
                }
            }
        }
        finally
        {
            lock (_gate)
            {
                _run = null;
                run.Streams.All.ToList().ForEach(stream => run.Streams.Close(stream, new(Stopped)));
                NoteChange();
            }
        }
    }

    private static ConnectedRouter Describe(RouterStream stream)
    {
        RouterReport report = stream.IsLagging ? stream.Report!.Clone() : stream.Report!;
        if (stream.IsLagging)
        {
            report.Problems.Insert(0, LaggingProblem);
        }
        return new(stream.NodeId, report);
    }

    private RpcException? Denial(string nodeId) =>
        store.Read(view => RouterPermission.Check(view.Get<Node>(nodeId), StoredSettings.Of(view)));

    // Processes the queued commits.
    private void Refresh(Run run, bool isOpening)
    {
        bool hasRouterChanged = false;
        for (int left = run.Subscription.Commits.Count; left > 0 && run.Subscription.Commits.TryRead(out StoreCommit? commit); left--)
        {
            foreach (StoreChange change in commit.Changes)
            {
                run.IsStale = run.IsStale || source.MayChange(change);
                hasRouterChanged |= change.Object switch
                {
                    Node node => RouterLabel.IsRouter(node) || (change.Old is Node old && RouterLabel.IsRouter(old))
                        || Measure(streams => streams.Find(node.Id)) is not null,
                    Resource resource => StoredSettings.Read(resource) is not null,
                    _ => false,
                };
            }
        }

        // A subscription that has overflowed lacks commits. The loop then restarts.
        run.IsStale |= run.Subscription.Commits.Completion.IsCompleted;
        List<RouterStream> open = Measure<List<RouterStream>>(static streams => [.. streams.All]) ?? [];
        SiteSnapshot? sites = null;
        if (run.IsStale && (isOpening || open.Count > 0))
        {
            IStoreLists view = store.CaptureLists();
            (sites, run.IsStale) = (run.Streams.Sites.Next(source.Certificates(view), source.Challenges(view)), false);
        }
        if (sites is null && !hasRouterChanged)
        {
            return;
        }

        // Checked after the certificates were read, so that a router never gets a key that was stored after its revocation.
        List<(RouterStream Stream, RpcException? Denial)> checks = store.Read(view =>
        {
            RoutingSettings settings = StoredSettings.Of(view);
            return open.ConvertAll(stream => (stream, RouterPermission.Check(view.Get<Node>(stream.NodeId), settings)));
        });
        lock (_gate)
        {
            foreach ((RouterStream stream, RpcException? denial) in checks.Where(static check => check.Denial is not null))
            {
                run.Streams.Close(stream, denial!);
            }
            run.Streams.Publish(sites ?? run.Streams.Sites);
            NoteChange();
        }
    }

    private void Sweep()
    {
        foreach (string nodeId in Measure(streams => streams.Sweep(Now)) ?? [])
        {
            string name = store.Read(view => view.Get<Node>(nodeId)) is { } node ? NodeNames.Of(node) : nodeId;
            LogLagging(Logger, name, RouterStream.AckTimeout.TotalSeconds);
        }
    }

    private void NoteChange()
    {
        _changed.SetResult();
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private T? Measure<T>(Func<RouterStreams, T> measure)
    {
        lock (_gate)
        {
            return _run is { } run ? measure(run.Streams) : default;
        }
    }

    [LoggerMessage(
        EventId = 8650,
        Level = LogLevel.Warning,
        Message = "Router {Node} has not applied an update within {Seconds} s. Tasks stop without waiting for its requests, and it may "
            + "lack certificates. Check its log and its connection to the managers")]
    private static partial void LogLagging(ILogger logger, string node, double seconds);

    // One run of the loop.
    private sealed class Run(StoreSubscription subscription, TimeSpan startedAt)
    {
        public StoreSubscription Subscription => subscription;

        public TimeSpan StartedAt => startedAt;

        public RouterStreams Streams { get; } = new();

        /// <summary>Whether the store may have other certificates or challenges than the streams.</summary>
        public bool IsStale { get; set; } = true;
    }

    private sealed record TrafficSums(TimeSpan At, HashSet<string> Failing, Func<string, ServiceTraffic>? Of);
}
