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

/// <summary>A producer of a partition. A field that is unknown or does not apply is -1.</summary>
/// <param name="TransactionStart">The first offset of its open transaction.</param>
/// <param name="TransactionTimestamp">The time of that transaction's first batch.</param>
internal readonly record struct ProducerState(
    long ProducerId, short Epoch, int LastSequence, long LastTimestamp, int CoordinatorEpoch, long TransactionStart,
    long TransactionTimestamp);

/// <summary>A <see cref="TransactionMarker"/> in the log.</summary>
internal readonly record struct LoggedMarker(short Epoch, int CoordinatorEpoch, long Number, long Offset, long Timestamp);

/// <summary>
/// The last batches and markers of each producer, so that one that is sent twice is stored once. It is derived from the log, so it is the
/// same on all replicas.
/// </summary>
internal sealed class ProducerTable
{
    /// <summary>How long an idle producer is remembered.</summary>
    public const long ExpiryMs = TimeSpan.MillisecondsPerDay;

    /// <summary>Clients have at most five requests in flight. One more gives the next sequence if all five are truncated.</summary>
    private const int MaxBatches = 6;

    /// <summary>A transaction's marker and one that fences its producer may both be truncated.</summary>
    private const int MaxMarkers = 3;

    private Dictionary<long, Producer>? _producers;

    /// <summary>The number of producers.</summary>
    public int Count => _producers?.Count ?? 0;

    public bool Knows(long producer) => _producers?.ContainsKey(producer) == true;

    public IEnumerable<long> Ids => _producers?.Keys ?? Enumerable.Empty<long>();

    /// <summary>A producer's latest epoch; -1 if it is unknown.</summary>
    public short EpochOf(long producer) => Find(producer)?.Epoch ?? -1;

    public long? LastBatchOffset(long producer) => Find(producer)?.LastBatch?.Offset;

    public LoggedMarker? LastMarker(long producer) => Find(producer)?.LastMarker;

    /// <summary>A producer's marker at an offset; null unless it is among its latest.</summary>
    public LoggedMarker? MarkerAt(long producer, long offset) =>
        Find(producer)?.Markers.Where(m => m.Offset == offset).Cast<LoggedMarker?>().FirstOrDefault();

    /// <summary>Whether a new replica needs the batch or marker at an offset to recognize what its producer sends again.</summary>
    public bool Needs(long producer, long offset) =>
        Find(producer) is { } known && (known.LastMarker?.Offset == offset || known.Batches.Exists(b => b.Offset == offset));

    /// <summary>A producer, without its transaction.</summary>
    public ProducerState Describe(long producer) => Find(producer) is { } known
        ? new(producer, known.Epoch, known.LastBatch is { } last && last.Epoch == known.Epoch ? last.Last : -1, known.Timestamp,
            known.LastMarker?.CoordinatorEpoch ?? -1, -1, -1)
        : new(producer, -1, -1, -1, -1, -1, -1);

