using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>Throttles a process's disk writes per second. Needs root and the blkio cgroup.</summary>
internal sealed class SlowDisk : IDisposable
{
    private const string Root = "/sys/fs/cgroup/blkio";
    private readonly string _group = Path.Combine(Root, $"skep-bench-{Environment.ProcessId}");

    public SlowDisk(int pid, int writesPerSecond)
    {
        if (!Directory.Exists(Root))
        {
            throw new InvalidOperationException($"disks cannot be slowed down here: there is no {Root}");
        }
        Directory.CreateDirectory(_group);
        File.WriteAllText(Path.Combine(_group, "blkio.throttle.write_iops_device"), $"{DeviceOf(Path.GetTempPath())} {writesPerSecond}");
        File.WriteAllText(Path.Combine(_group, "cgroup.procs"), $"{pid}");
    }

    public void Dispose()
    {
        foreach (string pid in File.ReadAllLines(Path.Combine(_group, "cgroup.procs")))
        {
            File.WriteAllText(Path.Combine(Root, "cgroup.procs"), pid);
        }
        Directory.Delete(_group);
    }

    // The major and minor numbers of a directory's device, such as 254:0.
    private static string DeviceOf(string directory) => File.ReadLines("/proc/self/mountinfo").Select(static l => l.Split(' '))
        .Where(f => directory.StartsWith(f[4].TrimEnd('/') + '/', StringComparison.Ordinal)).MaxBy(static f => f[4].Length)![2];
}
