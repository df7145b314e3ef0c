namespace Skep.Scheduling;

/// <summary>
/// Recent task failures by node. A node on which a spec failed five times in five minutes is tried last for that spec; a new spec starts
/// with no failures (numbers: moby/swarmkit manager/scheduler/nodeinfo.go).
/// </summary>
public sealed class FailureLog
{
    /// <summary>How long a failure counts.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    /// <summary>The number of failures at which a node is ranked last.</summary>
    public const int Enough = 5;

    // Further failures make no difference.
    private const int Kept = 100;

    private readonly Dictionary<SpecKey, Dictionary<string, Queue<DateTimeOffset>>> _failures = [];
    private DateTimeOffset _pruned;

    /// <summary>Records that a task failed or was rejected.</summary>
    public void Add(SpecKey spec, string nodeId, DateTimeOffset at)
    {
        Prune(at);
        if (!_failures.TryGetValue(spec, out Dictionary<string, Queue<DateTimeOffset>>? byNode))
        {
            _failures[spec] = byNode = new(StringComparer.Ordinal);
        }
        if (!byNode.TryGetValue(nodeId, out Queue<DateTimeOffset>? times))
        {
            byNode[nodeId] = times = new();
        }
        times.Enqueue(at);
        if (times.Count > Kept)
        {
            times.Dequeue();
        }
    }

    /// <summary>The nodes on which a spec has reached the threshold, with their failure counts.</summary>
    public IEnumerable<(string NodeId, int Failures)> Of(SpecKey spec, DateTimeOffset now)
    {
        Prune(now);
        return _failures.TryGetValue(spec, out Dictionary<string, Queue<DateTimeOffset>>? byNode) ? Counted(byNode, now) : [];
    }

    private static IEnumerable<(string NodeId, int Failures)> Counted(Dictionary<string, Queue<DateTimeOffset>> byNode, DateTimeOffset now)
    {
        foreach ((string nodeId, Queue<DateTimeOffset> times) in byNode)
        {
            Forget(times, now);
            if (times.Count >= Enough)
            {
                yield return (nodeId, times.Count);
            }
        }
    }

    private static void Forget(Queue<DateTimeOffset> times, DateTimeOffset now)
    {
        while (times.TryPeek(out DateTimeOffset oldest) && now - oldest >= Window)
        {
            times.Dequeue();
        }
    }

    private void Prune(DateTimeOffset now)
    {
        if (now - _pruned < Window)
        {
            return;
        }
        _pruned = now;
        foreach ((SpecKey spec, Dictionary<string, Queue<DateTimeOffset>> byNode) in _failures)
        {
            foreach ((string nodeId, Queue<DateTimeOffset> times) in byNode)
            {
                Forget(times, now);
                if (times.Count == 0)
                {
                    byNode.Remove(nodeId);
                }
            }
            if (byNode.Count == 0)
            {
                _failures.Remove(spec);
            }
        }
    }
}

/// <summary>One version of a service's spec.</summary>
public readonly record struct SpecKey(string ServiceId, ulong SpecVersion)
{
    /// <summary>The spec version of a task.</summary>
    public static SpecKey Of(SwarmTask task) => new(task.ServiceId, task.SpecVersion?.Index ?? 0);
}
