using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Brokers;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster;

/// <summary>
/// A compacted partition with an idempotent and two transactional producers, and the model of its committed records. Keys fall out of use,
/// so that later writes do not hide a wrong value. Aborted records have negative values.
/// </summary>
internal sealed class KeyedPartition
{
    private readonly SimulatedCluster _cluster;
    private readonly SortedDictionary<long, KeyedRecord> _committed = [];
    private readonly List<TransactionMarker> _markers = [];
    private readonly Producer[] _producers = [new(0), new(1), new(2)];
    private int _values;

    public KeyedPartition(SimulatedCluster cluster, int[] replicas, params (string Name, string Value)[] settings)
    {
        (string Name, string Value)[] eager =
            [("cleanup.policy", "compact"), ("max.compaction.lag.ms", "2000"), ("delete.retention.ms", "500")];
        (_cluster, Partition) = (cluster, cluster.Create(replicas, [.. settings.UnionBy(eager, static s => s.Name)]));
    }

    public ModelPartition Partition { get; }

    /// <summary>The last record of each key that is not deleted.</summary>
    public KeyedRecord[] Latest => Fold(_committed.Values);

    /// <summary>How many batches the producers gave up, because they were lost before they were committed.</summary>
    public int LostBatches { get; private set; }

    private Random Random => _cluster.Random;

    public PartitionLog LogAt(int broker) => _cluster[broker].Broker!.Data.Get(Partition.Id);

    /// <summary>A client sends a request, or a marker arrives again.</summary>
    public void Work()
    {
        Producer producer = _producers[Random.Next(_producers.Length)];
        switch (Random.Next(10))
        {
            case 0:
                AtALeader(Consume);
                break;
            case 1 when _markers.Count > 0:
                TransactionMarker late = _markers[^Random.Next(1, Math.Min(5, _markers.Count) + 1)];
                AtALeader(replica => replica.AppendMarker(late, TimeSpan.MaxValue, new Write()));
                break;
            default:
                Plan(producer);
                Send(producer);
                break;
        }
    }

    public void Work(int steps)
    {
        for (int i = 0; i < steps; i++)
        {
            Work();
            _cluster.Scheduler.Run(0.03);
        }

        Finish();
    }

    /// <summary>Writes a record in a transaction that the coordinator does not know, and others after it.</summary>
    public void BeginTransactionToAbort()
    {
        PlanBatch(_producers[1], [(0, -1)], isCommitted: false);
        Finish();
        PlanBatch(_producers[0], [(0, 1), (0, 2)], isCommitted: true);
        Finish();
    }

    /// <summary>Keeps a transaction open during an action, and then aborts it.</summary>
    public void DuringATransaction(Action action)
    {
        Producer producer = _producers[1];
        Register(producer);
        _values++;
        PlanBatch(producer, [(0, -_values)], isCommitted: false);
        Finish();
        action();
        PlanMarker(producer, commits: false);
        Finish();
    }

    public void DeleteAllKeys()
    {
        PlanBatch(_producers[0], [.. Latest.Select(static r => (r.Key, (int?)null))], isCommitted: true);
        Finish();
    }

    /// <summary>Every replica has the model's values, and in the end nothing else.</summary>
    public void CheckAllReplicas()
    {
        Finish();
        KeyedRecord[] latest = Latest;
        string Describe(int b) => $"{b}: clean {LogAt(b).Compaction.CleanBefore}, stable {LogAt(b).StableOffset}";
        for (int seconds = 0; ; seconds++)
        {
            _cluster.Scheduler.Run(1);
            int[] replicas = [.. Partition.State.Replicas];
            List<KeyedRecord>[] logs = [.. replicas.Where(Partition.State.InSync.Contains).Select(Read).OfType<List<KeyedRecord>>()];
            Assert.All(logs, log => Assert.Equal(latest, Fold(log)));
            if (logs.Length == replicas.Length && logs.All(latest.SequenceEqual))
            {
                return;
            }

            Assert.True(seconds < 120, $"not all replicas are compacted: {string.Join("; ", replicas.Select(Describe))}");
        }
    }

    /// <summary>The committed records of a replica; null if it does not have all of them now.</summary>
    public List<KeyedRecord>? Read(int broker)
    {
        var records = new List<KeyedRecord>();
        (PartitionLog log, byte[] buffer) = (LogAt(broker), new byte[2000]);
        long offset = log.Start;
        _cluster[broker].Process.Run(() =>
        {
            using var outgoing = Outgoing.Defer();
            while (offset < log.StableOffset
                && log.ReadBatches(offset, log.StableOffset, ref buffer, out long next) is { IsEmpty: false } read)
            {
                records.AddRange(KeyedRecord.Committed(read.Span, log.Transactions.Aborted.Within(offset, next)));
                offset = next;
            }
        });
        return offset == log.End.Offset && offset > _committed.Keys.LastOrDefault(-1) ? records : null;
    }

    private static KeyedRecord[] Fold(IEnumerable<KeyedRecord> records) =>
        [.. records.GroupBy(static r => r.Key).Select(static k => k.Last())
            .Where(static r => r.Value is not null).OrderBy(static r => r.Offset)];

    // Whether a leader has appended the batch, and no replica has it any more.
    private bool IsLost(byte[]? batch, Replica leader)
    {
        PartitionLog? log = _cluster.Brokers.FirstOrDefault(b => b.Broker?.Find(Partition.Id) == leader)?.Broker!.Data.Get(Partition.Id);
        return log is not null && RecordBatch.TryRead(batch, out RecordBatch read)
            && log.Producers.Check(read, out long offset) == SequenceResult.Repeated
            && leader.Missing.Any(range => range.State == MissingState.Lost && range.From <= offset && offset < range.To);
    }