    /// <summary>Compares a batch with those before it.</summary>
    /// <param name="offset">Where the log has it, if it is repeated.</param>
    public SequenceResult Check(in RecordBatch batch, out long offset)
    {
        offset = -1;
        if (batch.ProducerId < 0 || _producers?.TryGetValue(batch.ProducerId, out Producer? producer) != true)
        {
            return SequenceResult.Next;
        }

        if (batch.ProducerEpoch < producer!.Epoch)
        {
            return SequenceResult.OldEpoch;
        }

        if (batch.ProducerEpoch != producer.LastBatch?.Epoch)
        {
            return batch.BaseSequence == 0 || producer.LastBatch is null ? SequenceResult.Next : SequenceResult.OutOfOrder;
        }

        int last = Last(batch.BaseSequence, batch.Count);
        foreach (Sent sent in producer.Batches)
        {
            if (sent.Epoch == batch.ProducerEpoch && sent.First == batch.BaseSequence && sent.Last == last)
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
        if (batch.ProducerId < 0)
        {
            return;
        }

        Producer producer = FindOrAdd(batch.ProducerId);
        if (TransactionMarker.Of(batch) is { } marker)
        {
            if (!(producer.LastMarker?.Offset >= batch.BaseOffset))
            {
                var logged = new LoggedMarker(marker.ProducerEpoch, marker.CoordinatorEpoch, marker.Number, batch.BaseOffset, timestamp);
                Push(producer.Markers, logged, MaxMarkers);
            }
        }
        else if (!(producer.LastBatch?.Offset >= batch.BaseOffset))
        {
            // Compaction lowers a batch's count, but keeps its offsets.
            int last = Last(batch.BaseSequence, batch.LastOffsetDelta + 1);
            Push(producer.Batches, new Sent(batch.ProducerEpoch, batch.BaseSequence, last, batch.BaseOffset, timestamp), MaxBatches);
        }
    }

    /// <summary>Forgets batches and markers at an offset or after it, and so the epochs that they began.</summary>
    public void Truncate(long offset) => Remove((_, producer) =>
    {
        producer.Batches.RemoveAll(b => b.Offset >= offset);
        producer.Markers.RemoveAll(m => m.Offset >= offset);
        return producer.Batches.Count + producer.Markers.Count == 0;
    });

    /// <summary>Forgets producers that have written nothing since a time, and have no open transaction.</summary>
    public void Expire(long timestamp, TransactionIndex transactions) =>
        Remove((id, producer) => producer.Timestamp < timestamp && !transactions.Open.ContainsKey(id));

    /// <summary>Writes the batches of each producer's last epoch, as Skep 0.2.0 reads them.</summary>
    public void Write(KafkaWriter writer)
    {
        KeyValuePair<long, Producer>[] producers = [.. _producers?.Where(static p => p.Value.Batches.Count > 0) ?? []];
        writer.Int32(producers.Length);
        foreach ((long id, Producer producer) in producers)
        {
            List<Sent> batches = producer.Batches.FindAll(b => b.Epoch == producer.Batches[^1].Epoch);
            writer.Int64(id);
            writer.Int16(batches[0].Epoch);
            writer.Int32(batches.Count);
            foreach (Sent sent in batches)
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
            (Producer producer, short epoch) = (table.FindOrAdd(reader.Int64()), reader.Int16());
            for (int batches = reader.Int32(); batches > 0; batches--)
            {
                producer.Batches.Add(new Sent(epoch, reader.Int32(), reader.Int32(), reader.Int64(), reader.Int64()));
            }
        }

        return table;
    }

    public void WriteMarkers(KafkaWriter writer)
    {
        writer.Int32(_producers?.Values.Sum(static p => p.Markers.Count) ?? 0);
        foreach ((long id, Producer producer) in _producers ?? [])
        {
            foreach (LoggedMarker marker in producer.Markers)
            {
                writer.Int64(id);
                writer.Int16(marker.Epoch);
                writer.Int32(marker.CoordinatorEpoch);
                writer.Int64(marker.Number);
                writer.Int64(marker.Offset);
                writer.Int64(marker.Timestamp);
            }
        }
    }

    public void ReadMarkers(ref KafkaReader reader)
    {
        for (int left = reader.Int32(); left > 0; left--)
        {
            Producer producer = FindOrAdd(reader.Int64());
            producer.Markers.Add(new LoggedMarker(reader.Int16(), reader.Int32(), reader.Int64(), reader.Int64(), reader.Int64()));
        }
    }

    private static void Push<T>(List<T> latest, T item, int maxCount)
    {
        if (latest.Count == maxCount)
        {
            latest.RemoveAt(0);
        }

        latest.Add(item);
    }

    private Producer? Find(long id) => _producers?.GetValueOrDefault(id);

    private Producer FindOrAdd(long id) => Find(id) ?? ((_producers ??= [])[id] = new Producer());

    private void Remove(Func<long, Producer, bool> isOver)
    {
        foreach ((long id, Producer producer) in _producers ?? [])
        {
            if (isOver(id, producer))
            {
                _producers!.Remove(id);
            }
        }
    }

    // Sequence numbers wrap around to 0.
    private static int Last(int first, int count) => (int)((first + (long)count - 1) & int.MaxValue);

    private readonly record struct Sent(short Epoch, int First, int Last, long Offset, long Timestamp);

    private sealed class Producer
    {
        public List<Sent> Batches { get; } = new(1);

        public List<LoggedMarker> Markers { get; } = [];

        public Sent? LastBatch => Batches is [.., var last] ? last : null;

        public LoggedMarker? LastMarker => Markers is [.., var last] ? last : null;

        public short Epoch => Math.Max(LastBatch?.Epoch ?? short.MinValue, LastMarker?.Epoch ?? short.MinValue);

        public long Timestamp => Math.Max(LastBatch?.Timestamp ?? -1, LastMarker?.Timestamp ?? -1);
    }
}
