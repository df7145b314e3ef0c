namespace Skep.Kafka.Client;

/// <summary>The offsets that partition leaders returned, and the error for each partition without one.</summary>
/// <param name="Topic">The topic, with the leaders that were queried last.</param>
/// <param name="Known">The offset of each partition whose leader returned one.</param>
/// <param name="Missing">The Kafka error code of each other partition.</param>
public sealed record FoundOffsets(MetadataTopic Topic, Dictionary<int, long> Known, Dictionary<int, short> Missing)
{
    /// <summary>Names the first missing partition and the reason; null if none is missing.</summary>
    public string? WhyMissing
    {
        get
        {
            if (Missing.Count == 0)
            {
                return null;
            }
            int first = Missing.Keys.Min();
            string others = Missing.Count > 1 ? $" and {Missing.Count - 1} more" : "";
            return $"{Topic.Name}, partition {first}{others}: {KafkaErrors.Text(Missing[first])}; see swarmctl streams why {Topic.Name}";
        }
    }

    /// <summary>The offsets, for callers that need all of them.</summary>
    /// <exception cref="KafkaException">One is missing.</exception>
    public Dictionary<int, long> All() => WhyMissing is { } reason ? throw new KafkaException(reason) : Known;
}
