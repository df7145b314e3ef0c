using System.Buffers.Binary;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Replication;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Brokers;

namespace Skep.Streams.Tests.Cluster;

/// <summary>The clients of a partition, and the model of its log: every record that was acknowledged or read.</summary>
internal sealed class ModelPartition(SimulatedCluster cluster, PartitionId id)
{
    private readonly SortedDictionary<long, Record> _known = [];
    private readonly Dictionary<int, long> _offsets = [];

    // Batches that were corrupted and declared lost before anybody saw them. A journal's replay may bring one back after its retry.
    private readonly HashSet<(long From, long To)> _lostUnseen = [];
    private int _values;
    private long _mayDeleteBefore;
    private long _deletedBefore;
    private long _highestLeaderStart;

    // The idempotent producer's batch, until it is acknowledged.
    private (long Id, int Sequence, byte[]? Batch, int Tries) _producer = (1, 0, null, 0);

    public PartitionId Id => id;

    public PartitionState State => cluster.StateOf(id);

    public int Acknowledged { get; private set; }

    public short LastError { get; private set; }

    /// <summary>Whether retention may delete any segment.</summary>
    public bool Expires { get; set; }

    /// <summary>Whether new batches have timestamps; null for some of them.</summary>
    public bool? HasTimestamps { get; set; }

    /// <summary>The offset after the last record that is known.</summary>
    public long End => _known.Count == 0 ? 0 : _known.Keys.Last() + 1;

    private Random Random => cluster.Random;

    /// <summary>The offsets are lost on all replicas, so that consumers may skip them.</summary>
    public void Lose(long from, long to) => Array.ForEach([.. _known.Keys.Where(o => o >= from && o < to)], o => _known.Remove(o));

    /// <summary>Sends a batch to a broker that believes to lead.</summary>
    public void Produce() => Send(NewBatch(), static _ => { });

    /// <summary>Sends the idempotent producer's next batch, or the last one again.</summary>
    public void ProduceOnce()
    {
        if (_producer.Tries > 200)
        {
            _producer = (_producer.Id + 1, 0, null, 0);
        }

        byte[] batch = _producer.Batch ??= Batches.Changed(NewBatch(), b =>
        {
            BinaryPrimitives.WriteInt64BigEndian(b.AsSpan(43), _producer.Id);
            BinaryPrimitives.WriteInt16BigEndian(b.AsSpan(51), 0);
            BinaryPrimitives.WriteInt32BigEndian(b.AsSpan(53), _producer.Sequence);
        });
        _producer.Tries++;
        Send([.. batch], count => _producer = _producer.Batch == batch ? (_producer.Id, _producer.Sequence + count, null, 0) : _producer);
    }

    /// <summary>Writes batches one after the other, each until it is acknowledged.</summary>
    public void Write(int batches, double withinSeconds = 10)
    {
        for (int i = 0; i < batches; i++)
        {
            int sequence = _producer.Sequence;
            cluster.Until(
                $"{id} takes a write",
                () =>
                {
                    if (_producer.Sequence <= sequence)
                    {
                        sequence = Math.Min(sequence, _producer.Sequence);
                        ProduceOnce();
                    }

                    return _producer.Sequence > sequence;
                },
                withinSeconds);
        }
    }

    /// <summary>Reads from a broker that believes to lead, from any offset and with any size.</summary>
    public void Consume() => AtALeader(replica =>
    {
        bool isCurrent = replica.State!.LeaderEpoch == State.LeaderEpoch;

        // Retention may delete a segment of skipped offsets, which has no records.
        bool isSkipped = replica.Start <= State.MinNextOffset && !_known.Keys.Any(o => o >= _mayDeleteBefore && o < replica.Start);
        Assert.True(
            Expires || replica.Start <= _mayDeleteBefore || isSkipped, $"{id} starts at {replica.Start}, and nobody deleted so much");
        Assert.True(!isCurrent || replica.Start >= _deletedBefore, $"{id} starts at {replica.Start}: deleted records are back");
        Assert.True(!isCurrent || replica.End >= End, $"{id} ends at {replica.End} at its leader, and had {End} records");
        long offset = Random.NextInt64(replica.Start, Math.Max(replica.Start, replica.HighWatermark));
        for (int reads = Random.Next(1, 6); reads > 0; reads--)
        {
            offset = Check(offset, replica.ReadCommitted(offset, Random.Next(50, 4000), -1, isFirst: true));
        }

        // Without an epoch, a consumer that knows an old one would reset its offset.
        int epoch = Random.Next(replica.State.LeaderEpoch + 1);
        Assert.InRange(replica.EndOf(epoch, -1).Epoch, replica.IsIsolated ? -1 : 0, epoch);
    });

