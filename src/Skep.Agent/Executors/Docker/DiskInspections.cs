using System.Collections.Concurrent;
using Skep.V1;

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
    public async Task<DiskVolume> RunAsync(string volume, Func<DiskVolume> inspect, CancellationToken ct)
    {
        if (_hanging.GetValueOrDefault(volume) is { IsCompleted: false })
        {
            return Unresponsive(volume);
        }
        _hanging.TryRemove(volume, out _);
        Task<DiskVolume> reading = Task.Run(inspect, ct);
        try
        {
            return await reading.WaitAsync(Timeout, time, ct);
        }
        catch (TimeoutException)
        {
            _hanging[volume] = reading;
            return Unresponsive(volume);
        }
    }

    private static DiskVolume Unresponsive(string volume) =>
        new() { Name = volume, Exists = true, HasData = true, Error = "its file system does not respond" };
}
