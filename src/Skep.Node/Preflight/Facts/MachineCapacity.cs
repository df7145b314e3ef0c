using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

namespace Skep.Node.Preflight.Facts;

/// <summary>Measures the machine's free capacity.</summary>
internal static class MachineCapacity
{
    private const int Syncs = 5;
    private const int SyncSizeBytes = 4096;

    /// <summary>The 15-minute load average.</summary>
    public static double Load() => double.Parse(File.ReadAllText("/proc/loadavg").Split(' ')[2], CultureInfo.InvariantCulture);

    /// <summary>A value from /proc/meminfo, in bytes.</summary>
    public static long MemoryBytes(string figure) => 1024 * long.Parse(
        File.ReadLines("/proc/meminfo").First(line => line.StartsWith(figure + ":", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
        CultureInfo.InvariantCulture);

    /// <summary>The free space of a directory, or of its nearest existing parent.</summary>
    public static long FreeBytes(string directory) => new DriveInfo(StateProbe.ExistingParent(directory)).AvailableFreeSpace;

    /// <summary>
    /// The median latency of several synced writes in the directory. They go to an unnamed file that leaves nothing behind.
    /// </summary>
    /// <returns>The time, or why there is none.</returns>
    public static (TimeSpan? Time, string Why) SyncTime(string directory, CancellationToken ct)
    {
        if (!Directory.Exists(directory))
        {
            return (null, $"{directory} does not exist yet");
        }
        using var file = new SafeFileHandle(Libc.Open(directory, Libc.OpenNamelessCloseOnExec, Libc.ModeOwnerOnly), ownsHandle: true);
        if (file.IsInvalid)
        {
            return (null, $"cannot create a file in {directory}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        byte[] data = new byte[SyncSizeBytes];
        var times = new List<TimeSpan>();

        // The first write also allocates space, which the log does in advance.
        for (int i = 0; i <= Syncs && !ct.IsCancellationRequested; i++)
        {
            long began = Stopwatch.GetTimestamp();
            RandomAccess.Write(file, data, 0);
            if (Libc.DataSync(file) != 0)
            {
                return (null, $"{directory} cannot be synced: {Marshal.GetLastPInvokeErrorMessage()}");
            }
            times.Add(Stopwatch.GetElapsedTime(began));
        }
        return (times.Skip(1).Order().ElementAtOrDefault((times.Count - 1) / 2), "");
    }
}
