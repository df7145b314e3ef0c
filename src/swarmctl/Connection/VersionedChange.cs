using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Version = Docker.Swarmkit.V1.Version;

namespace Swarmctl.Connection;

/// <summary>
/// Makes a change to an object exactly once. Each attempt names the version that it starts from, so it can be sent again, based on the
/// current version, if another client's change came first or the leader failed before it responded.
/// </summary>
internal static class VersionedChange
{
    // The managers write to objects too: a node whose role changes gets several new versions within milliseconds.
    private const int MaxAttempts = 10;

    /// <param name="read">Reads the object's current state.</param>
    /// <param name="version">Gets the version from an object.</param>
    /// <param name="change">Sends the change for this state; returns the changed object.</param>
    /// <param name="isMade">
    /// Whether the object already has the state that the last attempt requested; false if that cannot be determined.
    /// </param>
    public static async Task<T> MakeAsync<T>(Func<Task<T>> read, Func<T, Version?> version, Func<T, Task<T>> change, Func<T, bool> isMade)
    {
        for (int attempt = 1; ; attempt++)
        {
            T before = await read();
            try
            {
                return await change(before);
            }
            catch (RpcException e) when (attempt < MaxAttempts && CallErrors.IsOutOfSequence(e))
            {
                // Nothing was changed, so the next attempt starts from the current version.
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                T now = await read();
                if (Equals(version(now), version(before)))
                {
                    return await change(now);
                }
                if (isMade(now))
                {
                    return now;
                }
                throw;
            }
        }
    }
}
