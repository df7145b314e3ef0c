namespace Skep.Streams.Replication;

/// <summary>A follower's fetch request for the records after its log end.</summary>
/// <param name="Broker">The follower.</param>
/// <param name="LeaderEpoch">The epoch of the leader that it follows.</param>
/// <param name="End">The end of its log, where the next record goes.</param>
/// <param name="Synced">Up to where its log is on disk; -1 if it asks to be left out of the in-sync replicas.</param>
/// <param name="LastEpoch">The epoch of its last record.</param>
public sealed record ReplicaRequest(int Broker, long BrokerEpoch, int LeaderEpoch, long End, long Synced, int LastEpoch)
{
    /// <summary>The start of its log on disk. A follower of Skep 0.2.0 does not send it, and is not waited for.</summary>
    internal long LogStart { get; init; } = long.MaxValue;

    /// <summary>The high watermark that it knows; -1 until it has had a response in this epoch.</summary>
    internal long HighWatermark { get; init; } = long.MaxValue;

    /// <summary>Whether the leader must verify checksums. A follower that does so itself requests this only after a mismatch.</summary>
    internal bool WantsVerification { get; init; } = true;

    /// <summary>Whether its disk is full, so that it takes no records.</summary>
    internal bool IsFull { get; init; }

    /// <summary>The offset below which it no longer needs tombstones and markers.</summary>
    internal long ExpiredBefore { get; init; }

    /// <summary>The offset below which no replica needs them, as far as it has heard.</summary>
    internal long PurgeableBefore { get; init; } = long.MaxValue;

    /// <summary>Whether it is of Skep 0.2.0, and cannot repair a placeholder.</summary>
    internal bool IsVersion1 { get; init; }
}

/// <summary>The result of a follower's fetch.</summary>
public enum ReplicaResult
{
    /// <summary>The records after the follower's end, if there are any.</summary>
    Records,

    /// <summary>The follower has records that the leader does not have, and truncates them.</summary>
    Diverges,

    /// <summary>Leader and follower are in different epochs. The one with the lower epoch waits for new metadata.</summary>
    OtherEpoch,
}

/// <summary>A leader's response.</summary>
/// <param name="To">The request, which the follower compares with its log: responses may be late.</param>
/// <param name="Result">What to do.</param>
/// <param name="HighWatermark">Up to where records are committed.</param>
/// <param name="Epoch">For <see cref="ReplicaResult.Diverges"/>, the latest epoch that both may have.</param>
/// <param name="EpochEnd">Where that epoch ends at the leader.</param>
public sealed record ReplicaResponse(ReplicaRequest To, ReplicaResult Result, long HighWatermark, int Epoch = 0, long EpochEnd = 0);
