namespace Skep.Api;

/// <summary>
/// Rate-limits password guessing. After too many failures from an address, that user is rejected there for a while without a password
/// check; after very many, all users of the address are. Pure; the caller passes the time.
/// </summary>
public sealed class LoginLimit
{
    /// <summary>This many consecutive failures are treated as typos.</summary>
    public const int MaxPerUser = 10;

    /// <summary>The same for all users of an address, which may be shared by many machines.</summary>
    public const int MaxPerAddress = 1000;

    /// <summary>The time after which one of a user's failures is forgotten.</summary>
    public static readonly TimeSpan UserPause = TimeSpan.FromSeconds(6);

    private const int MaxEntries = 50_000;
    private static readonly TimeSpan AddressPause = TimeSpan.FromMilliseconds(100);

    // For each key, the time at which all of its failures will have expired.
    private readonly Dictionary<(string Address, string? User), TimeSpan> _owed = [];

    /// <summary>How long a login must wait; zero if it may be tried.</summary>
    public TimeSpan Wait(string address, string user, TimeSpan now)
    {
        TimeSpan forUser = _owed.GetValueOrDefault((address, user)) - (UserPause * (MaxPerUser - 1)) - now;
        TimeSpan forAddress = _owed.GetValueOrDefault((address, null)) - (AddressPause * (MaxPerAddress - 1)) - now;
        TimeSpan wait = forUser > forAddress ? forUser : forAddress;
        return wait > TimeSpan.Zero ? wait : TimeSpan.Zero;
    }

    /// <summary>Records a successful login, which clears earlier failures.</summary>
    public void Succeed(string address, string user) => _owed.Remove((address, user));

    /// <summary>Records a wrong password.</summary>
    public void Fail(string address, string user, TimeSpan now)
    {
        if (_owed.Count >= MaxEntries)
        {
            foreach (((string Address, string? User) key, _) in _owed.Where(o => o.Value <= now).ToArray())
            {
                _owed.Remove(key);
            }

            if (_owed.Count >= MaxEntries)
            {
                _owed.Clear();
            }
        }

        Add((address, user), UserPause, MaxPerUser, now);
        Add((address, null), AddressPause, MaxPerAddress, now);
    }

    // Concurrent guesses add at most one delay.
    private void Add((string Address, string? User) key, TimeSpan pause, int max, TimeSpan now)
    {
        TimeSpan owed = _owed.GetValueOrDefault(key);
        TimeSpan next = (owed > now ? owed : now) + pause;
        _owed[key] = next < now + (pause * max) ? next : now + (pause * max);
    }
}
