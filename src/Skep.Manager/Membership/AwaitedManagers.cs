using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using NodeHealth = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Membership;

/// <summary>What keeps nodes from managing that are to: as they told it, or as the leader refused them.</summary>
/// <param name="time">Tells what is out of date.</param>
public sealed class AwaitedManagers(TimeProvider time)
{
    // Who cannot manage tries again, and tells it again, each half a minute at the latest.
    private static readonly TimeSpan HoldsFor = TimeSpan.FromMinutes(2);
    private const int MaxReasonLength = 1000;

    private readonly ConcurrentDictionary<string, (string Why, long At)> _notified = [];

    /// <summary>Keeps what was said last of a node; what is out of date goes.</summary>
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

    /// <summary>Why a node that is no member of the managers' group is none; null where it is not to be one.</summary>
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
