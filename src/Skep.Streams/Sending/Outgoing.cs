namespace Skep.Streams.Sending;

/// <summary>A connection that may have data to send.</summary>
internal interface ISender
{
    /// <summary>Sends pending data, or leaves it to the thread that is already sending. Does not block.</summary>
    void Send();
}

/// <summary>
/// A scope that defers sends until it is disposed. Open it before taking a log's lock: building a response may need the lock of another
/// log, so nothing is sent while one is held. The pending connections belong to the thread, so the scope cannot span an await.
/// </summary>
internal readonly ref struct Outgoing : IDisposable
{
    [ThreadStatic]
    private static List<ISender>? _senders;

    /// <summary>Whether this thread has no pending sends. The simulation checks this after each step, to find a missing scope.</summary>
    public static bool IsEmpty => _senders is not { Count: > 0 };

    public static Outgoing Defer() => default;

    /// <summary>Makes the connection send when the innermost scope ends.</summary>
    public static void Add(ISender sender)
    {
        _senders ??= [];
        if (!_senders.Contains(sender))
        {
            _senders.Add(sender);
        }
    }

    public void Dispose()
    {
        while (_senders is { Count: > 0 } senders)
        {
            ISender next = senders[^1];
            senders.RemoveAt(senders.Count - 1);
            next.Send();
        }
    }
}
