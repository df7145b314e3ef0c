using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Skep.Bench.Log;

/// <summary>The raw disk baseline: repeatedly writes 200 bytes to a preallocated file and calls fdatasync.</summary>
internal static partial class BareSync
{
    private const int RecordSizeBytes = 200;
    private const int FileSizeBytes = 16 * 1024 * 1024;

    public static double Measure(string directory, TimeSpan duration)
    {
        Directory.CreateDirectory(directory);
        using SafeFileHandle file = File.OpenHandle(Path.Combine(directory, "bare"), FileMode.Create, FileAccess.ReadWrite);
        RandomAccess.Write(file, new byte[FileSizeBytes], 0);
        RandomAccess.FlushToDisk(file);
        byte[] record = new byte[RecordSizeBytes];
        Array.Fill(record, (byte)1);
        long began = Stopwatch.GetTimestamp();
        long count = 0;
        while (Stopwatch.GetElapsedTime(began) < duration)
        {
            RandomAccess.Write(file, record, count * RecordSizeBytes % (FileSizeBytes - RecordSizeBytes));
            if (DataSync(file) != 0)
            {
                throw new IOException($"fdatasync failed: {Marshal.GetLastPInvokeErrorMessage()}");
            }

            count++;
        }

        return count / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int DataSync(SafeHandle fd);
}
