using Skep.Api;
using static Skep.Agent.Metering.KernelText;

namespace Skep.Agent.Metering;

/// <summary>
/// Reads what single processes have used, for metrics that no cgroup counts. A process's counters include the children that it waited for.
/// </summary>
internal static class ProcessCounters
{
    /// <summary>Reading more processes of a task would take too long; its metrics are absent then.</summary>
    public const int MaxProcesses = 1000;

    // Each thread lists its own children. Beyond so many in a task, only the first thread of each process is read.
    private const int MaxThreads = 2000;

    // In /proc/PID/stat, after the name: utime, stime, cutime and cstime.
    private static readonly int[] CpuColumns = [11, 12, 13, 14];

    /// <summary>A process and its descendants.</summary>
    public static List<string> Family(KernelFiles files, int pid)
    {
        List<string> found = [$"{pid}"];
        int threads = 0;
        for (int i = 0; i < found.Count && found.Count <= MaxProcesses; i++)
        {
            foreach (string thread in files.Directories($"/proc/{found[i]}/task").Take(Math.Max(1, MaxThreads - threads)))
            {
                threads++;
                found.AddRange(files.Read(thread + "/children")?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? []);
            }
        }

        return found;
    }

    /// <summary>Fills in the metrics that are not known yet.</summary>
    public static UsageSample Complete(KernelFiles files, UsageSample known, IReadOnlyList<string> pids)
    {
        UsageSample sum = known;
        foreach (string pid in pids.Count <= MaxProcesses ? pids : [])
        {
            string? status = double.IsNaN(known.Memory) ? files.Read($"/proc/{pid}/status") : null;
            string? io = double.IsNaN(known.Read) ? files.Read($"/proc/{pid}/io") : null;
            sum = sum.Plus(UsageSample.None with
            {
                Cpu = double.IsNaN(known.Cpu) ? CpuSeconds(files.Read($"/proc/{pid}/stat") ?? "") : double.NaN,
                Memory = (Field(AfterName(status), "RssAnon:") + Field(AfterName(status), "RssShmem:")) * KiB,
                Read = Field(io, "read_bytes:"),
                Written = Field(io, "write_bytes:"),
            });
        }

        return sum;
    }

    // The first line has the name, which the process chooses, and which may look like a key.
    private static ReadOnlySpan<char> AfterName(ReadOnlySpan<char> status) => status[(status.IndexOf('\n') + 1)..];

    // The name may contain spaces and brackets.
    private static double CpuSeconds(string stat) =>
        CpuColumns.Sum(column => Column(stat.AsSpan(stat.LastIndexOf(')') + 1), column)) / TicksPerSecond;
}
