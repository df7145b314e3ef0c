using Skep.Kafka;

namespace Skep.Streams.Storage;

/// <summary>The result of the sequence check for an idempotent producer's batch.</summary>
internal enum SequenceResult
{
    Next,

    /// <summary>The log has it already.</summary>
    Repeated,

    /// <summary>Batches before it are missing.</summary>
    OutOfOrder,

    /// <summary>The producer has a newer epoch.</summary>
    OldEpoch,
}

/// <summary>
/// The last batches of each idempotent producer, so that a batch that is sent twice is stored once. It is derived from the log, so it is
/// the same on all replicas.
/// </summary>
internal sealed class ProducerTable
{
    /// <summary>Clients have at most five requests in flight. One more gives the next sequence if all five are truncated.</summary>
    private const int MaxBatches = 6;

    private Dictionary<long, Producer>? _producers;

    /// <summary>The number of producers.</summary>
    public int Count => _producers?.Count ?? 0;

    public bool Knows(long producer) => _producers?.ContainsKey(producer) == true;

    /// <summary>Compares a batch with those before it.</summary>
    /// <param name="offset">Where the log has it, if it is repeated.</param>
    public SequenceResult Check(in RecordBatch batch, out long offset)
    {
        offset = -1;
        if (batch.ProducerId < 0 || _producers?.TryGetValue(batch.ProducerId, out Producer? producer) != true)
        {
            return SequenceResult.Next;
        }

        if (batch.ProducerEpoch != producer!.Epoch)
        {
            return batch.ProducerEpoch < producer.Epoch ? SequenceResult.OldEpoch
                : batch.BaseSequence == 0 ? SequenceResult.Next : SequenceResult.OutOfOrder;
        }

        int last = Last(batch.BaseSequence, batch.Count);
        foreach (Sent sent in producer.Batches)
        {
            if (sent.First == batch.BaseSequence && sent.Last == last)
            {
                offset = sent.Offset;
                return SequenceResult.Repeated;
            }
        }

        return batch.BaseSequence == Last(producer.Batches[^1].Last, 2) ? SequenceResult.Next : SequenceResult.OutOfOrder;
    }

    /// <summary>Records a batch that is in the log, unless a later one of its producer is known.</summary>
    /// <param name="timestamp">The time from which its producer counts as idle.</param>
    public void Add(in RecordBatch batch, long timestamp)
    {
        if (batch.ProducerId < 0 || batch.IsControl
            || _producers?.GetValueOrDefault(batch.ProducerId)?.Batches[^1].Offset >= batch.BaseOffset)
        {
            return;
        }

        _producers ??= [];
        if (!_producers.TryGetValue(batch.ProducerId, out Producer? producer) || producer.Epoch != batch.ProducerEpoch)
        {
            _producers[batch.ProducerId] = producer = new Producer(batch.ProducerEpoch);
        }

        if (producer.Batches.Count == MaxBatches)
        {
            producer.Batches.RemoveAt(0);
        }

        producer.Batches.Add(new Sent(batch.BaseSequence, Last(batch.BaseSequence, batch.Count), batch.BaseOffset, timestamp));
    }

    /// <summary>Forgets batches at an offset or after it.</summary>
    public void Truncate(long offset) => Remove(p => p.Batches.RemoveAll(b => b.Offset >= offset) > 0 && p.Batches.Count == 0);

    /// <summary>Forgets producers that have written nothing since a time.</summary>
    public void Expire(long timestamp) => Remove(p => p.Batches[^1].Timestamp < timestamp);

    public void Write(KafkaWriter writer)
    {
        writer.Int32(Count);
        foreach ((long id, Producer producer) in _producers ?? [])
        {
            writer.Int64(id);
            writer.Int16(producer.Epoch);
            writer.Int32(producer.Batches.Count);
            foreach (Sent sent in producer.Batches)
            {
                writer.Int32(sent.First);
                writer.Int32(sent.Last);
                writer.Int64(sent.Offset);
                writer.Int64(sent.Timestamp);
            }
        }
    }

    public static ProducerTable Read(ref KafkaReader reader)
    {
        var table = new ProducerTable();
        for (int left = reader.Int32(); left > 0; left--)
        {
            long id = reader.Int64();
            var producer = new Producer(reader.Int16());
            for (int batches = reader.Int32(); batches > 0; batches--)
            {
                producer.Batches.Add(new Sent(reader.Int32(), reader.Int32(), reader.Int64(), reader.Int64()));
            }

            (table._producers ??= [])[id] = producer;
        }

        return table;
    }

    private void Remove(Func<Producer, bool> isOver)
    {
        foreach ((long id, Producer producer) in _producers ?? [])
        {
            if (isOver(producer))
            {
                _producers!.Remove(id);
            }
        }
    }

    // Sequence numbers wrap around to 0.
    private static int Last(int first, int count) => (int)((first + (long)count - 1) & int.MaxValue);

    private readonly record struct Sent(int First, int Last, long Offset, long Timestamp);

    private sealed class Producer(short epoch)
    {
        public short Epoch => epoch;

        public List<Sent> Batches { get; } = new(1);
    }
}
