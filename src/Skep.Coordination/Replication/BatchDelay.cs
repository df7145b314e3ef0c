namespace Skep.Coordination.Replication;

/// <summary>
/// Decides whether writes wait briefly for others before they become a command. Otherwise clients that write again as soon as they get a
/// response split into two halves, each waiting while the other's command is in flight. That doubles the number of commands, and a command
/// costs more than most of the writes in it.
/// </summary>
internal sealed class BatchDelay
{
    /// <summary>The maximum wait. Most commands take less, so the timer, which restarts for each, rarely fires.</summary>
    public const int TimeoutMs = 2;

    /// <summary>With this many writes a command waits for no more.</summary>
    private const int Enough = 64;

    private const int MaxCommandsWithoutWait = 1023;

    // How many writes are expected for the next command, and since when: one for each client that just got a response or wrote meanwhile.
    private int _expected;
    private long _sinceMs;

    // After a wait that timed out, this many commands skip the wait; the number doubles each time.
    private int _commandsWithoutWait;
    private int _commandsWithoutWaitLeft;

    /// <summary>Whether writes wait for others now.</summary>
    public bool IsAwaiting { get; private set; }

    /// <summary>A command was decided, and its responses were sent.</summary>
    /// <param name="decided">How many writes it had.</param>
    /// <param name="waiting">How many came meanwhile.</param>
    public void Expect(int decided, int waiting, long nowMs) => (_expected, _sinceMs) = (Math.Min(decided + waiting, Enough), nowMs);

    /// <summary>The timer has fired: the wait is over, regardless of the clock.</summary>
    public void EndWait() => _sinceMs = long.MinValue / 2;

    /// <summary>Whether the queued writes wait for more. Call it when a write arrives, and when the wait is over.</summary>
    public bool Await(int here, long nowMs)
    {
        if (here < _expected && nowMs - _sinceMs < TimeoutMs && (IsAwaiting || _commandsWithoutWaitLeft == 0))
        {
            return IsAwaiting = true;
        }
        if (IsAwaiting)
        {
            _commandsWithoutWait = here < _expected
                ? Math.Min((_commandsWithoutWait * 2) + 1, MaxCommandsWithoutWait)
                : _commandsWithoutWait / 2;
            _commandsWithoutWaitLeft = _commandsWithoutWait;
        }
        else if (_commandsWithoutWaitLeft > 0)
        {
            _commandsWithoutWaitLeft--;
        }
        (IsAwaiting, _expected) = (false, 0);
        return false;
    }
}
