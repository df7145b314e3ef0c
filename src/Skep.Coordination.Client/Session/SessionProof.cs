using Skep.Jute;

namespace Skep.Coordination.Client.Session;

/// <summary>What identifies a session to a server, and the newest change that the server must have seen to accept it.</summary>
internal sealed class SessionProof(int requestedTimeoutMs)
{
    private long _lastZxid;
    private long _lastZxidBefore;
    private bool _wasWritable;
    private int _grantedTimeoutMs;

    public long Id { get; private set; }

    public ReadOnlyMemory<byte> Password { get; private set; } = new byte[16];

    public int TimeoutMs => _grantedTimeoutMs == 0 ? requestedTimeoutMs : _grantedTimeoutMs;

    public bool IsReadOnly { get; private set; }

    /// <summary>The zxid of the newest change seen, in this session or else in the one before it.</summary>
    public long LastZxid => Volatile.Read(ref _lastZxid) is > 0 and long zxid ? zxid : _lastZxidBefore;

    private bool HasSeenNothingSince => _lastZxid == 0 && _lastZxidBefore > 0;

    public TimeSpan Timeout => TimeSpan.FromMilliseconds(TimeoutMs);

    public void Saw(long zxid)
    {
        if (zxid > _lastZxid)
        {
            Volatile.Write(ref _lastZxid, zxid);
        }
    }

    // If only a server without a quorum knows the session, the other servers do not, and the client requests a new one from them.
    public ConnectRequest ToRequest(bool readOnlyAllowed) =>
        new(0, _lastZxid, requestedTimeoutMs, _wasWritable
            ? Id
            : 0, _wasWritable ? Password : new byte[16], readOnlyAllowed && !HasSeenNothingSince);

    /// <summary>
    /// The session has ended; the next connect request opens a new one, without a zxid. Otherwise all servers would refuse it after a
    /// restore from a backup, which makes them older. A session that a majority accepts is up to date in any case. One from a server
    /// without a quorum may not be, so the client does not accept such a session then.
    /// </summary>
    public void Forget()
    {
        (Id, _wasWritable, _lastZxidBefore) = (0, false, LastZxid);
        Volatile.Write(ref _lastZxid, 0);
    }

    /// <exception cref="SessionExpiredException">The server does not know the session, so it has expired.</exception>
    public void Granted(ConnectResponse response)
    {
        if (response.TimeoutMs <= 0)
        {
            throw new SessionExpiredException();
        }
        Id = response.SessionId;
        Password = response.Password.GetValueOrDefault();
        _grantedTimeoutMs = response.TimeoutMs;
        IsReadOnly = response.ReadOnly == true;
        _wasWritable |= !IsReadOnly;
    }
}
