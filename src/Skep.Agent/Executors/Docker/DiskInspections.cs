using System.Collections.Concurrent;
using Skep.Linux;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Reads volumes from the disk within a timeout. A volume may be a bind of a network file system whose server is gone,
/// and a call on that cannot be interrupted. So each volume has one call in progress at most.
/// </summary>
internal sealed class DiskInspections(TimeProvider time)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Task> _hanging = new(StringComparer.Ordinal);

    /// <param name="inspect">Blocks while it reads the disk.</param>
    /// <returns>Null if the file system does not respond.</returns>
    public async Task<T?> RunAsync<T>(string volume, Func<T> inspect, CancellationToken ct)
        where T : class
    {
        if (_hanging.GetValueOrDefault(volume) is { IsCompleted: false })
        {
            return null;
        }
        _hanging.TryRemove(volume, out _);
        Task<T> reading = BlockingWork.RunAsync(inspect);
        try
        {
            return await reading.WaitAsync(Timeout, time, ct);
        }
        catch (TimeoutException)
        {
            _hanging[volume] = reading;
            return null;
        }
    }
}
