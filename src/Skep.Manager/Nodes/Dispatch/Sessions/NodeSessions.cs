using Grpc.Core;
using Skep.Api;

namespace Skep.Manager.Dispatch.Sessions;

/// <summary>
/// The sessions of the registered nodes, and which nodes count as alive. The caller passes the time of a monotonic clock. A node that is
/// alive without a session is expected to register. Thread-safe.
/// </summary>
internal sealed class NodeSessions(DispatcherOptions options, Random random)
{
    private const int MaxIdChars = 64;

    /// <summary>After a pause of this manager that is this long, agents may have lost their sessions.</summary>
    public static readonly TimeSpan LongPause = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, NodeSession> _sessions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Registrations> _registrations = new(StringComparer.Ordinal);
    private readonly HashSet<string> _resumable = new(StringComparer.Ordinal);
    private readonly ListeningClock _clock = new();
    private readonly NodeLiveness _liveness = new(options.GracePeriods);
    private readonly ExpiryQueue _down = new();
    private TimeSpan _configuredPeriod = options.HeartbeatPeriod;

    /// <summary>Applies the settings of the cluster's spec; a period of zero means the default.</summary>
    public void Configure(TimeSpan period, TimeSpan silenceTimeout)
    {
        lock (_gate)
        {
            _configuredPeriod = period > TimeSpan.Zero ? period : options.HeartbeatPeriod;
            _liveness.Timeout = silenceTimeout;
        }
    }

    /// <summary>Starts the clock. From here on, <see cref="Tick"/> must be called.</summary>
    public void StartListening(TimeSpan now)
    {
        lock (_gate)
        {
            _clock.Start(now);
        }
    }

    /// <summary>Expects the nodes of the previous leader to register, or to resume their sessions.</summary>
    public void Inherit(IReadOnlyCollection<string> nodeIds, IEnumerable<string> resumable, TimeSpan now)
    {
        lock (_gate)
        {
            _resumable.UnionWith(resumable);
            _clock.Start(now);
            TimeSpan period = HeartbeatPeriods.Mean(_configuredPeriod, nodeIds.Count);
            foreach (string nodeId in nodeIds)
            {
                _liveness.Inherit(nodeId, _clock.At(now), period);
            }
        }
    }

    /// <summary>Whether an inherited node has neither resumed its session, nor begun to register, nor gone down.</summary>
    public bool IsResumable(string nodeId)
    {
        lock (_gate)
        {
            return _resumable.Contains(nodeId) && _liveness.Contains(nodeId);
        }
    }

    /// <summary>Accepts the first session that an inherited node names. That does not count as a heartbeat.</summary>
    public bool TryResume(string nodeId, string sessionId)
    {
        lock (_gate)
        {
            return sessionId.Length is > 0 and <= MaxIdChars && IsResumable(nodeId) && _resumable.Remove(nodeId)
                && _sessions.TryAdd(nodeId, new(nodeId, sessionId, beganAt: TimeSpan.Zero));
        }
    }

    /// <summary>Counts a node as alive for a grace period, also if it was down.</summary>
    /// <returns>The time until its next heartbeat is due.</returns>
    public TimeSpan Expect(string nodeId, TimeSpan now)
    {
        lock (_gate)
        {
            TimeSpan mean = HeartbeatPeriods.Mean(_configuredPeriod, _liveness.Count);
            TimeSpan period = HeartbeatPeriods.Around(mean, options.HeartbeatEpsilon, random);
            _liveness.Expect(nodeId, _clock.At(now), period);
            _down.Remove(nodeId);
            _resumable.Remove(nodeId);
            return period;
        }
    }

    /// <summary>Records a call of a node. A node that is down stays so until it registers.</summary>
    public void Hear(string nodeId, TimeSpan now)
    {
        lock (_gate)
        {
            _liveness.Hear(nodeId, _clock.At(now));
        }
    }

    /// <summary>Records that a node is down, to know when its tasks are orphaned.</summary>
    public void SetDown(string nodeId, TimeSpan now)
    {
        lock (_gate)
        {
            _down.Set(nodeId, now + options.OrphanAfter);
        }
    }

    /// <summary>What this leader knows of a node.</summary>
    public LivenessState StandingOf(string nodeId)
    {
        lock (_gate)
        {
            return !_liveness.Contains(nodeId) ? LivenessState.Down
                : _liveness.IsHeld(nodeId) ? LivenessState.Held
                : _sessions.ContainsKey(nodeId) ? LivenessState.Registered
                : LivenessState.Expected;
        }
    }

    /// <summary>Counts a registration.</summary>
    /// <exception cref="RpcException">The node registers too often.</exception>
    public void CountRegistration(string nodeId, TimeSpan now)
    {
        lock (_gate)
        {
            if (!_registrations.TryGetValue(nodeId, out Registrations r) || now - r.Last > options.RegistrationWindow)
            {
                r = default;
            }
            if (r.Count >= options.RegistrationLimit)
            {
                throw new RpcException(Refusals.TooManyRegistrations(nodeId));
            }
            _registrations[nodeId] = new(r.Count + 1, now);
        }
    }

    /// <summary>Starts a session and ends the previous one of the node.</summary>
    public NodeSession Begin(string nodeId, string sessionId, TimeSpan now)
    {
        var session = new NodeSession(nodeId, sessionId, now);
        NodeSession? older;
        lock (_gate)
        {
            _sessions.TryGetValue(nodeId, out older);
            _sessions[nodeId] = session;
            session.SilentAt = now + (2 * Expect(nodeId, now));
        }
        older?.End(Refusals.SessionInvalid);
        return session;
    }

