using Skep.Coordination.Client;
using Skep.Jute;

namespace Skep.Coordination.Migration;

/// <summary>The counters that the names of sequential znodes are made from.</summary>
public static class Sequences
{
    // Skep's managers agree within seconds on whether all of them can set counters; after these attempts at least one cannot.
    private const int MaxAttempts = 25;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>The number for the next sequential name: how many children were ever created below the znode.</summary>
    // Clients see twice this number minus the current children, which overflows in the upper half of the range.
    public static int Next(Stat stat) => (int)(unchecked((uint)(stat.Cversion + stat.NumChildren)) / 2);

    /// <summary>Whether the servers can set a counter. Skep's can while all managers run and have a version that can.</summary>
    /// <param name="client">A separate session for this check, because servers that do not know the request close the connection.</param>
    public static async Task<bool> CanBeSetAsync(CoordinationClient client, CancellationToken ct)
    {
        try
        {
            // No counter is below 0, so this changes nothing and only shows whether the request is known.
            await SetAsync(client, "/", 0, ct);
            return true;
        }
        catch (CoordinationException e) when (e.ErrorCode is ErrorCode.NoAuth or ErrorCode.NoNode)
        {
            return true;
        }
        catch (CoordinationException e) when (e.ErrorCode is ErrorCode.Unimplemented or ErrorCode.ThrottledOp)
        {
            return false;
        }
    }

    /// <summary>Raises the number for the next sequential child of a znode; a higher one stays.</summary>
    public static async Task SetAsync(CoordinationClient client, string path, int next, CancellationToken ct)
    {
        for (int tried = 1; ; tried++)
        {
            try
            {
                await client.RaiseSequenceAsync(path, next, ct);
                return;
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.ThrottledOp && tried < MaxAttempts)
            {
                await Task.Delay(Pause, ct);
            }
        }
    }
}
