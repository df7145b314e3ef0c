namespace Skep.Api;

/// <summary>
/// Slows down guessing. A user who has failed too often from an address is refused there for a while without a look at the password; so are
/// all users of an address from which very many fail. It is pure; its owner tells it the time.
/// </summary>
public sealed class LoginLimit
{
    /// <summary>So many wrong passwords in a row are taken for mistakes.</summary>
    public const int MaxPerUser = 10;

    /// <summary>So many for all users of an address. There may be many machines behind it.</summary>
    public const int MaxPerAddress = 1000;

    /// <summary>The time after which one of a user's failures is forgotten.</summary>
    public static readonly TimeSpan UserPause = TimeSpan.FromSeconds(6);

    private const int MaxEntries = 50_000;
    private static readonly TimeSpan AddressPause = TimeSpan.FromMilliseconds(100);

    // Until when the wrong passwords of each reach, if each one counts for its pause.
    private readonly Dictionary<(string Address, string? User), TimeSpan> _owed = [];

    /// <summary>How long a login is to wait; zero if it may be tried.</summary>
    public TimeSpan Wait(string address, string user, TimeSpan now)
    {
        TimeSpan forUser = _owed.GetValueOrDefault((address, user)) - (UserPause * (MaxPerUser - 1)) - now;
        TimeSpan forAddress = _owed.GetValueOrDefault((address, null)) - (AddressPause * (MaxPerAddress - 1)) - now;
        TimeSpan wait = forUser > forAddress ? forUser : forAddress;
        return wait > TimeSpan.Zero ? wait : TimeSpan.Zero;
    }

    /// <summary>A login has succeeded: the mistakes before it are forgotten.</summary>
    public void Succeed(string address, string user) => _owed.Remove((address, user));

    /// <summary>A password was wrong.</summary>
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

    // Guesses that were under way together count for no more than one pause.
    private void Add((string Address, string? User) key, TimeSpan pause, int max, TimeSpan now)
    {
        TimeSpan owed = _owed.GetValueOrDefault(key);
        TimeSpan next = (owed > now ? owed : now) + pause;
        _owed[key] = next < now + (pause * max) ? next : now + (pause * max);
    }
}
