using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

// The calls that wait for routers.
public sealed partial class RouterHub
{
    /// <summary>How long after the start of a leadership a drain waits for routers that have not reconnected.</summary>
    internal static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Waits until every allowed router whose node is not down has applied a challenge, including those that have not reconnected to this
    /// leader yet.
    /// </summary>
    /// <returns>The IDs of the routers that had not applied it at the timeout; null if there is no router.</returns>
    public Task<IReadOnlyList<string>?> UntilAppliedAsync(AcmeChallenge challenge, TimeSpan timeout, CancellationToken ct) =>
        UntilAllAsync(stream => stream.AppliedChallenges.Contains(challenge), timeout, ct);

    /// <summary>Waits until the routers have no request in flight to a node's task.</summary>
    /// <returns>The number of routers that have not confirmed that.</returns>
    /// <exception cref="RpcException">This manager is not the leader, or the node has no such task.</exception>
    internal async Task<int> DrainAsync(string nodeId, string taskId, TimeSpan timeout, CancellationToken ct)
    {
        SwarmTask task = store.Read(view => view.Get<SwarmTask>(taskId)) ?? throw Refusal.NotFound($"task {taskId} not found");
        if (task.NodeId != nodeId)
        {
            throw Refusal.Denied($"task {taskId} is not assigned to node {nodeId}: a node can drain only its own tasks");
        }
        Run run = Volatile.Read(ref _run) ?? throw new RpcException(Stopped);
        using var timer = new CancellationTokenSource(timeout, Time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        int absent = run.StartedAt + ReconnectTime - Now is { Ticks: > 0 } left
            ? (await UntilAllAsync(static _ => true, left < timeout ? left : timeout, ct))?.Count ?? 0
            : 0;
        if (timeout == TimeSpan.Zero)
        {
            // No router can confirm in that time. A node without an endpoint table finds out like this whether there are routers.
            return absent + Measure(static streams => streams.All.Count);
        }
        TaskDrain drain;
        lock (_gate)
        {
            drain = run.Streams.Join(taskId);
        }
        await drain.Settled.WaitAsync(waiting.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            run.Streams.Leave(drain);
            ct.ThrowIfCancellationRequested();

            // The node repeats the call at the next leader.
            return _run == run ? absent + drain.PendingRouters : throw new RpcException(Stopped);
        }
    }

    private async Task<IReadOnlyList<string>?> UntilAllAsync(Func<RouterStream, bool> isDone, TimeSpan timeout, CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(timeout, Time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);

        // Only this first pass visits all nodes.
        HashSet<string> routers = [.. store.CaptureLists().List<Node>().Where(RouterLabel.IsRouter).Select(static node => node.Id)];
        while (true)
        {
            Task changed;
            HashSet<string> done;
            lock (_gate)
            {
                IReadOnlyCollection<RouterStream> streams = _run?.Streams.All ?? [];
                (changed, done) = (_changed.Task, [.. streams.Where(isDone).Select(static stream => stream.NodeId)]);
            }
            List<string> expected = Expected(routers);
            List<string> pending = [.. expected.Except(done).Order(StringComparer.Ordinal)];
            if (pending.Count == 0 || timer.IsCancellationRequested)
            {
                return expected.Count == 0 ? null : pending;
            }
            await changed.WaitAsync(waiting.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    private List<string> Expected(IEnumerable<string> nodeIds) => store.Read(view =>
    {
        RoutingSettings settings = StoredSettings.Of(view);
        return nodeIds.Where(id => view.Get<Node>(id) is { } node && node.Status?.State != NodeStatus.Types.State.Down
            && RouterLabel.IsRouter(node) && RouterLabel.IsAllowed(node, settings)).ToList();
    });
}