    private void Finish()
    {
        for (int tries = 0; _producers.Any(static p => p.Requests.Count > 0); tries++)
        {
            Assert.True(tries < 600, $"producers are stuck: {string.Join("; ", _producers.Select(static p => p.LastError))}");
            Array.ForEach(_producers, Send);
            _cluster.Scheduler.Run(0.1);
        }
    }

    private void Consume(Replica leader)
    {
        long offset = Random.NextInt64(leader.HighWatermark / 2, leader.HighWatermark + 1);
        Records read = leader.ReadCommitted(offset, Random.Next(50, 4000), -1, isFirst: true, isStableOnly: true);
        foreach (KeyedRecord record in KeyedRecord.Committed(read.Buffer.AsSpan(0, read.Length), read.Aborted ?? []))
        {
            Assert.False(record.Value < 0, $"{record} is aborted, and was read");
            Assert.Equal(_committed.GetValueOrDefault(record.Offset, record), record);
        }
    }

    private void Plan(Producer producer)
    {
        if (producer.Requests.Count > 0)
        {
            return;
        }

        bool commits = !producer.IsTransactional || Random.Next(3) > 0;
        (int, int?) Next() => ((++_values / 6) + Random.Next(12), Random.Next(4) == 0 ? null : commits ? _values : -_values);
        for (int left = Random.Next(1, 4); left > 0; left--)
        {
            PlanBatch(producer, [.. Enumerable.Range(0, Random.Next(1, 5)).Select(_ => Next())], commits);
        }

        if (producer.IsTransactional)
        {
            Register(producer);
            PlanMarker(producer, commits);
        }
    }

    // The model writes its own markers, so that it can delay and repeat them. The coordinator gets one endless transaction per producer,
    // because a leader aborts those that the coordinator does not know, once they have been open for some seconds.
    private void Register(Producer producer)
    {
        // The coordinator's table would not do for this check: a frozen leader applies no command, and a second one fences the producer.
        if (!producer.IsRegistered)
        {
            producer.IsRegistered = true;
            string id = $"producer {producer.Id}";
            var partition = new PartitionKey { Topic = Wire.Bytes(Partition.Id.Topic), Index = Partition.Id.Index };
            _cluster.Managers.Commit(new() { Id = id, Init = new() { UnusedProducerId = producer.Id, TimeoutMs = int.MaxValue } });
            _cluster.Managers.Commit(new() { Id = id, Producer = new() { Id = producer.Id }, Add = new() { Partitions = { partition } } });
        }
    }

    private void PlanMarker(Producer producer, bool commits)
    {
        var marker = new TransactionMarker(producer.Id, 0, commits, 1, Number: _values);
        producer.Requests.Enqueue(new Request((r, result) => r.AppendMarker(marker, TimeSpan.MaxValue, result), _ => _markers.Add(marker)));
    }

    private void PlanBatch(Producer producer, (int Key, int? Value)[] records, bool isCommitted)
    {
        long nowMs = Batches.NowMs + (long)_cluster.Scheduler.Now.TotalMilliseconds;
        byte[] batch = KeyedRecord.Batch(records, nowMs, (KafkaCompression)Random.Next(5), producer.IsTransactional);
        RecordBatch.SetProducer(batch, producer.Id, 0, producer.Sequence);
        producer.Sequence += records.Length;
        producer.Requests.Enqueue(new Request(
            (r, result) => r.Append(batch.ToArray(), -1, TimeSpan.MaxValue, result, guard: r.BeginVerification(producer.Id, 0)),
            offset =>
            {
                foreach (KeyedRecord record in isCommitted ? KeyedRecord.Committed(batch, []) : [])
                {
                    _committed.Add(offset + record.Offset, record with { Offset = offset + record.Offset });
                }
            },
            batch));
    }

    private void Send(Producer producer)
    {
        if (producer.Requests.TryPeek(out Request? request))
        {
            AtALeader(replica => request.Send(replica, new Result(result => _cluster.Scheduler.After(TimeSpan.Zero, null, () =>
            {
                producer.LastError = $"{result.Error} {result.Message}";
                bool isPending = ReferenceEquals(producer.Requests.FirstOrDefault(), request);
                if (isPending && result.Error == 0)
                {
                    producer.Requests.Dequeue().OnAcknowledged(result.BaseOffset);
                }
                else if (isPending && result.Error == KafkaError.StorageError && IsLost(request.Batch, replica))
                {
                    // Its retries are refused until the client gives up. It was never acknowledged, so the model does not have it.
                    // A client would also abort its transaction. This one goes on, so the other batches must still be kept.
                    producer.Requests.Dequeue();
                    LostBatches++;
                }
            }))));
        }
    }

    private void AtALeader(Action<Replica> request) => Partition.AtALeader(request);

    private sealed record Request(Action<Replica, Acknowledgement> Send, Action<long> OnAcknowledged, byte[]? Batch = null);

    private sealed class Producer(long id)
    {
        public long Id => id;

        public bool IsTransactional => id > 0;

        public int Sequence { get; set; }

        public bool IsRegistered { get; set; }

        public string? LastError { get; set; }

        public Queue<Request> Requests { get; } = [];
    }

    private sealed class Result(Action<Acknowledgement> onEnd) : Acknowledgement
    {
        protected override void OnComplete() => onEnd(this);
    }
}
