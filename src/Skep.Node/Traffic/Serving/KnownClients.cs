using System.Collections.Concurrent;
using System.Net;
using System.Runtime.InteropServices;
using Skep.Linux;
using Skep.V1;

namespace Skep.Node.Traffic.Serving;

/// <summary>
/// Finds the task that has an address. The daemon asks the engine, which knows best. While it cannot, its last list and its responses since
/// then count, but only for containers that still run, because the engine gives an ended container's address to the next one. Thread-safe.
/// </summary>
/// <param name="askDaemon">Throws <see cref="IOException"/> if the daemon or the engine is stopped.</param>
internal sealed class KnownClients(
    Func<IPAddress, CancellationToken, Task<RelayClient?>> askDaemon, Func<int, bool> isRunning, TimeProvider time)
{
    /// <summary>How long a known client waits for a daemon that may be frozen.</summary>
    public static readonly TimeSpan DaemonTimeout = TimeSpan.FromSeconds(1);

    private volatile ConcurrentDictionary<string, RelayClient> _byAddress = [];

    /// <summary>Whether a process exists, also one of another user that /proc hides.</summary>
    public static bool IsRunning(int processId) =>
        processId > 0 && (Libc.Kill(processId, signal: 0) == 0 || Marshal.GetLastPInvokeError() == Libc.EPERM);

    public void Set(RelayClients list) => _byAddress = new(list.Clients
        .SelectMany(static client => client.Addresses.Select(address => KeyValuePair.Create(address, client)))
        .DistinctBy(static pair => pair.Key));

    /// <summary>Null if no task with <c>skep.uses</c> has the address.</summary>
    /// <exception cref="IOException">That is not known.</exception>
    public async Task<RelayClient?> FindAsync(IPAddress address, CancellationToken ct)
    {
        if (_byAddress.GetValueOrDefault($"{address}") is not { } known || !isRunning(known.ProcessId))
        {
            return await AskAndRememberAsync(address, ct);
        }
        using var timeout = new CancellationTokenSource(DaemonTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return await askDaemon(address, either.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return isRunning(known.ProcessId) ? known : null;
        }
    }

    // The list lacks a task in its first second.
    private async Task<RelayClient?> AskAndRememberAsync(IPAddress address, CancellationToken ct)
    {
        RelayClient? client = await askDaemon(address, ct);
        if (client is not null)
        {
            _byAddress[$"{address}"] = client;
        }
        return client;
    }
}
