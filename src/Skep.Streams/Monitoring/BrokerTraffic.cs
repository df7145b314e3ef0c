using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Skep.Kafka;
using Skep.Streams.Metadata;

namespace Skep.Streams.Monitoring;

/// <summary>Counts what clients write to a broker and read from it. Only the first batch of a topic allocates.</summary>
/// <param name="metadata">Returns which topics are deleted.</param>
internal sealed class BrokerTraffic(Func<StreamsMetadata> metadata)
{
    private const int MinTopicsToPrune = 100;

    private readonly ConcurrentDictionary<Guid, TopicTraffic> _topics = [];
    private int _pruneAt = MinTopicsToPrune;

    /// <summary>Records the duration of each request; null while the broker has no metrics.</summary>
    public Histogram<double>? Durations { get; set; }

    /// <summary>The topics that still exist, with their counts.</summary>
    public IEnumerable<(string Name, TopicTraffic Traffic)> Topics()
    {
        StreamsMetadata now = metadata();
        foreach ((Guid id, TopicTraffic traffic) in _topics)
        {
            if (now.Find(id) is { } topic)
            {
                yield return (topic.Name, traffic);
            }
        }
    }

    /// <summary>The counts of a topic.</summary>
    public TopicTraffic Of(Guid topic) => _topics.TryGetValue(topic, out TopicTraffic? known) ? known : Add(topic);

    /// <summary>Records the time from reading a request to writing its response.</summary>
    public void Responded(KafkaApi api, TimeSpan duration) =>
        Durations?.Record(duration.TotalSeconds, new KeyValuePair<string, object?>("api", api.Name));

    private TopicTraffic Add(Guid topic)
    {
        if (_topics.Count >= _pruneAt)
        {
            foreach (Guid deleted in _topics.Keys.Where(metadata().Deleted.Contains))
            {
                _topics.TryRemove(deleted, out _);
            }

            _pruneAt = Math.Max(MinTopicsToPrune, 2 * _topics.Count);
        }

        return _topics.GetOrAdd(topic, static _ => new TopicTraffic());
    }
}
