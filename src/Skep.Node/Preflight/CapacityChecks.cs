using System.Globalization;
using Skep.Api;

namespace Skep.Node.Preflight;

/// <summary>Checks free CPU, memory and disk space, and the disk's sync latency.</summary>
internal static class CapacityChecks
{
    public const string ResourcesName = "resources";
    public const string SpaceName = "space";
    public const string DiskName = "disk";

    private const long MinMemoryBytes = 256L << 20;
    private const long LittleSpaceBytes = 2L << 30;
    private const long MinSpaceBytes = 256L << 20;

    // A leader syncs before it sends, and followers start an election after 0.5 s.
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(50);

    /// <param name="load">The 15-minute load average.</param>
    /// <param name="freeBytes">Memory that is free or immediately reclaimable.</param>
    public static CheckResult Resources(int cores, double load, long freeBytes, long totalBytes)
    {
        string memory = $"{ByteSizes.Format(freeBytes)} of {ByteSizes.Format(totalBytes)} of memory are free";
        double free = Math.Max(0, cores - load);
        return freeBytes < MinMemoryBytes
            ? new(
                ResourcesName,
                CheckLevel.Warning,
                $"{memory}, and swarmd itself uses about 100 MiB. Tasks will not fit: stop other processes, or add memory")
            : load > 2 * cores ? new(
                ResourcesName,
                CheckLevel.Warning,
                $"all CPUs are busy: the load is {load:0} on {cores}. Tasks will be slow; top shows what uses them")
            : new(
                ResourcesName,
                CheckLevel.Ok,
                string.Create(CultureInfo.InvariantCulture, $"{free:0.0} of {cores} CPUs and {memory}"));
    }

    /// <param name="freeBytes">The space available to this user.</param>
    public static CheckResult Space(string directory, long freeBytes)
    {
        string left = $"{ByteSizes.Format(freeBytes)} are free under {directory}";
        return freeBytes >= LittleSpaceBytes ? new(SpaceName, CheckLevel.Ok, left)
            : new(
                SpaceName,
                freeBytes < MinSpaceBytes ? CheckLevel.Error : CheckLevel.Warning,
                $"{left}, and a full disk blocks new tasks. Free {ByteSizes.Format(LittleSpaceBytes)}, or choose another disk: "
                + "--state-dir DIRECTORY");
    }

    /// <param name="sync">The latency of a synced write; null if it could not be measured.</param>
    /// <param name="why">Why it could not be measured.</param>
    public static CheckResult Disk(string directory, TimeSpan? sync, string why) => sync switch
    {
        null => new(DiskName, CheckLevel.Ok, $"unknown: {why}"),
        { } time when time > SlowSync => new(
            DiskName,
            CheckLevel.Warning,
            $"a synced write to {directory} takes {time.TotalMilliseconds:0} ms, and managers sync every commit. Choose a disk that "
            + $"takes less than {SlowSync.TotalMilliseconds:0} ms: --state-dir DIRECTORY"),
        { } time => new(
            DiskName,
            CheckLevel.Ok,
            string.Create(CultureInfo.InvariantCulture, $"a synced write to {directory} takes {time.TotalMilliseconds:0.0} ms")),
    };
}
