using Skep.Kafka;

namespace Swarmctl.Streams;

/// <summary>The advice for partitions with one replica. They are healthy, but do not survive the loss of their broker. Pure.</summary>
internal static class SingleReplicas
{
    public const int AdvisedReplicas = 3;

    /// <summary>The command that adds replicas.</summary>
    /// <param name="brokers">The brokers to choose from, in the order of preference; empty if the user must choose.</param>
    public static string Command(string topic, IReadOnlyList<int> brokers) =>
        $"swarmctl streams reassign {topic} --to {(brokers.Count > 0 ? string.Join(',', brokers.Take(AdvisedReplicas)) : "BROKER,...")}";

    /// <summary>A note for <c>streams why</c>; null if the topic needs none, or has no leader to copy from.</summary>
    /// <param name="brokers">The managers' view of the brokers; empty if that is unknown.</param>
    public static string? Note(MetadataTopic topic, IReadOnlyList<BrokerState> brokers)
    {
        MetadataPartition[] single = [.. topic.Partitions.Where(static p => p.ReplicaNodes.Length == 1).OrderBy(static p => p.Index)];
        if (single.Length == 0 || brokers.Count == 0 || topic.Partitions.Any(static p => p.LeaderId < 0))
        {
            return null;
        }
        int holder = single[0].ReplicaNodes[0];
        int[] active =
            [.. brokers.Where(static b => b is { Standing: "Active", IsAlive: true }).Select(static b => b.Id).OrderBy(id => id != holder)];
        bool isWhole = single.Length == topic.Partitions.Length;
        string subject = isWhole ? $"topic {topic.Name}" : $"partition {single[0].Index}";
        string command = Command(topic.Name!, active.Length > 1 ? active : []) + (isWhole ? "" : $" --partition {single[0].Index}");
        string first = active.Length > 1 ? "" : ", start brokers on other nodes (sudo swarmd install --streams 9092), and run";
        return $"Note: {subject} has one replica, so it does not survive the loss of a broker. To add more{first}: {command}";
    }
}
