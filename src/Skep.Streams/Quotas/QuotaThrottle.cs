using Skep.Streams.Metadata;

namespace Skep.Streams.Quotas;

/// <summary>
/// Measures one kind of traffic at a broker, and says how long a client that exceeds its quota must pause. It has no clock.
/// </summary>
/// <param name="rate">The name of the quota.</param>
internal sealed class QuotaThrottle(string rate)
{
    private const int MaxAccounts = 100_000;

    // A client may use the bytes of this much idle time at once.
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    // Below the idle timeout of connections. The rest of the debt remains for the next request.
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PrunePeriod = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    // The bytes that each group of clients has used ahead of its quota, as of a time.
    private readonly Dictionary<QuotaEntity, Account> _accounts = [];
    private TimeSpan _lastPruned;
    private long _pausedTicks;

    /// <summary>The sum of all pauses.</summary>
    public TimeSpan Paused => TimeSpan.FromTicks(Interlocked.Read(ref _pausedTicks));

    /// <summary>The bytes that a client may use in one request without a long pause.</summary>
    public int BurstBytes(ClientQuotas quotas, string user, string clientId) => Find(quotas, user, clientId) is var (limit, _)
        ? (int)Math.Clamp(limit * Burst.TotalSeconds, 1, int.MaxValue)
        : int.MaxValue;

    /// <summary>Counts a request's bytes, and returns the pause that follows it.</summary>
    public TimeSpan Charge(ClientQuotas quotas, string user, string clientId, long bytes, TimeSpan now)
    {
        if (Find(quotas, user, clientId) is not var (limit, sharedBy))
        {
            return TimeSpan.Zero;
        }

        lock (_gate)
        {
            Prune(now);

            // Clients choose their ids, so a flood of new ones shares an account.
            QuotaEntity key = _accounts.Count < MaxAccounts || _accounts.ContainsKey(sharedBy) ? sharedBy : default;
            double debt = (_accounts.GetValueOrDefault(key) with { Limit = limit }).DebtAt(now) + bytes;
            _accounts[key] = new(debt, now, limit);
            var pause = TimeSpan.FromSeconds(Math.Clamp((debt / limit) - Burst.TotalSeconds, 0, MaxPause.TotalSeconds));
            _pausedTicks += pause.Ticks;
            return pause;
        }
    }

    private (double, QuotaEntity)? Find(ClientQuotas quotas, string user, string clientId) =>
        quotas.ByEntity.IsEmpty ? null : quotas.Find(rate, user.Length > 0 ? user : ClientQuotas.Anonymous, clientId);

    private void Prune(TimeSpan now)
    {
        if (now - _lastPruned < PrunePeriod)
        {
            return;
        }

        _lastPruned = now;
        foreach ((QuotaEntity key, Account account) in _accounts)
        {
            if (account.DebtAt(now) == 0)
            {
                _accounts.Remove(key);
            }
        }
    }

    private readonly record struct Account(double Debt, TimeSpan At, double Limit)
    {
        public double DebtAt(TimeSpan now) => Math.Max(0, Debt - (Limit * (now - At).TotalSeconds));
    }
}
