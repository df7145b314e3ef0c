using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>A broker whose log of a partition starts before another one, and the offset at which it starts.</summary>
internal readonly record struct EarlierStart(long Start, int Broker)
{
    public static void Write(KafkaWriter writer, EarlierStart? earlier)
    {
        writer.Int64(earlier?.Start ?? -1);
        writer.Int32(earlier?.Broker ?? -1);
    }

    public static EarlierStart? Read(ref KafkaReader reader)
    {
        var earlier = new EarlierStart(reader.Int64(), reader.Int32());
        return earlier.Start >= 0 ? earlier : null;
    }
}
