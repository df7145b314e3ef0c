using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Passing;
using Skep.Pipelines.Running;

namespace Skep.Pipelines.Tests;

/// <summary>A mistake in the use of transactions, which the simulation must notice.</summary>
public enum PlantedFault
{
    None,
    PredecessorIsNotFenced,
    AbortedRecordsAreRead,
    OffsetsAreOutsideTheTransaction,
    StableOffsetIsTakenForTheEnd,
    RevisionIsNotChecked,
}

/// <summary>
/// Adds transactions to <see cref="FakeStreams"/>. As with real brokers, a commit makes its offsets visible first, and its records only
/// when the marker arrives.
/// </summary>
internal sealed class TransactionalStreams(FakeStreams topics, PlantedFault fault)
{
    private readonly IPipelineStreams _plain = topics.Connect(static () => false, static () => Task.CompletedTask);
    private readonly Dictionary<string, Client> _owners = [];
    private readonly List<Transaction> _open = [];

    private PlantedFault Fault => fault;

    /// <param name="disturbAsync">Called before and after each request, to delay it or make it fail.</param>
    public IPipelineStreams Connect(string id, Func<Task> disturbAsync) => new Client(this, id, disturbAsync);

    public void WriteMarkers() => End(static t => t.IsCommitted);

    private Transaction Append(Client client, string topic, IReadOnlyList<KeyValuePair<byte[], byte[]>> records)
    {
        _open.Add(new Transaction(client, topic, topics.EndOf(topic, 0)));
        topics.Write(topic, 0, [.. records.Select(static r => (0L, (byte[]?)r.Key, r.Value))]);
        return _open[^1];
    }

    private void End(Predicate<Transaction> which)
    {
        foreach (Transaction transaction in _open.FindAll(which))
        {
            if (!transaction.IsCommitted && fault != PlantedFault.AbortedRecordsAreRead)
            {
                topics.Abort(transaction.Topic, 0, transaction.First);
            }
            topics.Write(transaction.Topic, 0, CommittedBatches.Empty(0, 0));
            _open.Remove(transaction);
        }
    }

    private FetchedRecords StablePart(string topic, FetchedRecords all)
    {
        long stable = _open.Find(t => t.Topic == topic)?.First ?? all.End;
        int length = 0;
        while (RecordBatch.TryRead(all.Batches.Span[length..], out RecordBatch batch) && batch.BaseOffset < stable)
        {
            length += batch.Bytes.Length;
        }
        return all with { Batches = all.Batches[..length], End = fault == PlantedFault.StableOffsetIsTakenForTheEnd ? stable : all.End };
    }

    private sealed record Transaction(Client Client, string Topic, long First)
    {
        public bool IsCommitted { get; set; }
    }

    private sealed class Client(TransactionalStreams brokers, string id, Func<Task> disturbAsync) : IPipelineStreams
    {
        private readonly List<Transaction> _writes = [];
        private bool _hasEpoch;
        private bool _isReady;

        public bool IsTransactional => true;

        private string Id => id;

        private bool IsFenced => _hasEpoch && brokers._owners[id] != this && brokers.Fault != PlantedFault.PredecessorIsNotFenced;

        public async Task FenceAsync(CancellationToken ct)
        {
            await disturbAsync();
            brokers._owners[id] = IsFenced ? throw new ReplacedException("fenced") : this;
            brokers.End(t => t.Client.Id == id);
            _writes.Clear();
            await disturbAsync();
            _hasEpoch = _isReady = true;
        }

        public Task<int> PartitionsAsync(string topic, CancellationToken ct) => ReadAsync(() => brokers._plain.PartitionsAsync(topic, ct));

        public Task<IReadOnlyList<FetchedRecords>> FetchAsync(string topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct) =>
            ReadAsync<IReadOnlyList<FetchedRecords>>(
                async () => [.. (await brokers._plain.FetchAsync(topic, offsets, ct)).Select(f => brokers.StablePart(topic, f))]);

        public async Task<IReadOnlyList<CommittedText>> CommittedAsync(CancellationToken ct) =>
        [
            .. (await ReadAsync(() => brokers._plain.CommittedAsync(ct))).Select(
                c => brokers.Fault == PlantedFault.RevisionIsNotChecked ? c with { Text = c.Text.Split(" revision")[0] } : c),
        ];

        public Task CommitAsync(IReadOnlyList<CommittedText> places, CancellationToken ct) => WriteAsync("", [], places, ct);

        public async Task WriteAsync(
            string topic, IReadOnlyList<KeyValuePair<byte[], byte[]>> records, IReadOnlyList<CommittedText> places, CancellationToken ct)
        {
            Assert.True(_isReady, "a task writes without fencing first, at its start or after a failed write");
            _isReady = false;
            await ArriveAsync();
            _writes.AddRange(records.Count > 0 ? [brokers.Append(this, topic, records)] : []);
            await ArriveAsync();
            _writes.ForEach(static transaction => transaction.IsCommitted = true);
            _writes.Clear();
            if (brokers.Fault == PlantedFault.OffsetsAreOutsideTheTransaction)
            {
                await ArriveAsync();
            }
            await brokers._plain.CommitAsync(places, ct);
            await disturbAsync();
            _isReady = true;
        }

        public async Task PassAsync(string topic, IReadOnlyList<PassedRecord> records, CancellationToken ct)
        {
            await ArriveAsync();
            _writes.Add(brokers.Append(this, topic, [.. records.Select(static r => KeyValuePair.Create(r.Key ?? [], r.Value!))]));
        }

        private async Task ArriveAsync()
        {
            await disturbAsync();
            if (IsFenced)
            {
                throw new IOException("invalid epoch");
            }
        }

        private async Task<T> ReadAsync<T>(Func<Task<T>> readAsync)
        {
            await disturbAsync();
            T result = await readAsync();
            await disturbAsync();
            return result;
        }
    }
}
