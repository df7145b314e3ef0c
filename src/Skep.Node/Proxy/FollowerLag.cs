namespace Skep.Node.Proxy;

/// <summary>
/// Decides when a follower's store is too old for assignments. A follower that is merely busy gets more time than one that has stalled,
/// because its agents' reconnections would add to the load. It counts checks, not time, so a pause of the process is no lag. Pure.
/// </summary>
internal sealed class FollowerLag
{
    public const int MaxStalledChecks = 5;
    public const int MaxBehindChecks = 30;

    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private ulong _applied;
    private ulong _awaited;
    private int _stalledChecks;
    private int _behindChecks;

    public bool IsExcessive(ulong applied, ulong leaderApplied)
    {
        if (applied >= _awaited)
        {
            (_awaited, _stalledChecks, _behindChecks) = (leaderApplied, 0, 0);
        }
        else
        {
            (_stalledChecks, _behindChecks) = (applied == _applied ? _stalledChecks + 1 : 0, _behindChecks + 1);
        }
        _applied = applied;
        return _stalledChecks >= MaxStalledChecks || _behindChecks >= MaxBehindChecks;
    }
}
