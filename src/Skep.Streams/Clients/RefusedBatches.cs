using Skep.Kafka;

namespace Skep.Streams.Clients;

/// <summary>
/// The batches of idempotent producers that one connection has recently refused with a retriable error. A partition accepts any sequence
/// number from a producer that it does not know, so the next batch in flight would overtake such a batch, which is then never stored.
/// </summary>
internal sealed class RefusedBatches
{
    private const int MaxCount = 10_000;

    // Clients have given up a request in flight by then.
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private Dictionary<Key, (int Sequence, TimeSpan At)>? _first;

    /// <summary>Whether the producer has yet to repeat an earlier batch for this partition.</summary>
    public bool HasOneBefore(ProduceTopic topic, int index, in RecordBatch batch, TimeSpan now) =>
        _first?.TryGetValue(KeyOf(topic, index, batch), out (int Sequence, TimeSpan At) first) == true
        && first.Sequence != batch.BaseSequence && now - first.At < Lifetime;

    /// <summary>Records what became of a batch.</summary>
    public void Note(ProduceTopic topic, ProducePartition partition, short error, TimeSpan now)
    {
        ReadOnlySpan<byte> records = (partition.Records ?? default).Span;
        if (!(error == 0 ? _first?.Count > 0 : IsRetriable(error))
            || !RecordBatch.TryReadHeader(records, out _) || !RecordBatch.TryRead(records, out RecordBatch batch) || batch.ProducerId < 0)
        {
            return;
        }

        if (error == 0)
        {
            _first!.Remove(KeyOf(topic, partition.Index, batch));
        }
        else if (!HasOneBefore(topic, partition.Index, batch, now))
        {
            _first = _first is null or { Count: MaxCount } ? [] : _first;
            _first[KeyOf(topic, partition.Index, batch)] = (batch.BaseSequence, now);
        }
    }

    private static bool IsRetriable(short error) => error is KafkaError.UnknownTopicOrPartition or KafkaError.UnknownTopicId
        or KafkaError.NotLeader or KafkaError.LeaderNotAvailable or KafkaError.NotEnoughReplicas or KafkaError.StorageError;

    // A client chooses the name, which may be 32 KB long. If two hashes are equal, a batch is merely retried.
    private static Key KeyOf(ProduceTopic topic, int index, in RecordBatch batch) =>
        new(batch.ProducerId, batch.ProducerEpoch, HashCode.Combine(topic.Name, topic.TopicId), index);

    private readonly record struct Key(long Producer, short Epoch, int TopicHash, int Index);
}
