namespace Skep.Coordination.Replication;

/// <summary>
/// Decides whether writes wait a moment for others before they become a command. Clients that write again as soon as they are answered
/// would otherwise split into two halves, each waiting while the other's command is under way. That takes twice as many commands, and
/// a command costs the members more than most of the writes in it.
/// </summary>
internal sealed class BatchDelay
{
    /// <summary>
    /// The longest wait, in ms. Most commands take less, so that the timer, which is started anew for each, seldom goes off.
    /// </summary>
    public const int TimeoutMs = 2;

    /// <summary>With this many writes a command waits for no more.</summary>
    private const int Enough = 64;

    private const int MaxCommandsWithoutWait = 1023;

    // How many writes are expected for the next command, and since when: as many as clients were just answered, or wrote meanwhile.
    private int _expected;
    private long _sinceMs;

    // After a wait in vain, so many commands do not wait; twice as many after the next one.
    private int _commandsWithoutWait;
    private int _commandsWithoutWaitLeft;

    /// <summary>Whether writes wait for others now.</summary>
    public bool IsAwaiting { get; private set; }

    /// <summary>A command was decided, and its clients were answered.</summary>
    /// <param name="decided">How many writes it had.</param>
    /// <param name="waiting">How many came meanwhile.</param>
    public void Expect(int decided, int waiting, long nowMs) => (_expected, _sinceMs) = (Math.Min(decided + waiting, Enough), nowMs);

    /// <summary>The timer says that the wait is over, whatever the clock says.</summary>
    public void GiveUp() => _sinceMs = long.MinValue / 2;

    /// <summary>Whether the writes that are here wait for more; to be asked when a write comes, and when the wait is over.</summary>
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
