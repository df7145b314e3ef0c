using Skep.Kafka;

namespace Skep.Streams.Metadata;

/// <summary>Which names a new topic may have.</summary>
internal static class TopicName
{
    private const int MaxLetters = 249;

    /// <summary>Why a name is invalid; null if it can.</summary>
    public static Outcome? Refusal(StreamsMetadata now, string name) =>
        now.Find(name) is not null ? new Outcome(KafkaError.TopicAlreadyExists, $"topic '{name}' already exists")
        : name is "" or "." or ".." || name.Length > MaxLetters
            || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ? new Outcome(
                KafkaError.InvalidTopic,
                $"'{name}' is not a valid topic name: expected 1 to {MaxLetters} letters (a to z), digits, '.', '_' or '-'")
        : name.AsSpan().IndexOfAny('.', '_') >= 0 && now.Names.Keys.FirstOrDefault(n => Plain(n) == Plain(name)) is { } similar
            ? new Outcome(KafkaError.InvalidTopic,
                $"'{name}' and the topic '{similar}' differ in '.' and '_' only, which metrics cannot tell apart")
        : null;

    /// <summary>
    /// The same for a client's request, which also cannot take the names of Kafka's internal topics: tools would read an empty topic and
    /// report that there are no groups. The managers' rules do not check this, as released managers do not.
    /// </summary>
    public static Outcome? RefusalForClients(StreamsMetadata now, string name) => Refusal(now, name)
        ?? (name is "__consumer_offsets" or "__transaction_state" or "__share_group_state" or "__cluster_metadata"
            ? new Outcome(
                KafkaError.InvalidTopic,
                $"'{name}' is an internal topic of Kafka, which Skep does not have; swarmctl streams groups and lag show committed offsets")
            : null);

    private static string Plain(string name) => name.Replace('.', '_');
}
