using Skep.Specs.Notations;
using Skep.V1;

namespace Skep.Manager.Autoscaling;

/// <summary>One measurement of a service's load.</summary>
/// <param name="Tasks">How many tasks would carry it at the target.</param>
/// <param name="IsComplete">False if parts are missing, so that it is only a lower bound.</param>
/// <param name="Text">The measurement and its target.</param>
internal sealed record Demand(double Tasks, bool IsComplete, string Text);

/// <summary>Decides the replicas of one service, and remembers its recent wishes. Pure.</summary>
internal sealed class ScalingRule
{
    /// <summary>A service is scaled down only to the highest wish of this period.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    private const double Tolerance = 0.1;

    private readonly Queue<(TimeSpan At, ulong Replicas)> _wishes = [];

    /// <param name="now">A monotonic time.</param>
    public (ulong Replicas, string Why) Decide(AutoscalePolicy policy, ulong present, IReadOnlyList<Demand> demands, TimeSpan now)
    {
        // Nothing is known about the time before the first decision, or about a pause of the leader.
        if (_wishes.Count == 0 || now - _wishes.Last().At > Window / 5)
        {
            _wishes.Enqueue((now, present));
        }
        double needed = demands.Max(static d => d.Tasks);
        bool isNear = Math.Abs((needed / present) - 1) < Tolerance;
        ulong measured = (ulong)Math.Clamp(isNear ? present : Math.Ceiling(Math.Round(needed, 6)), policy.Min, policy.Max);
        ulong wish = demands.All(static d => d.IsComplete) ? measured : Math.Max(measured, present);
        _wishes.Enqueue((now, wish));
        while (now - _wishes.Peek().At >= Window)
        {
            _wishes.Dequeue();
        }
        ulong replicas = Math.Min(policy.Max, Math.Max(wish, Math.Min(present, _wishes.Max(static w => w.Replicas))));
        string limit = wish > measured ? "; it is not scaled down while measurements are missing"
            : replicas > wish ? $"; {wish} would suffice, if the load stays this low for {Window.TotalMinutes} minutes"
            : isNear ? "; that is within 10% of the target"
            : needed > policy.Max ? $"; the maximum is {policy.Max}"
            : needed <= policy.Min - 1 ? $"; the minimum is {policy.Min}"
            : "";
        return (replicas, string.Join("; ", demands.Select(static d => d.Text)) + limit);
    }
}
