using Skep.Kafka;
using Skep.Streams.Tests.Brokers;

namespace Skep.Streams.Tests.Cluster.Mirrors;

/// <summary>A partition as Kafka keeps it, with transactions, gaps and leader epochs. It is also the model for its copy.</summary>
internal sealed class SourceLog
{
    private readonly List<Entry> _entries = [];
    private readonly Dictionary<long, long> _open = [];
    private readonly List<(long Producer, long First, long Marker)> _aborted = [];
    private readonly List<(int Epoch, long Start)> _epochs = [(100, 0)];
    private int _written;

    public int Leader { get; private set; }

    public int Epoch => _epochs[^1].Epoch;

    public long Start { get; set; }

    public long End { get; private set; }

    public long Stable => _open.Values.DefaultIfEmpty(End).Min();

    /// <summary>What a consumer with read_committed gets from an offset, also if it has been deleted since.</summary>
    public (long Offset, string Value)[] Committed(long from) =>
    [
        .. _entries.Where(e => e.First < Stable && !_aborted.Any(a => a.Producer == e.Producer && a.First <= e.First && e.First < a.Marker))
            .SelectMany(static e => e.Values.Select((value, i) => (Offset: e.First + i, value))).Where(r => r.Offset >= from),
    ];

    /// <param name="transaction">The id of a transactional producer; null for idempotent producer 1.</param>
    /// <param name="gap">Offsets before the batch that compaction has removed.</param>
    public void Write(int count, long? transaction = null, long gap = 0)
    {
        End += gap;
        string[] values = [.. Enumerable.Range(0, count).Select(_ => $"record {_written++}")];
        if (transaction is { } producer)
        {
            _open.TryAdd(producer, End);
        }

        Add(transaction ?? 1, values, flags: transaction is null ? 0 : 16);
    }

    public void EndTransaction(long producer, bool commits)
    {
        if (_open.Remove(producer, out long first))
        {
            _aborted.AddRange(commits ? [] : [(producer, first, End)]);
            Add(producer, [], flags: 48);
        }
    }

    /// <summary>From now on it has no leader epochs, like some other implementations of Kafka's protocol.</summary>
    public void OmitEpochs() => _epochs.Add((-1, End));

    public void Elect(int leader)
    {
        Leader = leader;
        _epochs.Add((Epoch + 1, End));
    }

    public void Truncate(long end)
    {
        End = end;
        _entries.RemoveAll(e => e.First >= end);
    }

    public void FlipBitOfLastBatch() => _entries[^1].Bytes[^2] ^= 1;

    public short Refusal(int broker, int epoch) =>
        broker != Leader ? KafkaError.NotLeader : epoch is not -1 && epoch != Epoch ? KafkaError.FencedLeaderEpoch : (short)0;

    public long EndOf(int epoch) => _epochs.Where(e => e.Epoch > epoch).Select(static e => e.Start).FirstOrDefault(End);

    /// <summary>A few batches from the one around the offset, and a part of the next.</summary>
    public FetchedPartition Fetch(int broker, FetchPartition request, bool isCommitted, Random random)
    {
        long offset = request.FetchOffset;
        short error = Refusal(broker, request.CurrentLeaderEpoch);
        if (error != 0 || offset < Start || offset > End)
        {
            return new FetchedPartition { Index = request.Index, ErrorCode = error != 0 ? error : KafkaError.OffsetOutOfRange };
        }

        Entry[] due = [.. _entries.Where(e => e.End > offset && e.First < (isCommitted ? Stable : End)).Take(8)];
        return new FetchedPartition
        {
            Index = request.Index,
            HighWatermark = End,
            LastStableOffset = Stable,
            LogStartOffset = Start,
            Records = due.SelectMany(static e => e.Bytes).Take(due.Length == 0 ? 0 : due[0].Bytes.Length + random.Next(600)).ToArray(),
            AbortedTransactions = [.. _aborted.Where(a => isCommitted && a.Marker >= offset).Select(
                static a => new AbortedTransaction { ProducerId = a.Producer, FirstOffset = a.First })],
        };
    }

    private void Add(long producer, string[] values, int flags)
    {
        byte[] batch = Batches.Changed(Batches.Numbered(producer, 0, 0, values is [] ? ["marker"] : values), b => b[22] = (byte)flags);
        RecordBatch.SetPlace(batch, End, Epoch);
        _entries.Add(new Entry(End, End + Math.Max(1, values.Length), producer, values, batch));
        End = _entries[^1].End;
    }

    private sealed record Entry(long First, long End, long Producer, string[] Values, byte[] Bytes);
}
