using System.Collections.Concurrent;

namespace Skep.Streams.Managers;

/// <summary>Why the leading manager refuses the brokers of some nodes, for as long as they keep trying. Thread-safe.</summary>
internal sealed class RefusedBrokers
{
    // A refused broker tries again at least twice per second.
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, (string Reason, TimeSpan At)> _byNode = [];

    public void Add(string nodeId, string reason, TimeSpan now) => _byNode[nodeId] = (reason, now);

    public void Remove(string nodeId) => _byNode.TryRemove(nodeId, out _);

    /// <summary>Forgets the nodes that have stopped trying, and returns the reasons by the IDs of the others.</summary>
    public Dictionary<string, string> Current(TimeSpan now)
    {
        foreach (KeyValuePair<string, (string, TimeSpan)> expired in _byNode.Where(r => now - r.Value.At > Lifetime))
        {
            _byNode.TryRemove(expired);
        }

        return _byNode.ToDictionary(static r => r.Key, static r => r.Value.Reason);
    }
}
