namespace Skep.Streams.Replication;

/// <summary>
/// What the managers know of a broker. It shows whether a restarted broker still has the data that others rely on: its directory may be
/// empty, replaced, or a copy from before its last start. A copy made since that start is indistinguishable from the directory itself.
/// </summary>
/// <param name="Directory">The id of its data directory.</param>
/// <param name="Epoch">Rises with each start.</param>
/// <param name="ServedEpoch">The last epoch that the broker has stored in its directory. Before that it serves no requests.</param>
/// <param name="IsAlive">Whether it serves, and responds in time.</param>
public sealed record BrokerRecord(Guid Directory, long Epoch, long ServedEpoch, bool IsAlive)
{
    /// <summary>A broker starts.</summary>
    /// <param name="known">What is known of it; null for a new one.</param>
    /// <param name="directory">The id of its data directory.</param>
    /// <param name="directoryEpoch">The epoch that it finds there; 0 if there is none.</param>
    /// <param name="epoch">Its new epoch.</param>
    /// <returns>Its record, and whether the directory has everything that it had.</returns>
    public static (BrokerRecord Record, bool HasItsData) Start(BrokerRecord? known, Guid directory, long directoryEpoch, long epoch)
    {
        bool hasItsData = known is null || (known.Directory == directory && directoryEpoch >= known.ServedEpoch);
        return (new BrokerRecord(directory, epoch, hasItsData ? known?.ServedEpoch ?? 0 : 0, IsAlive: false), hasItsData);
    }

    /// <summary>The broker has stored its epoch in its directory, and responds.</summary>
    public BrokerRecord Serve() => this with { ServedEpoch = Epoch, IsAlive = true };
}
