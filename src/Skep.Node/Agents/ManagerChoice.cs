namespace Skep.Node.Agents;

/// <summary>
/// Chooses the manager through which a broker connects to the managers' leader. An attempt at a frozen manager costs a whole timeout, in
/// which the leader may fence the broker, so such a manager is tried last. The agent has its own choice, which this one does not affect.
/// </summary>
/// <param name="random">Spreads brokers over the managers.</param>
internal sealed class ManagerChoice(Random random, TimeProvider time)
{
    // An attempt that fails after this time has timed out; a faster one was refused.
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(1);

    // Longer than any attempt, so such a connection had a session.
    private static readonly TimeSpan MaxAttempt = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan AvoidSilentFor = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryOwnFor = TimeSpan.FromSeconds(1);

    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<string, (TimeSpan At, bool WasSilent)> _failures = [];
    private (string? Address, TimeSpan At) _last;
    private TimeSpan _outageBegan;

    /// <summary>The address for the next attempt.</summary>
    /// <param name="known">The addresses of all managers; at least one.</param>
    /// <param name="own">The address of this node's manager; null on a worker.</param>
    /// <param name="wasGood">Whether the last manager responded until its connection ended.</param>
    public string Next(IReadOnlyList<string> known, string? own, bool wasGood)
    {
        TimeSpan now = time.GetElapsedTime(_start);
        if (wasGood || now - _last.At > MaxAttempt)
        {
            _outageBegan = now;
        }

        foreach (string gone in _failures.Keys.Where(a => !known.Contains(a) || (wasGood && a == _last.Address)).ToArray())
        {
            _failures.Remove(gone);
        }

        if (!wasGood && _last.Address is { } failed)
        {
            _failures[failed] = (now, now - _last.At >= MinTimeout);
        }

        // This node's manager is in the broker's process, so it is not frozen, and it learns of a new leader first.
        string next = own is not null && now - _outageBegan < RetryOwnFor ? own
            : wasGood && _last.Address is { } good && known.Contains(good) ? good
            : known.MinBy(a => Rank(a, now))!;
        _last = (next, now);
        return next;
    }

    private (bool IsLast, bool IsAvoided, TimeSpan FailedAt, int Lot) Rank(string address, TimeSpan now)
    {
        (TimeSpan at, bool wasSilent) = _failures.GetValueOrDefault(address, (TimeSpan.MinValue, false));
        return (address == _last.Address, wasSilent && now - at < AvoidSilentFor, at, random.Next());
    }
}
