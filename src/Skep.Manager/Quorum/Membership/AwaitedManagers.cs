using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using NodeHealth = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Membership;

/// <summary>Why nodes with the manager role are not managers yet: as they reported it, or as the leader rejected them.</summary>
public sealed class AwaitedManagers(TimeProvider time)
{
    // A node that cannot start its manager retries and reports again at least every 30 s.
    private static readonly TimeSpan HoldsFor = TimeSpan.FromMinutes(2);
    private const int MaxReasonLength = 1000;

    private readonly ConcurrentDictionary<string, (string Why, long At)> _notified = [];

    /// <summary>Records a node's latest problem, and drops expired ones.</summary>
    public void Note(string nodeId, string why)
    {
        foreach ((string id, (string _, long at)) in _notified)
        {
            if (time.GetElapsedTime(at) >= HoldsFor)
            {
                _notified.TryRemove(id, out _);
            }
        }
        _notified[nodeId] = (why.Length <= MaxReasonLength ? why : why[..MaxReasonLength] + "…", time.GetTimestamp());
    }

    /// <summary>Why a node has not joined the managers' group; null if it is not meant to.</summary>
    public string? WhyNot(Node node)
    {
        if (node.Spec?.DesiredRole != NodeRole.Manager)
        {
            return null;
        }
        NodeHealth state = node.Status?.State ?? NodeHealth.Unknown;
        return state != NodeHealth.Ready
            ? $"its node is {state.ToString().ToUpperInvariant()}: it joins once its swarmd runs and reaches a manager"
            : _notified.TryGetValue(node.Id, out (string Why, long At) last) && time.GetElapsedTime(last.At) < HoldsFor ? last.Why
            : "it has not requested to join yet; if this takes more than a few seconds, check its swarmd log";
    }
}