    /// <summary>Returns the session that a node specifies.</summary>
    /// <exception cref="RpcException">The node has no session, or another one.</exception>
    public NodeSession Get(string nodeId, string sessionId)
    {
        lock (_gate)
        {
            return _sessions.TryGetValue(nodeId, out NodeSession? session) && session.Id == sessionId
                ? session
                : throw new RpcException(_liveness.Contains(nodeId) ? Refusals.SessionInvalid : Refusals.NotRegistered);
        }
    }

    /// <summary>Processes a heartbeat.</summary>
    /// <returns>The time until the next heartbeat is due.</returns>
    /// <exception cref="RpcException">The node has no session, or another one.</exception>
    public TimeSpan Heartbeat(string nodeId, string sessionId, TimeSpan now)
    {
        lock (_gate)
        {
            NodeSession session = Get(nodeId, sessionId);
            TimeSpan period = Expect(nodeId, now);
            session.Heartbeats++;
            session.SilentAt = now + (2 * period);
            return period;
        }
    }

    /// <summary>The number of heartbeats in a node's session; null if it has none, or its agent has fallen silent.</summary>
    public long? CountHeartbeatsIfAlive(string nodeId, TimeSpan now)
    {
        lock (_gate)
        {
            NodeSession? session = _sessions.GetValueOrDefault(nodeId);
            return session is null || now >= session.SilentAt ? null : session.Heartbeats;
        }
    }

    /// <summary>Checks for unresponsive nodes. The sessions of those that are down end; held nodes keep theirs.</summary>
    /// <param name="now">The time, which should be one <see cref="ListeningClock.Interval"/> after that of the last call.</param>
    /// <param name="hasBacklog">Whether calls have been waiting for a thread since the last call.</param>
    /// <param name="managers">The ids of the managers' nodes.</param>
    public SilenceCheck Tick(TimeSpan now, bool hasBacklog, IReadOnlySet<string> managers)
    {
        List<NodeSession> ending = [];
        List<(string, string)> down = [];
        SilenceCheck check;
        lock (_gate)
        {
            TimeSpan skipped = _clock.Tick(now, hasBacklog);
            if (_clock.Pause >= LongPause)
            {
                _liveness.RestartDeadlines(_clock.At(now));
            }
            foreach ((string nodeId, bool wasHeld) in skipped > TimeSpan.Zero ? [] : _liveness.TakeDown(_clock.At(now), managers))
            {
                if (_sessions.Remove(nodeId, out NodeSession? session))
                {
                    ending.Add(session);
                }
                down.Add((
                    nodeId,
                    wasHeld ? NodeMessages.DownAfterHold : session is null ? NodeMessages.DownUnregistered : NodeMessages.Down));
            }

            // The previous leader may have given the node a longer period. Without its session, it registers before it is overdue.
            foreach (string nodeId in _liveness.Unheard(_clock.At(now)))
            {
                if (_sessions.Remove(nodeId, out NodeSession? session))
                {
                    ending.Add(session);
                }
            }
            check = new(down, _liveness.TakeChanged(), skipped, _clock.Pause);
        }
        ending.ForEach(static session => session.End(Refusals.NotRegistered));
        return check;
    }

    /// <summary>The held nodes, the time until the first of them is down, and the number of all nodes that are not down.</summary>
    public (List<string> NodeIds, TimeSpan DownIn, int Total) Held(TimeSpan now)
    {
        lock (_gate)
        {
            (List<string> nodeIds, TimeSpan downIn) = _liveness.Held(_clock.At(now));
            return (nodeIds, downIn, _liveness.Count);
        }
    }

    /// <inheritdoc cref="NodeLiveness.Release"/>
    public int ReleaseHeld()
    {
        lock (_gate)
        {
            return _liveness.Release();
        }
    }

    /// <summary>Removes and returns the nodes that have been down for so long that their tasks are orphaned.</summary>
    public IReadOnlyList<string> TakeLost(TimeSpan now)
    {
        lock (_gate)
        {
            return _down.TakeExpired(now);
        }
    }

    /// <summary>Removes a node that has left the cluster.</summary>
    public void Forget(string nodeId)
    {
        NodeSession? session;
        lock (_gate)
        {
            _sessions.Remove(nodeId, out session);
            _registrations.Remove(nodeId);
            _liveness.Remove(nodeId);
            _down.Remove(nodeId);
        }
        session?.End(Refusals.NotRegistered);
    }

    /// <summary>Ends every session.</summary>
    public void Clear()
    {
        List<NodeSession> ending;
        lock (_gate)
        {
            ending = [.. _sessions.Values];
            _sessions.Clear();
            _resumable.Clear();
            _registrations.Clear();
            _liveness.Clear();
            _down.Clear();
        }
        ending.ForEach(static session => session.End(Refusals.Stopped));
    }

    private readonly record struct Registrations(int Count, TimeSpan Last);
}

/// <summary>A node's liveness as the leader sees it.</summary>
internal enum LivenessState
{
    /// <summary>It counts as alive and has no session yet.</summary>
    Expected,

    /// <summary>It is alive and has a session.</summary>
    Registered,

    /// <summary>It became unresponsive together with most others, and keeps its tasks.</summary>
    Held,

    /// <summary>It is down, or not in the cluster.</summary>
    Down,
}

/// <summary>The result of one liveness check.</summary>
/// <param name="Down">The nodes that went down, each with the message for its status.</param>
/// <param name="Changed">The nodes that became held or returned from that.</param>
/// <param name="Skipped">The time since the last check, if the manager was not listening; otherwise zero.</param>
/// <param name="Pause">For how long the manager has not been listening.</param>
internal sealed record SilenceCheck(
    IReadOnlyList<(string NodeId, string Message)> Down, IReadOnlyList<string> Changed, TimeSpan Skipped, TimeSpan Pause);
