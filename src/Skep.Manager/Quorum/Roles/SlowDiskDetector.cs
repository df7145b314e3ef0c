namespace Skep.Manager.Roles;

/// <summary>
/// Finds out whether the leader's own disk delays writes. A leader applies an entry only when it has synced it, so an entry that stays
/// committed and unapplied from one poll to the next is on the followers' disks but not on its own. Pure.
/// </summary>
internal sealed class SlowDiskDetector
{
    public const int LatePolls = 20;

    private (ulong Committed, ulong Applied) _last;
    private int _score;

    /// <summary>Takes the result of a poll. Progress in time makes up for a late poll, so rare stalls do not add up.</summary>
    public bool IsSlow(ulong committed, ulong applied)
    {
        bool isLate = applied < _last.Committed;
        _score = Math.Clamp(_score + (isLate ? 1 : applied > _last.Applied ? -1 : 0), 0, LatePolls);
        _last = (committed, applied);
        return _score == LatePolls;
    }
}
