using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

namespace Skep.Node.Preflight.Facts;

/// <summary>What the machine has to spare.</summary>
internal static class MachineCapacity
{
    private const int Syncs = 5;
    private const int SyncSizeBytes = 4096;

    /// <summary>How many processes wanted a processor on average, over the last quarter of an hour.</summary>
    public static double Load() => double.Parse(File.ReadAllText("/proc/loadavg").Split(' ')[2], CultureInfo.InvariantCulture);

    /// <summary>A figure of /proc/meminfo, in bytes.</summary>
    public static long MemoryBytes(string figure) => 1024 * long.Parse(
        File.ReadLines("/proc/meminfo").First(line => line.StartsWith(figure + ":", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
        CultureInfo.InvariantCulture);

    /// <summary>What the disk of a folder, or of the one that it will be made in, has left.</summary>
    public static long FreeBytes(string directory) => new DriveInfo(StateProbe.ExistingParent(directory)).AvailableFreeSpace;

    /// <summary>
    /// How long it takes until a write is on the folder's disk: the middle one of several. They go to a file without a name, which is gone
    /// with this call, or with the process.
    /// </summary>
    /// <returns>The time, or why there is none.</returns>
    public static (TimeSpan? Time, string Why) SyncTime(string directory, CancellationToken ct)
    {
        if (!Directory.Exists(directory))
        {
            return (null, $"{directory} is not there yet");
        }
        using var file = new SafeFileHandle(Libc.Open(directory, Libc.OpenNamelessCloseOnExec, Libc.ModeOwnerOnly), ownsHandle: true);
        if (file.IsInvalid)
        {
            return (null, $"no file can be made in {directory}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        byte[] data = new byte[SyncSizeBytes];
        var times = new List<TimeSpan>();

        // The first also makes room for the file, as the log does long before it writes.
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
