using System.IO.Compression;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Passing;
using Skep.Pipelines.Running;

namespace Swarmctl.Pipelines;

/// <summary>Implements a pipeline task's access to topics with the Kafka client.</summary>
/// <param name="client">A client that nothing else uses concurrently.</param>
/// <param name="transactionalId">null to write without transactions.</param>
internal sealed class BrokerStreams(KafkaClient client, PipelineDefinition definition, string? transactionalId = null) : IPipelineStreams
{
    // Below the default maximum batch size of a topic.
    private const int BatchBytes = 900_000;
    private const int MinCompressedBytes = 4 * 1024;
    private const short OffsetFetchVersion = 7;
    private const short OffsetCommitVersion = 7;
    private const short Gzip = 1;

    private readonly Dictionary<string, MetadataTopic> _topics = [];
    private readonly TransactionalProducer? _producer = transactionalId is null ? null : new(client, transactionalId);
    private int? _coordinator;

    public bool IsTransactional => _producer is not null;

    public async Task FenceAsync(CancellationToken ct)
    {
        try
        {
            await (_producer?.InitAsync(ct) ?? Task.CompletedTask);
        }
        catch (ProducerFencedException e)
        {
            throw new ReplacedException(e.Message);
        }
    }

    public async Task<int> PartitionsAsync(string topic, CancellationToken ct) =>
        (_topics[topic] = await client.TopicAsync(topic, ct)).Partitions.Length;

    public async Task<IReadOnlyList<FetchedRecords>> FetchAsync(
        string topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct)
    {
        var fetched = new List<FetchedRecords>();
        var stable = new HashSet<int>();
        string? whyNone;
        MetadataTopic known = _topics.TryGetValue(topic, out MetadataTopic? last) ? last : _topics[topic] = await client.TopicAsync(
            topic, ct);
        try
        {
            // A new leader's fetch response has too low a high watermark, so a pipeline would close its windows without the later records.
            // A partition is therefore read only when its leader can return its end offset.
            FoundOffsets ends = await client.Offsets.QueryOnceAsync(OffsetLookup.Only(known, offsets.ContainsKey), OffsetLookup.End, ct);
            whyNone = ends.WhyMissing;
            await foreach (FetchedPartition partition in RecordFetch.ReadAsync(
                client, OffsetLookup.Only(known, ends.Known.ContainsKey), new(offsets), waits: true, ct))
            {
                if (partition.ErrorCode == KafkaError.OffsetOutOfRange)
                {
                    fetched.Add(new FetchedRecords(
                        partition.Index, default, await OffsetAsync(known, partition.Index, OffsetLookup.End, ct),
                        await OffsetAsync(known, partition.Index, OffsetLookup.Beginning, ct)));
                    continue;
                }
                ThrowIfFailed(partition.ErrorCode, $"{topic}, partition {partition.Index}");
                fetched.Add(new FetchedRecords(
                    partition.Index, partition.Records ?? default, Math.Max(partition.HighWatermark, ends.Known[partition.Index])));
                if (partition.LastStableOffset == fetched[^1].End)
                {
                    stable.Add(partition.Index);
                }
            }
        }
        catch
        {
            _topics.Remove(topic);
            throw;
        }
        if (topic == definition.Source && fetched.TrueForAll(static f => f.Batches.IsEmpty))
        {
            // Compaction may have removed a partition's last records. It is idle then, although its end offset is further on.
            fetched = fetched.ConvertAll(f => stable.Contains(f.Partition) ? f with { End = offsets[f.Partition] } : f);
        }
        if (fetched.Count < offsets.Count)
        {
            // The other partitions were read; the next call refreshes the metadata.
            _topics.Remove(topic);
        }
        if (fetched.Count == 0)
        {
            // No fetch has waited, so back off here.
            await Task.Delay(TimeSpan.FromMilliseconds(200), client.Time, ct);
        }
        return fetched.Count > 0 || offsets.Count == 0
            ? fetched
            : throw new IOException(whyNone ?? $"{topic} has no partition {offsets.Keys.Min()}");
    }

    public async Task WriteAsync(
        string topic, IReadOnlyList<KeyValuePair<byte[], byte[]>> records, IReadOnlyList<CommittedText> places, CancellationToken ct)
    {
        if (records.Count > 0)
        {
            long nowMs = client.Time.GetUtcNow().ToUnixTimeMilliseconds();
            await PassAsync(topic, [.. records.Select(record => new PassedRecord(0, nowMs, record.Key, record.Value, []))], ct);
        }
        await CommitAsync(places, ct);
    }

