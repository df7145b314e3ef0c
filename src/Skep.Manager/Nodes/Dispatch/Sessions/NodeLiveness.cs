namespace Skep.Manager.Dispatch.Sessions;

/// <summary>
/// Decides which unresponsive nodes are down. A node without a heartbeat for the grace period is down, unless most nodes became
/// unresponsive with it. In such a mass outage the network or the managers are the more likely cause, so these nodes are <em>held</em>:
/// they keep their tasks until they return, the timeout expires, or an operator releases them. All times are from the
/// <see cref="ListeningClock"/>. Pure; not thread-safe.
/// </summary>
/// <param name="gracePeriods">After how many heartbeat periods of silence a node is overdue.</param>
internal sealed class NodeLiveness(int gracePeriods)
{
    /// <summary>
    /// How long the remaining nodes of a mass outage are held after the last one returned. It covers an agent's longest back-off and its
    /// attempts at several managers.
    /// </summary>
    public static readonly TimeSpan ReturnTimeout = TimeSpan.FromSeconds(30);

    // Heartbeats are spread over a period, and so are deadlines. When the first node of a partition is overdue, the last has been silent
    // for 1.6 of its periods or more, and no healthy node is silent for that long.
    private const double LatePeriods = 1.5;

    // Held nodes go down at one per second, plus one for every this many nodes of the cluster.
    private const int NodesPerExtraDown = 500;
    private static readonly TimeSpan DownInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Entry> _nodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);
    private bool _isMajorityLate;
    private TimeSpan _massOutageUntil;
    private TimeSpan _inheritedUntil;
    private TimeSpan _nextDownAt;

    /// <summary>How long a node is held at most.</summary>
    public TimeSpan Timeout { get; set; } = Api.SilenceTimeout.Default;

    /// <summary>The number of nodes that are not down.</summary>
    public int Count => _nodes.Count;

    public bool Contains(string nodeId) => _nodes.ContainsKey(nodeId);

    public bool IsHeld(string nodeId) => _nodes.GetValueOrDefault(nodeId)?.HeldSince is not null;

    /// <summary>Awaits a node of the previous leader. None of them is marked down while others are still reconnecting.</summary>
    public void Inherit(string nodeId, TimeSpan now, TimeSpan period) =>
        _nodes[nodeId] = new() { LastHeartbeatAt = now, Period = period, IsInherited = true };

    /// <summary>The inherited nodes that are late with their first call.</summary>
    public IEnumerable<string> Unheard(TimeSpan now) =>
        _nodes.Where(n => n.Value.IsInherited && n.Value.IsLate(now)).Select(static n => n.Key);

    /// <summary>Records that a node is alive, and when its next heartbeat is due.</summary>
    public void Expect(string nodeId, TimeSpan now, TimeSpan period)
    {
        if (!_nodes.TryGetValue(nodeId, out Entry? node))
        {
            _nodes[nodeId] = node = new();
        }
        node.Period = period;
        Hear(nodeId, now);
    }

    /// <summary>Records that a node is alive, unless it is down.</summary>
    public void Hear(string nodeId, TimeSpan now)
    {
        if (!_nodes.TryGetValue(nodeId, out Entry? node))
        {
            return;
        }
        if (node.IsInherited)
        {
            _inheritedUntil = now + node.Period;
        }
        if (node.IsInMassOutage)
        {
            _massOutageUntil = now + ReturnTimeout;
        }
        if (node.HeldSince is not null)
        {
            _changed.Add(nodeId);
        }
        (node.LastHeartbeatAt, node.HeldSince, node.IsInherited, node.IsInMassOutage, node.IsReleased) = (now, null, false, false, false);
    }

    /// <summary>Gives every node a full grace period, because agents may be backing off from a manager that did not respond.</summary>
    public void RestartDeadlines(TimeSpan now)
    {
        foreach (Entry node in _nodes.Values)
        {
            node.LastHeartbeatAt = now;
        }
    }

    /// <summary>Marks the held nodes as down, and returns their number.</summary>
    public int Release()
    {
        List<Entry> held = [.. _nodes.Values.Where(static n => n.HeldSince is not null)];
        held.ForEach(static n => n.IsReleased = true);
        return held.Count;
    }

    /// <summary>Holds the overdue nodes of a mass outage. Removes and returns the nodes that are down.</summary>
    public List<(string NodeId, bool WasHeld)> TakeDown(TimeSpan now, IReadOnlySet<string> managers)
    {
        _isMajorityLate = IsMajorityLate(now, managers);
        if (_isMajorityLate)
        {
            _massOutageUntil = now + ReturnTimeout;
        }
        int allowed = now >= _nextDownAt ? 1 + (_nodes.Count / NodesPerExtraDown) : 0;
        List<(string NodeId, bool WasHeld)> down = [];
        foreach ((string id, Entry node) in _nodes)
        {
            node.IsInMassOutage |= _isMajorityLate && node.IsLate(now);
            if (node.HeldSince is not null)
            {
                if (allowed > 0 && now >= HeldUntil(node))
                {
                    allowed--;
                    _nextDownAt = now + DownInterval;
                    down.Add((id, true));
                }
            }
            else if (now - node.LastHeartbeatAt >= node.Period * gracePeriods)
            {
                if (node.IsInMassOutage)
                {
                    node.HeldSince = now;
                    _changed.Add(id);
                }
                else if (!node.IsInherited || now >= _inheritedUntil)
                {
                    down.Add((id, false));
                }
            }
        }
        down.ForEach(d => Remove(d.NodeId));
        return down;
    }

    /// <summary>Returns the nodes that became held, or returned from that, since the last call.</summary>
    public List<string> TakeChanged()
    {
        List<string> changed = [.. _changed];
        _changed.Clear();
        return changed;
    }

    /// <summary>The held nodes, and the time until the first of them is down if no node returns.</summary>
    public (List<string> NodeIds, TimeSpan DownIn) Held(TimeSpan now)
    {
        List<KeyValuePair<string, Entry>> held = [.. _nodes.Where(static n => n.Value.HeldSince is not null)];
        TimeSpan first = held.Count == 0 ? now : held.Min(n => HeldUntil(n.Value));
        return ([.. held.Select(static n => n.Key)], first > now ? first - now : TimeSpan.Zero);
    }

    public void Remove(string nodeId)
    {
        _nodes.Remove(nodeId);
        _changed.Remove(nodeId);
    }

    public void Clear()
    {
        _nodes.Clear();
        _changed.Clear();
        _isMajorityLate = false;
        _massOutageUntil = _inheritedUntil = _nextDownAt = TimeSpan.Zero;
    }

    private static bool IsMajority(int late, int all) => late >= 2 && 2 * late > all;

    // Workers are also counted alone, since the managers' own agents stay connected when all workers are partitioned.
    private bool IsMajorityLate(TimeSpan now, IReadOnlySet<string> managers)
    {
        int late = 0, workers = 0, lateWorkers = 0;
        foreach ((string id, Entry node) in _nodes)
        {
            bool isLate = node.IsLate(now), isWorker = !managers.Contains(id);
            late += isLate ? 1 : 0;
            workers += isWorker ? 1 : 0;
            lateWorkers += isLate && isWorker ? 1 : 0;
        }
        return IsMajority(lateWorkers, workers) || IsMajority(late, _nodes.Count);
    }

    private TimeSpan HeldUntil(Entry node)
    {
        TimeSpan timeout = node.HeldSince.GetValueOrDefault() + Timeout;
        return node.IsReleased ? TimeSpan.Zero : _isMajorityLate || timeout < _massOutageUntil ? timeout : _massOutageUntil;
    }

    private sealed class Entry
    {
        public TimeSpan LastHeartbeatAt { get; set; }

        /// <summary>The heartbeat period last sent to the node.</summary>
        public TimeSpan Period { get; set; }

        /// <summary>Whether this leader has never heard from the node.</summary>
        public bool IsInherited { get; set; }

        /// <summary>Whether most nodes were late at some time since this one's last heartbeat.</summary>
        public bool IsInMassOutage { get; set; }

        public TimeSpan? HeldSince { get; set; }

        public bool IsReleased { get; set; }

        public bool IsLate(TimeSpan now) => HeldSince is not null || now - LastHeartbeatAt > Period * LatePeriods;
    }
}