    public void Move(params int[] target) => cluster.Managers.Propose(new()
    {
        Move = new() { Partition = new() { Topic = Streams.Metadata.Wire.Bytes(id.Topic) }, Target = { target } },
    });

    public void DeleteRecords() => AtALeader(replica =>
    {
        long before = replica.Start + Random.NextInt64(((replica.HighWatermark - replica.Start) / 4) + 1);
        _mayDeleteBefore = Math.Max(_mayDeleteBefore, before);
        replica.WaitForDeletion(replica.Delete(before).Start, TimeSpan.MaxValue, new Result(result =>
        {
            // An eligible replica that is away does not hear of it.
            bool isCertain = result.Error == 0 && replica.State!.InSync.Length > 1;
            _deletedBefore = isCertain ? Math.Max(_deletedBefore, before) : _deletedBefore;
        }));
    });

    /// <summary>Reads from the leader's start to its high watermark.</summary>
    /// <returns>The offset at which the consumer stands then.</returns>
    public long ConsumeAll()
    {
        Replica leader = cluster[State.Leader].Broker!.Find(id)!;
        return ReadAll(cluster[State.Leader], leader.Start, o => leader.ReadCommitted(o, 1000, -1, isFirst: true));
    }

    /// <summary>Waits until all replicas are in sync and whole, and checks that each has exactly the model's records.</summary>
    public void CheckAllReplicas()
    {
        cluster.Until(
            $"all replicas of {id} are in sync, and have all records",
            () => State is { IsMoving: false } state && state.InSync.Length == state.Replicas.Length
                && state.Replicas.All(r => IsWhole(cluster[r], state)),
            seconds: 60);
        Replica leader = cluster[State.Leader].Broker!.Find(id)!;
        Assert.Equal(leader.End, ConsumeAll());
        Consume();
        cluster[State.Leader].Process.Run(() => CheckTimes(leader));
    }

    /// <summary>Notes the ranges that a replica has declared lost, and of which no client has seen a record.</summary>
    public void NoteLostRanges()
    {
        foreach (SimulatedBroker broker in cluster.Brokers)
        {
            MissingRange[] missing = broker.Broker?.Find(id) is { HasMissing: true } replica ? replica.Missing : [];
            _lostUnseen.UnionWith(missing
                .Where(range => range.State == MissingState.Lost && !_known.Keys.Any(known => known >= range.From && known < range.To))
                .Select(static range => (range.From, range.To)));
        }
    }

    /// <summary>Notes what the leaders have deleted, since one may fail before its followers or a client learn of it.</summary>
    public void NoteLeaderStarts()
    {
        foreach (SimulatedBroker broker in cluster.Brokers)
        {
            if (broker.Broker?.Find(id) is { Leads: true } leader)
            {
                _highestLeaderStart = Math.Max(_highestLeaderStart, leader.Start);
            }
        }
    }

    public string Describe() => $"topic{id.Topic.ToByteArray()[0]}: leader {State.Leader} in epoch {State.LeaderEpoch}, "
        + $"replicas [{string.Join(',', State.Replicas)}], "
        + $"in sync [{string.Join(',', State.InSync)}], eligible [{string.Join(',', State.Eligible)}], "
        + $"suspect [{string.Join(',', State.Suspect)}], model to {End}, last error {LastError}; "
        + string.Join("; ", cluster.Brokers.Select(b => b.Broker?.Find(id) is { } r
            ? $"{b.Machine} {r.Start}..{r.HighWatermark}..{r.End} {r.Refusal} {string.Join(' ', r.Missing.AsEnumerable())}" : b.Machine));

