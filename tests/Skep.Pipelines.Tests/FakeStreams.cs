using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Passing;
using Skep.Pipelines.Running;

namespace Skep.Pipelines.Tests;

/// <summary>Topics and a consumer group in memory, whose calls fail as a seed says: before they do anything, or after.</summary>
internal sealed class FakeStreams
{
    private readonly Dictionary<(string Topic, int Partition), List<Batch>> _batches = [];
    private readonly Dictionary<(string Topic, int Partition), CommittedText> _committed = [];
    private readonly Dictionary<string, int> _partitions = [];

    public void Create(string topic, int partitions) => _partitions[topic] = partitions;

    public long EndOf(string topic, int partition) => Of(topic, partition) is [.., var last] ? last.Last + 1 : 0;

    /// <summary>Loses the batches from an offset on, as a broker does whose disk is gone.</summary>
    public void Cut(string topic, int partition, long end) => Of(topic, partition).RemoveAll(b => b.Last >= end);

    public void Write(string topic, int partition, params (long TimeMs, byte[]? Key, byte[] Value)[] records)
    {
        var batch = new RecordBatchBuilder();
        foreach ((long timeMs, byte[]? key, byte[] value) in records)
        {
            batch.Add(timeMs, key is null ? null : (ReadOnlyMemory<byte>?)key, value);
        }
        Write(topic, partition, batch.Build());
    }

    public void Write(string topic, int partition, byte[] batch)
    {
        long offset = EndOf(topic, partition);
        RecordBatch.SetPlace(batch, offset, 0);
        RecordBatch.TryRead(batch, out RecordBatch written);
        Of(topic, partition).Add(new Batch(offset, written.LastOffset, batch));
    }

    /// <summary>Empties the batch at an offset, as the client does with an aborted one.</summary>
    public void Abort(string topic, int partition, long first)
    {
        List<Batch> log = Of(topic, partition);
        int at = log.FindLastIndex(b => b.First == first);
        log[at] = log[at] with { Bytes = CommittedBatches.Empty(first, (int)(log[at].Last - first)) };
    }

    /// <summary>All records of a topic with one partition.</summary>
    public List<(string Key, string Value)> Read(string topic)
    {
        var all = new List<(string, string)>();
        foreach (Batch stored in Of(topic, 0))
        {
            RecordBatch.TryRead(stored.Bytes, out RecordBatch batch);
            var records = new RecordReader(batch.Payload);
            while (records.MoveNext())
            {
                all.Add((System.Text.Encoding.UTF8.GetString(records.Current.Key), System.Text.Encoding.UTF8.GetString(
                    records.Current.Value)));
            }
        }
        return all;
    }

    /// <summary>A client, for instance of one task.</summary>
    /// <param name="fails">Says before and after each call whether it fails.</param>
    /// <param name="pauseAsync">Holds a call up.</param>
    public IPipelineStreams Connect(Func<bool> fails, Func<Task> pauseAsync) => new Client(this, fails, pauseAsync);

    private List<Batch> Of(string topic, int partition) =>
        _batches.TryGetValue((topic, partition), out List<Batch>? found) ? found : _batches[(topic, partition)] = [];

    private sealed record Batch(long First, long Last, byte[] Bytes);

    private sealed class Client(FakeStreams streams, Func<bool> fails, Func<Task> pauseAsync) : IPipelineStreams
    {
        public bool IsTransactional => false;

        public Task FenceAsync(CancellationToken ct) => Task.CompletedTask;

        public Task<int> PartitionsAsync(string topic, CancellationToken ct) => DoAsync(() => streams._partitions[topic]);

        public Task<IReadOnlyList<FetchedRecords>> FetchAsync(
            string topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct) => DoAsync<IReadOnlyList<FetchedRecords>>(
                () => [.. offsets.Select(o => new FetchedRecords(
                    o.Key,
                    streams.Of(topic, o.Key).Where(b => b.Last >= o.Value).Take(3).SelectMany(static b => b.Bytes).ToArray(),
                    streams.EndOf(topic, o.Key),
                    o.Value > streams.EndOf(topic, o.Key) ? 0 : null))]);

        public async Task WriteAsync(
            string topic, IReadOnlyList<KeyValuePair<byte[], byte[]>> records, IReadOnlyList<CommittedText> places, CancellationToken ct)
        {
            if (records.Count > 0)
            {
                await DoAsync(() =>
                {
                    streams.Write(topic, 0, [.. records.Select(static r => (0L, (byte[]?)r.Key, r.Value))]);
                    return true;
                });
            }
            await CommitAsync(places, ct);
        }

        public Task PassAsync(string topic, IReadOnlyList<PassedRecord> records, CancellationToken ct) => throw new NotSupportedException();

        public Task<IReadOnlyList<CommittedText>> CommittedAsync(CancellationToken ct) =>
            DoAsync<IReadOnlyList<CommittedText>>(() => [.. streams._committed.Values]);

        public Task CommitAsync(IReadOnlyList<CommittedText> places, CancellationToken ct) => DoAsync(() =>
        {
            foreach (CommittedText place in places)
            {
                streams._committed[(place.Topic, place.Partition)] = place;
            }
            return true;
        });

        private async Task<T> DoAsync<T>(Func<T> action)
        {
            await pauseAsync();
            if (fails())
            {
                throw new IOException("it does not arrive");
            }
            T result = action();
            return fails() ? throw new IOException("the answer is lost") : result;
        }
    }
}
