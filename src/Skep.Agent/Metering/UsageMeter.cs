using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Agent.Metering;

/// <summary>Turns the kernel's counters into rates. The first measurement of a task or of the machine has its memory only.</summary>
internal sealed class UsageMeter(KernelFiles files, string stateDirectory, TimeProvider time)
{
    private Dictionary<string, (TaskCounters Counters, UsageSample Last)> _tasks = [];
    private UsageSample _machine = UsageSample.None;
    private long _measuredAt;

    public UsageReport Measure(IEnumerable<SwarmTask> tasks)
    {
        double seconds = time.GetElapsedTime(_measuredAt).TotalSeconds;
        _measuredAt = time.GetTimestamp();
        Dictionary<string, string> disks = MachineCounters.Disks(files);
        UsageSample machine = MachineCounters.Read(files, disks);
        var report = new UsageReport { Machine = Rates(_machine, machine, seconds), DiskSpace = Space() };
        var measured = new Dictionary<string, (TaskCounters, UsageSample)>(_tasks.Count, StringComparer.Ordinal);
        foreach (SwarmTask task in tasks.Where(static t => t.Status?.State == TaskState.Running).Take(UsageLimits.MaxTasks))
        {
            bool isKnown = _tasks.TryGetValue(task.Id, out (TaskCounters Counters, UsageSample Last) known);
            if ((isKnown ? known.Counters : TaskCounters.Find(files, task)) is { } counters)
            {
                UsageSample now = counters.Read(disks);
                measured[task.Id] = (counters, now);
                report.Tasks.Add(new TaskUsage { TaskId = task.Id, Used = Rates(isKnown ? known.Last : UsageSample.None, now, seconds) });
            }
        }

        (_machine, _tasks) = (machine, measured);
        return report;
    }

    private static UsageFigures? Rates(UsageSample before, UsageSample now, double seconds)
    {
        return new UsageSample(
            Rate(now.Cpu - before.Cpu),
            now.Memory,
            Rate(now.Read - before.Read),
            Rate(now.Written - before.Written),
            Rate(now.Received - before.Received),
            Rate(now.Transmitted - before.Transmitted)).ToMessage();

        // A sum falls when a process or an interface takes its counter away; the rate is unknown then.
        double Rate(double growth) => growth >= 0 && seconds > 0 ? growth / seconds : double.NaN;
    }

    private DiskSpace? Space()
    {
        try
        {
            var drive = new DriveInfo(stateDirectory);
            return new DiskSpace { TotalBytes = drive.TotalSize, AvailableBytes = drive.AvailableFreeSpace };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
