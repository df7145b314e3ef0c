using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Dispatch.Feeds;
using Skep.Manager.Dispatch.Sessions;
using Skep.Manager.Dispatch.Writing;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Dispatch;

/// <summary>
/// Keeps track of the agents of all nodes on the leader: which are registered, which have not sent a heartbeat, and which a change affects.
/// One subscription, one timer and one queue of writes serve all nodes. While it is not running, it rejects every call.
/// </summary>
public sealed partial class NodeDispatcher : ManagerLoop
{
    private readonly DispatcherOptions _options;
    private readonly WriteQueue _writes;
    private readonly long _origin;
    private volatile TaskCompletionSource<CancellationToken> _running = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ClusterFacts _facts = ClusterFacts.None;
    private int _registering;
    private long _refusedRegistrations;

    /// <param name="nodeId">The id of this manager's node; every status that it stores contains it.</param>
    /// <param name="random">Adds jitter to heartbeat periods.</param>
    /// <param name="options">The settings; null for SwarmKit's.</param>
    public NodeDispatcher(
        ClusterStore store,
        string nodeId,
        TimeProvider time,
        Random random,
        ILogger<NodeDispatcher> logger,
        DispatcherOptions? options = null)
        : base(time, logger)
    {
        _options = options ?? new();
        Store = store;
        NodeId = nodeId;
        _origin = time.GetTimestamp();
        Sessions = new(_options, random);
        Router = new(FeedInterest.Session, _options.AssignmentBatch);
        Feeds = new(store, _options, time, logger);
        _writes = new(store, _options.WriteBacklog, logger);
    }

    /// <summary>How many registrations were rejected because too many were in progress.</summary>
    public long RefusedRegistrations => Interlocked.Read(ref _refusedRegistrations);

    /// <summary>The part that runs on every manager. The owner starts and stops it.</summary>
    public AssignmentFeeds Feeds { get; }

    internal ClusterStore Store { get; }

    internal string NodeId { get; }

    internal DispatcherOptions Options => _options;

    internal NodeSessions Sessions { get; }

    internal FeedRouter Router { get; }

    internal ClusterFacts Facts => _facts;

    internal TimeProvider Clock => Time;

    /// <summary>The monotonic time.</summary>
    internal TimeSpan Now => Time.GetElapsedTime(_origin);

    private bool IsRunning => _running.Task.IsCompleted;

    /// <summary>Waits until it accepts calls, and returns a token that is canceled when this manager loses leadership.</summary>
    public Task<CancellationToken> UntilRunningAsync(CancellationToken ct) => _running.Task.WaitAsync(ct);

    /// <returns>The token of <see cref="UntilRunningAsync"/>.</returns>
    /// <exception cref="RpcException">This manager is not the leader.</exception>
    internal CancellationToken EnsureRunning() =>
        _running.Task is { IsCompleted: true } running ? running.Result : throw new RpcException(Refusals.Stopped);

