namespace Skep.Streams.Brokers;

/// <summary>A connection that can have something to send.</summary>
internal interface ISender
{
    /// <summary>Sends what there is, or has the thread send it that is sending already. It returns soon.</summary>
    void Send();
}

/// <summary>
/// The connections that are to send something as soon as this thread holds no gate of a log: to make an answer may need the gate of another
/// log.
/// </summary>
internal static class Outgoing
{
    [ThreadStatic]
    private static List<ISender>? _senders;

    /// <summary>Whether this thread has nothing left to send. The simulation checks that after each step.</summary>
    public static bool IsEmpty => _senders is not { Count: > 0 };

    /// <summary>Notes a connection.</summary>
    public static void Add(ISender sender)
    {
        _senders ??= [];
        if (!_senders.Contains(sender))
        {
            _senders.Add(sender);
        }
    }

    /// <summary>Has the connections send. To be called without a gate.</summary>
    public static void Send()
    {
        while (_senders is { Count: > 0 } senders)
        {
            ISender next = senders[^1];
            senders.RemoveAt(senders.Count - 1);
            next.Send();
        }
    }
}
