using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Monitoring;

/// <summary>Counts brokers and partitions by their health, for the status and the metrics alike. Pure.</summary>
internal static class ClusterCounts
{
    /// <summary>A status with the counts that follow from the metadata, and no findings.</summary>
    public static StreamsStatus Of(StreamsMetadata metadata)
    {
        var counts = new StreamsStatus
        {
            Brokers = (uint)metadata.Brokers.Count,
            UnreachableBrokers = (uint)metadata.Brokers.Values.Count(IsUnreachable),
            Topics = (uint)metadata.Topics.Count,
        };
        foreach (Topic topic in metadata.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Length; i++)
            {
                PartitionHealth health = topic.HealthOf(i);
                counts.Partitions++;
                counts.OfflinePartitions += health == PartitionHealth.Offline ? 1u : 0;
                counts.UnderMinIsrPartitions += health == PartitionHealth.UnderMinInSync ? 1u : 0;
                counts.UnderReplicatedPartitions += health is PartitionHealth.UnderMinInSync or PartitionHealth.UnderReplicated ? 1u : 0;
            }
        }

        return counts;
    }

    /// <summary>Whether a broker should serve and does not.</summary>
    public static bool IsUnreachable(Broker broker) => !broker.Record.IsAlive && broker.Standing != BrokerStanding.Removed;
}