    public async Task PassAsync(string topic, IReadOnlyList<PassedRecord> records, CancellationToken ct)
    {
        // Refreshed each time, since the leader may have changed.
        MetadataTopic known = await client.TopicAsync(topic, ct);
        int count = known.Partitions.Length;
        int PartitionOf(PassedRecord record) => record.Key is { } key ? Partitioner.Of(key, count) : record.SourcePartition % count;
        foreach (IGrouping<int, PassedRecord> partition in records.GroupBy(PartitionOf))
        {
            var batch = new RecordBatchBuilder();
            int bytes = 0;
            foreach (PassedRecord record in partition)
            {
                if (bytes > 0 && bytes + record.Bytes > BatchBytes)
                {
                    known = await SendAsync(known, partition.Key, batch, bytes, ct);
                    (batch, bytes) = (new RecordBatchBuilder(), 0);
                }
                batch.Add(record.TimeMs, OrNull(record.Key), OrNull(record.Value), record.Headers);
                bytes += record.Bytes;
            }
            known = await SendAsync(known, partition.Key, batch, bytes, ct);
        }
    }

    public async Task<IReadOnlyList<CommittedText>> CommittedAsync(CancellationToken ct)
    {
        OffsetFetchResponse response = await SendToCoordinatorAsync<OffsetFetchResponse>(
            new OffsetFetchRequest { GroupId = definition.Group }, OffsetFetchVersion, static a => a.ErrorCode, ct);
        return [.. response.Topics.SelectMany(static t => t.Partitions.Where(static p => p.Offset >= 0).Select(
            p => new CommittedText(t.Name, p.Index, p.Offset, p.Metadata ?? "")))];
    }

    public async Task CommitAsync(IReadOnlyList<CommittedText> places, CancellationToken ct)
    {
        if (_producer is not null)
        {
            TxnCommitTopic[] offsets = [.. places.GroupBy(static p => p.Topic).Select(static t => new TxnCommitTopic
            {
                Name = t.Key,
                Partitions =
                    [.. t.Select(static p => new TxnCommitPartition { Index = p.Partition, Offset = p.Offset, Metadata = p.Text })],
            })];
            await _producer.CommitAsync(definition.Group, offsets, ct);
            return;
        }
        var request = new OffsetCommitRequest
        {
            GroupId = definition.Group,
            Topics = [.. places.GroupBy(static p => p.Topic).Select(static t => new CommitTopic
            {
                Name = t.Key,
                Partitions = [.. t.Select(static p => new CommitPartition { Index = p.Partition, Offset = p.Offset, Metadata = p.Text })],
            })],
        };
        await SendToCoordinatorAsync<OffsetCommitResponse>(
            request, OffsetCommitVersion,
            static a => a.Topics.SelectMany(static t => t.Partitions).FirstOrDefault(static p => p.ErrorCode != 0)?.ErrorCode ?? 0, ct);
    }

    // The coordinator is looked up again after any failure.
    private async Task<TResponse> SendToCoordinatorAsync<TResponse>(
        IKafkaStructure request, short version, Func<TResponse, short> errorOf, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        int broker = _coordinator ?? await client.CoordinatorAsync(definition.Group, ct);
        _coordinator = null;
        TResponse response = await client.SendAsync<TResponse>(broker, request, version, ct);
        ThrowIfFailed(errorOf(response), definition.Group);
        _coordinator = broker;
        return response;
    }

    private Task<MetadataTopic> SendAsync(MetadataTopic topic, int partition, RecordBatchBuilder records, int bytes, CancellationToken ct)
    {
        byte[] batch = bytes > MinCompressedBytes ? records.Build(Gzip, Compress) : records.Build();
        return _producer is null
            ? RecordWriter.SendAsync(client, topic, new() { [partition] = batch }, ct)
            : _producer.WriteAsync(topic, partition, batch, ct);
    }

    private async Task<long> OffsetAsync(MetadataTopic topic, int partition, long timestamp, CancellationToken ct)
    {
        FoundOffsets found = await client.Offsets.QueryOnceAsync(OffsetLookup.Only(topic, p => p == partition), timestamp, ct);
        return found.WhyMissing is { } reason ? throw new IOException(reason) : found.Known[partition];
    }

    // The implicit conversion would turn null into empty bytes.
    private static ReadOnlyMemory<byte>? OrNull(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;

    private static byte[] Compress(byte[] records)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(records);
        }
        return compressed.ToArray();
    }

    // These errors are retriable: they occur while leaders change.
    private static void ThrowIfFailed(short error, string what)
    {
        if (error is KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator or KafkaError.UnknownTopicOrPartition
            or KafkaError.RequestTimedOut or KafkaError.OffsetNotAvailable or KafkaError.ReplicaNotAvailable)
        {
            throw new IOException($"{what}: {KafkaErrors.Text(error)}");
        }
        KafkaErrors.ThrowIfError(error, null, what);
    }
}
