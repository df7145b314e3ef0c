using System.Diagnostics;
using System.Text;
using Skep.Coordination.Client;
using Skep.Jute;

namespace Skep.Acceptance.Coordination.Storms;

/// <summary>A node that one session writes and many watch.</summary>
internal sealed class WatchedNode(string path)
{
    private int _acknowledgedVersion;

    public string Path => path;

    /// <summary>Writes that were acknowledged.</summary>
    public int Writes { get; private set; }

    /// <summary>The longest time from one acknowledgement to the next.</summary>
    public TimeSpan MaxGap { get; private set; }

    public Task MakeAsync(CoordinationClient client) => client.CreateAsync(path);

    /// <summary>Writes, and writes again when all have seen it, until it is told to stop.</summary>
    /// <param name="writer">Whose session writes.</param>
    /// <param name="seen">Completes when all who watch have seen a version.</param>
    /// <param name="stop">Ends it.</param>
    public async Task WriteAsync(CoordinationClient writer, Func<int, Task> seen, CancellationToken stop)
    {
        long last = Stopwatch.GetTimestamp();
        while (!stop.IsCancellationRequested)
        {
            try
            {
                _acknowledgedVersion = (await writer.SetDataAsync(path, Encoding.UTF8.GetBytes($"{Writes}"), ct: stop)).Version;
                Writes++;
                MaxGap = TimeSpan.FromTicks(Math.Max(MaxGap.Ticks, Stopwatch.GetElapsedTime(last).Ticks));
                last = Stopwatch.GetTimestamp();
                await seen(_acknowledgedVersion).WaitAsync(stop);
            }
            catch (ConnectionLossException)
            {
                // Done or not; the next one follows in either case.
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Writes once more, in the calm, and returns the version that every watcher must come to see.</summary>
    public async Task<int> WriteLastAsync(CoordinationClient writer, Findings findings)
    {
        while (true)
        {
            try
            {
                Stat stat = await writer.SetDataAsync(path, "last"u8.ToArray());
                if (stat.Version <= _acknowledgedVersion || stat.Version < Writes)
                {
                    findings.Fault(
                        $"{path} is of version {stat.Version} after {Writes} acknowledged writes, the last of them of version "
                        + $"{_acknowledgedVersion}");
                }
                return stat.Version;
            }
            catch (ConnectionLossException)
            {
                // Once more: the highest version is the last.
            }
        }
    }
}
