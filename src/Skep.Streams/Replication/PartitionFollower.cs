namespace Skep.Streams.Replication;

/// <summary>A replica that copies the log of one leader. The caller owns the log itself.</summary>
/// <param name="epochs">The epochs of the log.</param>
public sealed class PartitionFollower(int broker, long brokerEpoch, int leaderEpoch, EpochHistory epochs)
{
    /// <summary>The start of a leader that has none of this log's epochs. It accepts a log that ends there only as an empty one.</summary>
    internal long? EndWithoutEpoch { get; set; }

    /// <summary>The request for what comes next.</summary>
    /// <param name="end">The end of the log.</param>
    /// <param name="synced">Up to where it is on disk.</param>
    public ReplicaRequest Next(long end, long synced) => new(broker, brokerEpoch, leaderEpoch, end, synced, LastEpoch(end));

    /// <summary>Whether a response matches the log's current state. If not, it is stale and must be ignored.</summary>
    public bool IsFor(ReplicaResponse response, long end)
    {
        return response.To.LeaderEpoch == leaderEpoch && response.To.BrokerEpoch == brokerEpoch && response.To.End == end
            && response.To.LastEpoch == LastEpoch(end);
    }

    /// <summary>
    /// The offset to truncate to after <see cref="ReplicaResult.Diverges"/>. Never the high watermark: this replica's value is stale, so
    /// committed records may follow it.
    /// </summary>
    public long TruncationOffset(ReplicaResponse response, long end)
    {
        return Math.Min(response.EpochEnd, epochs.EndOf(response.Epoch, end).End);
    }

    private int LastEpoch(long end) => end == EndWithoutEpoch ? EpochHistory.None : epochs.Before(end);
}
