namespace Skep.Raft.Transport;

/// <summary>
/// Until this is disposed of, messages that this thread sends wait. Then they leave together, in one write for each peer.
/// </summary>
internal readonly struct DelayedFlush : IDisposable
{
    [ThreadStatic]
    private static bool _isActive;

    private readonly RaftTransport _transport;

    public DelayedFlush(RaftTransport transport)
    {
        _transport = transport;
        _isActive = true;
    }

    /// <summary>Whether messages of this thread wait at present.</summary>
    public static bool IsActive => _isActive;

    public void Dispose()
    {
        _isActive = false;
        _transport.Flush();
    }
}