    private bool IsWhole(SimulatedBroker broker, PartitionState state)
    {
        if (broker.Broker?.Find(id) is not { } replica || replica.MatchedState?.LeaderEpoch != state.LeaderEpoch
            || cluster[state.Leader].Broker?.Find(id) is not { } leader || replica.HighWatermark != leader.End
            || replica.Start < leader.Start)
        {
            return false;
        }

        // Reading it finds what the scrubber has not found yet.
        broker.Process.Run(() =>
        {
            using var outgoing = Outgoing.Defer();
            for (long? offset = 0; offset is { } at;)
            {
                offset = replica.Scrub(at, long.MaxValue, 10_000).Next;
            }
        });
        if (replica.Missing.Any(static m => m.State != MissingState.Lost))
        {
            return false;
        }

        long next = ReadAll(broker, replica.Start, o => replica.ReadForRepair(state.LeaderEpoch, o, long.MaxValue));
        Assert.True(Math.Max(next, replica.Start) >= End, $"{broker.Machine} has {id} up to {next}, and the model up to {End}");
        return true;
    }

    private long ReadAll(SimulatedBroker broker, long offset, Func<long, Records> read)
    {
        broker.Process.Run(() =>
        {
            using var outgoing = Outgoing.Defer();
            while (Check(offset, read(offset)) is var next && next > offset)
            {
                offset = next;
            }
        });
        return offset;
    }

    private void CheckTimes(Replica leader)
    {
        KeyValuePair<long, Record>[] kept = [.. _known.Where(r => r.Key >= leader.Start && r.Value.Timestamp >= 0)];
        long[] times = [0, .. Enumerable.Range(0, kept.Length > 0 ? 20 : 0).Select(_ => kept[Random.Next(kept.Length)].Value.Timestamp)];
        foreach (long time in times)
        {
            long first = kept.Where(r => r.Value.Timestamp >= time).Select(static r => r.Key).FirstOrDefault(-1);
            Assert.Equal(first, leader.FindOffset(time, -1).Offset);
        }

        Assert.Equal(kept.Length == 0 ? -1 : kept.MaxBy(static r => r.Value.Timestamp).Key, leader.FindOffset(-3, -1).Offset);
    }

    // Returns where the consumer continues.
    private long Check(long offset, Records read)
    {
        for (ReadOnlySpan<byte> bytes = read.Buffer.AsSpan(0, read.Length); !bytes.IsEmpty;)
        {
            Assert.True(RecordBatch.TryRead(bytes, out RecordBatch batch) && batch.IsIntact, $"{id} serves a corrupt batch at {offset}");
            (long from, long to) = (offset, batch.Count == 0 ? batch.LastOffset + 1 : batch.BaseOffset);
            if (to > from && IsLostAfterExpiry(from, to))
            {
                Lose(from, to);
            }

            bool skips = to > from && _known.Keys.Any(known => known >= from && known < to && !WasLostUnseen(known));
            Assert.False(skips, $"{id} skips a record from {from} to {to}");

            Learn(batch, batch.BaseOffset);
            offset = batch.LastOffset + 1;
            bytes = bytes[batch.Bytes.Length..];
        }

        return offset;
    }

    // Each replica applies retention by itself, so the last one to do so has the only copy, which may be corrupt. A replica that
    // is added later copies it with that gap. The replicas that have deleted the records may be down or removed by then.
    private bool IsLostAfterExpiry(long from, long to)
    {
        Replica[] replicas = [.. State.Replicas.Select(broker => cluster[broker].Broker?.Find(id)).OfType<Replica>()];
        Replica[] holders = [.. replicas.Where(replica => replica.Start < to && replica.End > from)];
        bool wasDeleted = _highestLeaderStart >= to || replicas.Any(replica => replica.Start >= to);

        // A salvage forgets the gaps, until their offsets are read again.
        foreach (Replica holder in wasDeleted ? holders.Where(replica => !Covers(replica.Missing)) : [])
        {
            holder.Scrub(from, to, maxBytes: 1);
        }

        return wasDeleted && holders.Any(replica => Covers(replica.Missing.Where(static range => range.State == MissingState.Lost)))
            && holders.All(replica => Covers(replica.Missing));

        bool Covers(IEnumerable<MissingRange> ranges) =>
            ranges.Sum(range => Math.Max(0, Math.Min(range.To, to) - Math.Max(range.From, from))) == to - from;
    }

