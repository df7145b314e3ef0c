using Skep.Kafka;

namespace Skep.Streams.Groups;

/// <summary>Reads which topics a consumer subscribes to, from the metadata that it sends when it joins.</summary>
internal static class Subscription
{
    /// <summary>The protocol type of consumers. Other groups, such as those of Connect's workers, have other metadata.</summary>
    public const string ProtocolType = "consumer";

    /// <summary>The topics of some members; null if the metadata of one is not a subscription.</summary>
    public static HashSet<string>? TopicsOf(IEnumerable<V1.GroupMember> members)
    {
        var topics = new HashSet<string>();
        try
        {
            foreach (V1.GroupProtocol protocol in members.SelectMany(static m => m.Protocols))
            {
                // Every version begins with the topics. What follows differs after a restart: owned partitions and the generation.
                var reader = new KafkaReader(protocol.Metadata.Memory);
                reader.Int16();
                for (int count = reader.Int32(); count > 0; count--)
                {
                    topics.Add(reader.Text(isFlexible: false));
                }
            }
        }
        catch (KafkaFormatException)
        {
            return null;
        }

        return topics;
    }
}
