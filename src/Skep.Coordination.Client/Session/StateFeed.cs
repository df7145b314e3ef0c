using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Skep.Coordination.Client.Session;

/// <summary>Passes the state of the connection on to its followers.</summary>
/// <param name="renews">Whether a new session follows one that has expired.</param>
internal sealed class StateFeed(bool renews)
{
    // A follower that is this far behind needs only the newest state, and whether a session has expired.
    private const int Behind = 16;
    private readonly Lock _gate = new();
    private readonly List<Channel<ConnectionState>> _followers = [];

    public ConnectionState Current { get; private set; } = ConnectionState.Connecting;

    private bool IsOver => Current == ConnectionState.Closed || (Current == ConnectionState.Expired && !renews);

    public void Set(ConnectionState state)
    {
        lock (_gate)
        {
            if (state == Current || IsOver)
            {
                return;
            }
            Current = state;
            foreach (Channel<ConnectionState> follower in _followers)
            {
                Notify(follower, state);
                if (IsOver)
                {
                    follower.Writer.TryComplete();
                }
            }
        }
    }

    private static void Notify(Channel<ConnectionState> follower, ConnectionState state)
    {
        if (follower.Writer.TryWrite(state))
        {
            return;
        }
        bool hasExpired = false;
        while (follower.Reader.TryRead(out ConnectionState missed))
        {
            hasExpired |= missed == ConnectionState.Expired;
        }
        if (hasExpired)
        {
            follower.Writer.TryWrite(ConnectionState.Expired);
        }
        follower.Writer.TryWrite(state);
    }

    /// <summary>Returns the current state and every later one, until a final one.</summary>
    public async IAsyncEnumerable<ConnectionState> Changes([EnumeratorCancellation] CancellationToken ct = default)
    {
        var states = Channel.CreateBounded<ConnectionState>(Behind);
        lock (_gate)
        {
            states.Writer.TryWrite(Current);
            if (IsOver)
            {
                states.Writer.TryComplete();
            }
            _followers.Add(states);
        }
        try
        {
            await foreach (ConnectionState state in states.Reader.ReadAllAsync(ct).ConfigureAwait(false))
            {
                yield return state;
            }
        }
        finally
        {
            lock (_gate)
            {
                _followers.Remove(states);
            }
        }
    }
}
