using Grpc.Core;
using Skep.Manager.Dispatch.Feeds;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>
/// One router's call. It has at most one update in flight, and the next one is the difference between two snapshots, so nothing queues up
/// for a frozen router.
/// </summary>
internal sealed class RouterStream(string nodeId, TimeSpan openedAt)
{
    // The responses to one update must fit into one message.
    private const int MaxUnsentQueries = 8;

    /// <summary>How long a router may take to acknowledge an update before it counts as lagging.</summary>
    public static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<RpcException> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<string, TaskDrain> _drains = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unsentDrains = new(StringComparer.Ordinal);
    private readonly Dictionary<ulong, TaskCompletionSource<RequestLogResult>> _queries = [];
    private readonly List<RequestLogQuery> _unsentQueries = [];
    private SiteSnapshot? _sent;
    private TimeSpan? _sentAt;
    private ulong _sequence;
    private bool _needsProbe;

    public string NodeId => nodeId;

    /// <summary>Set when <see cref="Take"/> may have an update.</summary>
    public Signal Ready { get; } = new();

    /// <summary>Completes with the error that the call must end with.</summary>
    public Task<RpcException> Ended => _ended.Task;

    /// <summary>Its last report, without the traffic; null before the first.</summary>
    public RouterReport? Report { get; set; }

    public TimeSpan HeardAt { get; private set; } = openedAt;

    /// <summary>The challenges in the last update that it acknowledged.</summary>
    public IReadOnlySet<AcmeChallenge> AppliedChallenges { get; private set; } = SiteSnapshot.Empty.Challenges;

    /// <summary>Whether <see cref="Sweep"/> found it lagging, and it has not caught up since.</summary>
    public bool IsLagging { get; private set; }

    /// <summary>The messages of the next update; none if nothing has changed, or the previous update is still in flight.</summary>
    public List<RouterUpdate> Take(SiteSnapshot current, TimeSpan now)
    {
        bool hasNews = !ReferenceEquals(_sent, current) || _unsentDrains.Count > 0 || _unsentQueries.Count > 0 || _needsProbe;
        if (_sentAt is not null || Ended.IsCompleted || !hasNews)
        {
            return [];
        }
        List<RouterUpdate> parts = RouterUpdateParts.Of(_sequence + 1, _sent, current, _unsentDrains);
        (_sent, _sentAt, _sequence, _needsProbe) = (current, now, parts[^1].Sequence, false);
        parts[^1].LogQueries.Add(_unsentQueries);
        _unsentDrains.Clear();
        _unsentQueries.Clear();
        return parts;
    }

    /// <summary>Asks the router for its latest requests. The caller must <see cref="Forget"/> the query.</summary>
    public Task<RequestLogResult> Ask(RequestLogQuery query)
    {
        _queries[query.Id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (_unsentQueries.Count < MaxUnsentQueries)
        {
            _unsentQueries.Add(query);
            Ready.Set();
        }
        return _queries[query.Id].Task;
    }

    public void Forget(RequestLogQuery query)
    {
        _queries.Remove(query.Id);
        _unsentQueries.Remove(query);
    }

    /// <returns>False if it acknowledges a message that was not sent.</returns>
    public bool Receive(RouterMessage message, TimeSpan now)
    {
        HeardAt = now;
        if (message.AppliedSequence == _sequence && _sentAt is not null)
        {
            (_sentAt, IsLagging, AppliedChallenges) = (null, false, _sent!.Challenges);
            Ready.Set();
        }
        foreach (string taskId in message.DrainedTaskIds)
        {
            Release(taskId, isDrained: true);
        }
        foreach (RequestLogResult result in message.LogResults)
        {
            _queries.GetValueOrDefault(result.Id)?.TrySetResult(result);
        }
        return message.AppliedSequence <= _sequence;
    }

    /// <summary>Makes a drain wait for this router, unless it is lagging.</summary>
    public void Await(TaskDrain drain)
    {
        drain.Add();
        if (IsLagging)
        {
            drain.Release(isDrained: false);
            return;
        }
        _drains.Add(drain.TaskId, drain);
        _unsentDrains.Add(drain.TaskId);
        Ready.Set();
    }

    /// <summary>Stops a task's drain from waiting for this router.</summary>
    public void Release(string taskId, bool isDrained)
    {
        _unsentDrains.Remove(taskId);
        if (_drains.Remove(taskId, out TaskDrain? drain))
        {
            drain.Release(isDrained);
        }
    }

    /// <summary>Finds out whether the router has frozen. While a drain waits for it, it has to acknowledge empty updates.</summary>
    /// <returns>Whether it has started to lag.</returns>
    public bool Sweep(TimeSpan now)
    {
        if (!IsLagging && now - _sentAt >= AckTimeout)
        {
            IsLagging = true;
            ReleaseAll();
            return true;
        }
        if (_drains.Count > 0)
        {
            _needsProbe = true;
            Ready.Set();
        }
        return false;
    }

    /// <summary>Ends the call.</summary>
    /// <param name="successor">The router's next call, which takes over the drains that wait for this one.</param>
    public void End(RpcException error, RouterStream? successor = null)
    {
        if (successor is not null)
        {
            foreach (TaskDrain drain in _drains.Values)
            {
                successor._drains.Add(drain.TaskId, drain);
                successor._unsentDrains.Add(drain.TaskId);
            }
            _drains.Clear();
        }
        ReleaseAll();
        _ended.TrySetResult(error);
    }

    private void ReleaseAll()
    {
        foreach (string taskId in _drains.Keys.ToList())
        {
            Release(taskId, isDrained: false);
        }
    }
}
