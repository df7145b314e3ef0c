namespace Skep.Streams.Storage;

/// <summary>The size and free space of a broker's disk. Partition moves leave some of it free for clients.</summary>
internal readonly record struct DiskCapacity(long TotalBytes, long FreeBytes)
{
    /// <summary>
    /// The free space that records must leave to the broker's own files and to the rest of the node: 5 % of the disk, at least 128 MiB and
    /// at most 1 GiB, and never more than a quarter.
    /// </summary>
    public long MarginBytes => Math.Min(TotalBytes / 4, Math.Clamp(TotalBytes / 20, 128L << 20, 1L << 30));

    /// <summary>Whether partition moves to this disk must stop.</summary>
    public bool IsLow => FreeBytes < LowBytes;

    private long LowBytes => Math.Max(TotalBytes / 20, MarginBytes + (MarginBytes / 8));

    /// <summary>Why a restore must stop before it leaves this much space; null if it may continue.</summary>
    /// <param name="broker">The subject of the sentence.</param>
    public string? WhyNoRestore(string broker) => IsLow
        ? $"{broker} has too little free space: {LowBytes >> 20} of its {TotalBytes >> 20} MiB must stay free for other topics; "
            + "add space, or restore fewer topics"
        : null;

    /// <summary>Whether ample space is left after adding a replica.</summary>
    public bool HasSpaceFor(long bytes) => FreeBytes - bytes >= Math.Max(TotalBytes / 10, MarginBytes + (MarginBytes / 4));

    /// <exception cref="IOException">The disk does not respond.</exception>
    public static DiskCapacity Of(string directory)
    {
        var disk = new DriveInfo(directory);
        return new DiskCapacity(disk.TotalSize, disk.AvailableFreeSpace);
    }
}
