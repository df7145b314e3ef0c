using System.Globalization;
using Skep.Api;

namespace Skep.Node.Preflight;

/// <summary>Whether the machine has processors, memory and a disk to spare, and a disk that is quick enough.</summary>
internal static class CapacityChecks
{
    public const string ResourcesName = "resources";
    public const string SpaceName = "space";
    public const string DiskName = "disk";

    private const long MinMemoryBytes = 256L << 20;
    private const long LittleSpaceBytes = 2L << 30;
    private const long MinSpaceBytes = 256L << 20;

    // A leader has half a second to be heard of before another is elected, and syncs before it speaks.
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(50);

    /// <param name="cores">The machine's processors.</param>
    /// <param name="load">How many processes wanted one of them on average, over the last quarter of an hour.</param>
    /// <param name="freeBytes">Memory that is free or can be freed at once.</param>
    /// <param name="totalBytes">The machine's memory.</param>
    public static CheckResult Resources(int cores, double load, long freeBytes, long totalBytes)
    {
        string memory = $"{ByteSizes.Format(freeBytes)} of {ByteSizes.Format(totalBytes)} of memory are free";
        double free = Math.Max(0, cores - load);
        return freeBytes < MinMemoryBytes
            ? new(
                ResourcesName,
                CheckLevel.Warning,
                $"{memory}, and swarmd itself takes some 100 MiB. Tasks will not fit: end other programs, or add memory")
            : load > 2 * cores ? new(
                ResourcesName,
                CheckLevel.Warning,
                $"no processor is free: {load:0} programs want {cores}. Tasks will be slow; top shows who is busy")
            : new(
                ResourcesName,
                CheckLevel.Ok,
                string.Create(CultureInfo.InvariantCulture, $"{free:0.0} of {cores} processors and {memory}"));
    }

    /// <param name="directory">The state directory.</param>
    /// <param name="freeBytes">What its disk has left for this user.</param>
    public static CheckResult Space(string directory, long freeBytes)
    {
        string left = $"{ByteSizes.Format(freeBytes)} are free under {directory}";
        return freeBytes >= LittleSpaceBytes ? new(SpaceName, CheckLevel.Ok, left)
            : new(
                SpaceName,
                freeBytes < MinSpaceBytes ? CheckLevel.Error : CheckLevel.Warning,
                $"{left}, and a node stops when its disk is full. Free {ByteSizes.Format(LittleSpaceBytes)}, or choose another disk: "
                + "--state-dir FOLDER");
    }

    /// <param name="directory">The state directory.</param>
    /// <param name="sync">How long it takes until a write is on its disk; null where that could not be measured.</param>
    /// <param name="why">Why it could not.</param>
    public static CheckResult Disk(string directory, TimeSpan? sync, string why) => sync switch
    {
        null => new(DiskName, CheckLevel.Ok, $"cannot tell: {why}"),
        { } time when time > SlowSync => new(
            DiskName,
            CheckLevel.Warning,
            $"a write to {directory} is on the disk after {time.TotalMilliseconds:0} ms, and managers wait for each. Choose a disk that "
            + $"takes less than {SlowSync.TotalMilliseconds:0} ms: --state-dir FOLDER"),
        { } time => new(
            DiskName,
            CheckLevel.Ok,
            string.Create(CultureInfo.InvariantCulture, $"a write to {directory} is on the disk after {time.TotalMilliseconds:0.0} ms")),
    };
}
