namespace Skep.Streams.Storage;

/// <summary>What a data directory needs besides its disk.</summary>
/// <param name="Measure">Measures the disk.</param>
/// <param name="Time">The clock, for records without a timestamp.</param>
internal sealed record StorageOptions(Func<DiskCapacity> Measure, TimeProvider Time)
{
    /// <summary>Whether the journal and checkpoints run by themselves. If not, the caller runs them, as the simulation does.</summary>
    public bool HasThreads { get; init; } = true;

    /// <summary>The journal's sizes; null to derive them from the size of the disk.</summary>
    public JournalSizes? Sizes { get; init; }

    /// <summary>How many aborted transactions of a log the partition list holds, before they move to a file of their own.</summary>
    public int AbortedPerFile { get; init; } = 4096;
}

/// <summary>What all logs of a data directory share.</summary>
/// <param name="Space">Its free space.</param>
internal sealed record LogContext(WatchedDisk Disk, DiskSpace Space, TimeProvider Time);
