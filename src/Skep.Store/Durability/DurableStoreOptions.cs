namespace Skep.Store.Durability;

/// <summary>How a manager opens the group of the cluster's objects.</summary>
public sealed record DurableStoreOptions
{
    /// <summary>
    /// Whether this manager bootstraps the group alone if the log is empty. Other managers wait for a leader to add them.
    /// </summary>
    public bool Founds { get; init; }

    /// <summary>A snapshot is taken after so many transactions.</summary>
    public ulong SnapshotEveryEntries { get; init; } = 10_000;

    /// <summary>The clock of the objects' timestamps.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
