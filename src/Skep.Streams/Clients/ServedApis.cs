using Skep.Kafka;
using Skep.Streams.Metadata;

namespace Skep.Streams.Clients;

/// <summary>The supported APIs. Clients choose features by this list, so it contains only what works at the cluster's level.</summary>
internal static class ServedApis
{
    private static readonly Dictionary<short, KafkaApi> ByKey = KafkaApis.All.ToDictionary(static a => a.Key);

    private static readonly short[] OfFourthLevel =
        [ApiKeys.ConsumerGroupHeartbeat, ApiKeys.ConsumerGroupDescribe, ApiKeys.DescribeClientQuotas, ApiKeys.AlterClientQuotas];

    private static readonly (string Name, short Version)[] Features = [("group.version", 1), ("transaction.version", 2)];

    private static readonly ApiVersionsResponse AtFourthLevel = new()
    {
        ApiKeys = [.. ByKey.Values.OrderBy(static a => a.Key).Select(static a => Range(a, a.To))],
        SupportedFeatures =
            [.. Features.Select(static f => new SupportedFeature { Name = f.Name, MinVersion = 1, MaxVersion = f.Version })],
        FinalizedFeaturesEpoch = StreamsLevel.Fourth,
        FinalizedFeatures =
            [.. Features.Select(
                static f => new FinalizedFeature { Name = f.Name, MinVersionLevel = f.Version, MaxVersionLevel = f.Version })],
    };

    // This lists the requests of transaction version 2 too. A producer that learns of the feature keeps its connections, and would mix
    // both versions otherwise.
    private static readonly ApiVersionsResponse BelowFourthLevel = new()
    {
        ApiKeys = [.. ByKey.Values.Where(static a => !OfFourthLevel.Contains(a.Key)).OrderBy(static a => a.Key)
            .Select(static a => Range(a, a.To))],
    };

    /// <summary>The API with a key; null if it is not supported.</summary>
    public static KafkaApi? Find(short key) => ByKey.GetValueOrDefault(key);

    /// <summary>The list for clients. Do not change it.</summary>
    public static ApiVersionsResponse At(int level) => level >= StreamsLevel.Fourth ? AtFourthLevel : BelowFourthLevel;

    // librdkafka compresses only where it finds version 0 of Produce, and never sends it.
    private static ApiVersionRange Range(KafkaApi api, short to) =>
        new() { ApiKey = api.Key, MinVersion = api.Key == ApiKeys.Produce ? (short)0 : api.From, MaxVersion = to };
}
