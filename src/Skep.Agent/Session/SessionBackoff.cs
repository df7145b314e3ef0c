namespace Skep.Agent.Session;

/// <summary>
/// Decides how long a node waits after a failed session before it connects again: a random part of a limit, so that the nodes of a failed
/// manager do not all reconnect at the same moment. Each time that all managers have failed, the limit grows to twice its value plus 100
/// ms, up to 8 s. So the other managers are tried soon after one has failed, and the node registers again before its tasks are rescheduled.
/// Source of the numbers: moby/swarmkit agent/agent.go.
/// </summary>
internal sealed class SessionBackoff(Random random)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Max = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan StableAfter = TimeSpan.FromMinutes(1);

    // A registered node has a deadline again. With a higher limit, attempts at two dead managers could take longer than that.
    private static readonly TimeSpan MaxAfterSession = TimeSpan.FromSeconds(1.5);

    /// <summary>The current limit.</summary>
    public TimeSpan Bound { get; private set; }

    /// <summary>Records a failure.</summary>
    /// <param name="haveAllFailed">Whether there is no manager left that may respond immediately.</param>
    public void Failed(bool haveAllFailed)
    {
        if (haveAllFailed || Bound == TimeSpan.Zero)
        {
            TimeSpan next = Step + (2 * Bound);
            Bound = next < Max ? next : Max;
        }
    }

    /// <summary>
    /// Records the end of a session. Only one that has lasted a minute clears the failures: an overloaded manager accepts sessions and
    /// loses them again.
    /// </summary>
    public void SessionEnded(TimeSpan lasted) =>
        Bound = lasted >= StableAfter ? TimeSpan.Zero : Bound < MaxAfterSession ? Bound : MaxAfterSession;

    /// <summary>How long to wait before the next attempt.</summary>
    public TimeSpan NextDelay() => Bound * random.NextDouble();
}
