using Skep.Api;
using static Skep.Agent.Metering.KernelText;

namespace Skep.Agent.Metering;

/// <summary>
/// Reads what the machine has used since it started, in seconds and bytes. Only disks and interfaces with hardware behind them count,
/// because volumes, bridges and bonds pass the same bytes on.
/// </summary>
internal static class MachineCounters
{
    private const int SectorBytes = 512;
    private const int SectorsReadColumn = 2;
    private const int SectorsWrittenColumn = 6;

    // In the first line of /proc/stat: user, nice, system, irq and softirq.
    private static readonly int[] BusyColumns = [1, 2, 3, 6, 7];

    /// <summary>The directories of the disks, by their numbers in the form MAJOR:MINOR.</summary>
    public static Dictionary<string, string> Disks(KernelFiles files)
    {
        var disks = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string directory in files.Directories("/sys/block"))
        {
            if (files.Exists(directory + "/device") && files.Read(directory + "/dev") is { } number)
            {
                disks[number.Trim()] = directory;
            }
        }

        return disks;
    }

    public static UsageSample Read(KernelFiles files, Dictionary<string, string> disks)
    {
        string? cpu = files.Read("/proc/stat");
        string? memory = files.Read("/proc/meminfo");
        UsageSample sum = Network(files) with
        {
            Cpu = BusyColumns.Sum(column => Column(cpu, column)) / TicksPerSecond,
            Memory = (Field(memory, "MemTotal:") - Field(memory, "MemAvailable:")) * KiB,
        };
        foreach (string directory in disks.Values)
        {
            string? disk = files.Read(directory + "/stat");
            sum = sum.Plus(UsageSample.None with
            {
                Read = Column(disk, SectorsReadColumn) * SectorBytes,
                Written = Column(disk, SectorsWrittenColumn) * SectorBytes,
            });
        }

        return sum;
    }

    // A node in a container has virtual interfaces only.
    private static UsageSample Network(KernelFiles files)
    {
        string? text = files.Read("/proc/net/dev");
        UsageSample hardware = Traffic(text, name => files.Exists($"/sys/class/net/{name}/device"));
        return hardware == UsageSample.None ? Traffic(text, static _ => true) : hardware;
    }
}