    /// <summary>Stores a node's report; the report is durable when this method returns.</summary>
    /// <exception cref="RpcException">The store could not write it; the agent sends it again.</exception>
    internal async Task WriteAsync(IReadOnlyCollection<Action<WriteTransaction>> changes, CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, EnsureRunning());
        try
        {
            await _writes.WriteAsync(changes, either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new RpcException(Refusals.Stopped);
        }
        catch (StoreException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"the manager could not store the report: {e.Message}"));
        }
    }

    /// <summary>Registers a node: stores its description, marks it as ready, and ends its previous session.</summary>
    /// <exception cref="RpcException">The node is unknown, a clone or registers too often, or too many are registering.</exception>
    internal async Task<NodeSession> RegisterAsync(string nodeId, NodeDescription? description, string? address, CancellationToken ct)
    {
        try
        {
            if (Interlocked.Increment(ref _registering) > _options.MaxConcurrentRegistrations)
            {
                Interlocked.Increment(ref _refusedRegistrations);
                throw new RpcException(Refusals.Busy);
            }
            return await BeginSessionAsync(nodeId, description, address, ct);
        }
        finally
        {
            Interlocked.Decrement(ref _registering);
        }
    }

    private async Task<NodeSession> BeginSessionAsync(string nodeId, NodeDescription? description, string? address, CancellationToken ct)
    {
        if (Store.Read(view => view.Get<Node>(nodeId)) is null)
        {
            throw new RpcException(Refusals.NodeNotFound);
        }
        await RefuseCloneAsync(nodeId, description, address, ct);
        Sessions.CountRegistration(nodeId, Now);

        // From here on, the node counts as alive. Otherwise, the end of its previous session could mark it as down after it was marked as
        // ready.
        Sessions.Expect(nodeId, Now);
        await WriteAsync([Register], ct);
        NodeSession session = Sessions.Begin(nodeId, Ids.New(), Now);
        if (!IsRunning)
        {
            session.End(Refusals.Stopped);
        }
        LogRegistered(Logger, nodeId);
        return session;

        void Register(WriteTransaction tx)
        {
            ClonedNodes.NoteBoot(tx, nodeId, description);
            StatusChanges.Register(tx, nodeId, description, address);
        }
    }

    protected override async Task RunAsync(CancellationToken ct)
    {
        if (!IsRunning)
        {
            await TakeOverAsync(ct);
        }
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        (ClusterFacts read, StoreSubscription subscription) = Store.ReadAndSubscribe(ClusterFacts.Read);
        subscription.Filter = static change => change.Object is Node or Cluster;
        using (subscription)
        {
            SetFacts(read);
            Router.ResyncAll();
            Sessions.StartListening(Now);
            CancellationToken stopping = stop.Token;
            await using ITimer timer = Time.CreateTimer(_ => FindSilent(stopping), null, ListeningClock.Interval, ListeningClock.Interval);
            _running.TrySetResult(ct);
            Task[] parts = [RouteAsync(subscription, stop.Token), _writes.RunAsync(stop.Token)];
            Task first = await Task.WhenAny(parts);
            await stop.CancelAsync();
            await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await first;
        }
    }

    protected override void OnStopped()
    {
        _running = IsRunning ? new(TaskCreationOptions.RunContinuationsAsynchronously) : _running;
        _writes.RefuseAll();
        Sessions.Clear();
    }

    private async Task RouteAsync(StoreSubscription subscription, CancellationToken ct)
    {
        await foreach (StoreCommit commit in subscription.Commits.ReadAllAsync(ct))
        {
            if (ClusterFacts.Concerns(commit))
            {
                SetFacts(Store.Read(ClusterFacts.Read));
                Router.ResyncAll();
            }
            Router.Route(commit, Now);
            foreach (StoreChange change in commit.Changes)
            {
                if (change is { Kind: StoreChangeKind.Remove, Object: Node node })
                {
                    Sessions.Forget(node.Id);
                }
            }
        }
    }

    private void SetFacts(ClusterFacts read)
    {
        _facts = read;
        Sessions.Configure(read.HeartbeatPeriod, read.HoldTimeout);
    }

    private async Task OrphanTasksAsync(string nodeId, CancellationToken ct)
    {
        try
        {
            List<string> ids = Store.Read(view => view.TasksByNode(nodeId).Where(StatusChanges.IsActive).Select(t => t.Id).ToList());
            await _writes.WriteAsync(
                [.. ids.Select(id => (Action<WriteTransaction>)(tx => StatusChanges.Orphan(tx, id, NodeId, Time.GetUtcNow())))],
                ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            LogNotMarked(Logger, e, nodeId);
            Sessions.SetDown(nodeId, Now);
        }
        catch (OperationCanceledException)
        {
            // The next leader will find them.
        }
    }

    [LoggerMessage(EventId = 5010, Level = LogLevel.Information, Message = "node {NodeId} registered")]
    private static partial void LogRegistered(ILogger logger, string nodeId);

    [LoggerMessage(EventId = 5011, Level = LogLevel.Warning, Message = "node {NodeId} missed its heartbeats and is down")]
    private static partial void LogSilent(ILogger logger, string nodeId);

    [LoggerMessage(
        EventId = 5012, Level = LogLevel.Warning, Message = "node {NodeId} has been down for too long; its tasks are orphaned")]
    private static partial void LogLost(ILogger logger, string nodeId);

    [LoggerMessage(EventId = 5013, Level = LogLevel.Error, Message = "failed to store the status of node {NodeId}; retrying")]
    private static partial void LogNotMarked(ILogger logger, Exception e, string nodeId);
}
