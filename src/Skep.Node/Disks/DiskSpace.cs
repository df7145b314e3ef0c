using Skep.Api;
using Skep.Linux;

namespace Skep.Node.Disks;

/// <summary>The space of a file system.</summary>
/// <param name="UsedBytes">What files occupy.</param>
/// <param name="AvailableBytes">What an ordinary user can still write. As for df, space reserved for root does not count.</param>
internal readonly record struct DiskSpace(long UsedBytes, long AvailableBytes)
{
    /// <summary>Whether less than 10 % are available. On a large disk, 20 GiB are enough.</summary>
    public bool IsNearlyFull => AvailableBytes < Math.Min(SizeBytes / 10, 20L << 30);

    /// <summary>Whether enough is available to stop removing images, with a margin so that the next pull does not start it again.</summary>
    public bool HasMargin => AvailableBytes >= Math.Min(SizeBytes / 100 * 15, 30L << 30);

    private long SizeBytes => UsedBytes + AvailableBytes;

    /// <summary>Measures the file system of a directory; null if this process cannot see it.</summary>
    public static DiskSpace? Of(string directory)
    {
        try
        {
            var drive = new DriveInfo(directory);
            return new(drive.TotalSize - drive.TotalFreeSpace, drive.AvailableFreeSpace);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // For instance, the node runs in a container and the engine outside it.
            return null;
        }
    }

    /// <summary>Also true if this process cannot tell.</summary>
    public static bool AreOnOneFileSystem(string first, string second) =>
        (FileStatus.Of(first), FileStatus.Of(second)) is not ({ } a, { } b) || a.Device == b.Device;

    /// <summary>"93 % of 20 GiB". It changes rarely, because each change is reported to the leader.</summary>
    public override string ToString() => $"{Math.Floor(100.0 * UsedBytes / Math.Max(1, SizeBytes))} % of {ByteSizes.Format(SizeBytes)}";
}