    private void Learn(in RecordBatch batch, long baseOffset)
    {
        var records = new RecordReader(BatchCodec.Decompress(batch, int.MaxValue).Span);
        while (records.MoveNext())
        {
            long offset = baseOffset + records.Current.OffsetDelta;
            var record = new Record(BitConverter.ToInt32(records.Current.Value), batch.BaseTimestamp + records.Current.TimestampDelta);
            Assert.True(_known.TryAdd(offset, record) || _known[offset] == record, $"{id} had {_known[offset]} at {offset}, now {record}");
            _offsets.TryAdd(record.Value, offset);

            // A replica that has started its log over does not know the batches that were deleted before, as in Kafka.
            long other = _offsets[record.Value];
            long first = Math.Min(other, offset);
            bool isRetryOfUnknown = batch.ProducerId >= 0 && (first < _highestLeaderStart || WasLostUnseen(first));
            Assert.True(other == offset || isRetryOfUnknown, $"{id} has {record} twice: at {other} and {offset}");
        }
    }

    private bool WasLostUnseen(long offset) => _lostUnseen.Any(range => range.From <= offset && offset < range.To);

    // Batches of uneven sizes: some are compressed, some have no timestamps, and some are too long for the journal.
    private byte[] NewBatch()
    {
        var builder = new RecordBatchBuilder();
        bool hasTimes = HasTimestamps ?? Random.Next(5) > 0;
        for (int left = Random.Next(1, 5); left > 0; left--)
        {
            byte[] value = new byte[sizeof(int) + Random.Next(Random.Next(8) == 0 ? 600 : 30)];
            Random.NextBytes(value);
            BitConverter.TryWriteBytes(value, ++_values);
            builder.Add(hasTimes ? Batches.NowMs + (long)cluster.Scheduler.Now.TotalMilliseconds - Random.Next(500) : -1, null, value);
        }

        return Random.Next(4) > 0 ? builder.Build()
            : builder.Build((short)KafkaCompression.Snappy, static records => BatchCodec.Compress(KafkaCompression.Snappy, records));
    }

    private void Send(byte[] bytes, Action<int> onAcknowledged) => AtALeader(replica => replica.Append(
        bytes, acks: -1, TimeSpan.MaxValue, new Result(result =>
        {
            LastError = result.Error;
            if (result.Error == 0)
            {
                // Checked outside the broker, which would catch the exception.
                cluster.Scheduler.After(TimeSpan.Zero, null, () =>
                {
                    RecordBatch.TryRead(bytes, out RecordBatch batch);
                    _lostUnseen.RemoveWhere(range => range.From <= result.BaseOffset && result.BaseOffset < range.To);
                    Learn(batch, result.BaseOffset);
                    Acknowledged++;
                    onAcknowledged(batch.Count);
                });
            }
        })));

    public void AtALeader(Action<Replica> request)
    {
        SimulatedBroker[] leaders = [.. cluster.Brokers.Where(b => b.Process.Runs && b.Broker?.Find(id) is { Leads: true })];
        if (leaders.Length > 0 && leaders[Random.Next(leaders.Length)] is var broker)
        {
            _highestLeaderStart = Math.Max(_highestLeaderStart, broker.Broker!.Find(id)!.Start);
            broker.Process.Run(() =>
            {
                using var outgoing = Outgoing.Defer();
                try
                {
                    request(broker.Broker!.Find(id)!);
                }
                catch (Exception e) when (e is IOException or Skep.Simulation.SimulatedCrashException
                    && (broker.Process.IsDead || broker.Broker!.HasFailed || broker.Broker.Data.Space.IsFull))
                {
                    // The client's connection is closed.
                }
            });
        }
    }

    private readonly record struct Record(int Value, long Timestamp);

    private sealed class Result(Action<Acknowledgement> onEnd) : Acknowledgement
    {
        protected override void OnComplete() => onEnd(this);
    }
}
