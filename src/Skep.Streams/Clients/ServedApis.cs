using Skep.Kafka;

namespace Skep.Streams.Clients;

/// <summary>The supported APIs. Clients choose features by this list, so it contains only what works.</summary>
internal static class ServedApis
{
    private static readonly Dictionary<short, KafkaApi> ByKey = KafkaApis.All.ToDictionary(static a => a.Key);

    /// <summary>The API with a key; null if it is not supported.</summary>
    public static KafkaApi? Find(short key) => ByKey.GetValueOrDefault(key);

    /// <summary>The list for clients. librdkafka compresses only where it finds version 0 of Produce, and never sends it.</summary>
    public static readonly ApiVersionRange[] List =
    [
        .. ByKey.Values.OrderBy(static a => a.Key).Select(static a => new ApiVersionRange
        {
            ApiKey = a.Key,
            MinVersion = a.Key == ApiKeys.Produce ? (short)0 : a.From,
            MaxVersion = a.To,
        }),
    ];
}
