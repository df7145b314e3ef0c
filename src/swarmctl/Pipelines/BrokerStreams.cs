using System.IO.Compression;
using Skep.Kafka;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary>The brokers as a pipeline's task uses them.</summary>
/// <param name="run">The connections, which nobody else uses at the same time.</param>
/// <param name="definition">The pipeline.</param>
internal sealed class BrokerStreams(StreamsRun run, PipelineDefinition definition) : IPipelineStreams
{
    // The largest batch that a topic takes, unless it says otherwise.
    private const int BatchBytes = 900_000;
    private const int WorthPacking = 4 * 1024;
    private const short OffsetFetchVersion = 7;
    private const short OffsetCommitVersion = 7;
    private const short Gzip = 1;

    private readonly Dictionary<string, MetadataTopic> _topics = [];
    private int? _coordinator;

    public async Task<int> PartitionsAsync(string topic, CancellationToken ct) =>
        (_topics[topic] = await run.TopicAsync(topic, ct)).Partitions.Length;

    public async Task<IReadOnlyList<FetchedRecords>> FetchAsync(
        string topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct)
    {
        var fetched = new List<FetchedRecords>();
        string? whyNone;
        MetadataTopic known = _topics.TryGetValue(topic, out MetadataTopic? last) ? last : _topics[topic] = await run.TopicAsync(topic, ct);
        try
        {
            // A new leader's answer to a fetch has too low a high watermark, and a pipeline would end its windows without the records
            // behind it. So a partition is read only when its leader can name its end.
            FoundOffsets ends = await run.Offsets.AskOnceAsync(OffsetLookup.Only(known, offsets.ContainsKey), OffsetLookup.End, ct);
            whyNone = ends.WhyMissing;
            await foreach (FetchedPartition partition in RecordFetch.ReadAsync(
                run, OffsetLookup.Only(known, ends.Known.ContainsKey), new(offsets), waits: true, ct))
            {
                if (partition.ErrorCode == KafkaError.OffsetOutOfRange)
                {
                    fetched.Add(new FetchedRecords(
                        partition.Index, default, await OffsetAsync(known, partition.Index, OffsetLookup.End, ct),
                        await OffsetAsync(known, partition.Index, OffsetLookup.Beginning, ct)));
                    continue;
                }
                CheckPassing(partition.ErrorCode, $"{topic}, partition {partition.Index}");
                fetched.Add(new FetchedRecords(
                    partition.Index, partition.Records ?? default, Math.Max(partition.HighWatermark, ends.Known[partition.Index])));
            }
        }
        catch
        {
            _topics.Remove(topic);
            throw;
        }
        if (fetched.Count < offsets.Count)
        {
            // The others have been read; the next call asks who leads.
            _topics.Remove(topic);
        }
        if (fetched.Count == 0)
        {
            // Where there is nothing to wait for, nor to read.
            await Task.Delay(TimeSpan.FromMilliseconds(200), run.Around.Time, ct);
        }
        return fetched.Count > 0 || offsets.Count == 0
            ? fetched
            : throw new IOException(whyNone ?? $"{topic} has no partition {offsets.Keys.Min()}");
    }

    public async Task WriteAsync(string topic, IReadOnlyList<KeyValuePair<byte[], byte[]>> records, CancellationToken ct)
    {
        // Asked each time, since its leader may have changed.
        MetadataTopic known = await run.TopicAsync(topic, ct);
        foreach (IGrouping<int, KeyValuePair<byte[], byte[]>> partition in records.GroupBy(
            r => Partitioner.Of(r.Key, known.Partitions.Length)))
        {
            var batch = new RecordBatchBuilder();
            int bytes = 0;
            foreach ((byte[] key, byte[] value) in partition)
            {
                if (bytes > 0 && bytes + value.Length > BatchBytes)
                {
                    known = await SendAsync(known, partition.Key, batch, bytes, ct);
                    (batch, bytes) = (new RecordBatchBuilder(), 0);
                }
                batch.Add(run.Around.Time.GetUtcNow().ToUnixTimeMilliseconds(), key, value);
                bytes += key.Length + value.Length;
            }
            known = await SendAsync(known, partition.Key, batch, bytes, ct);
        }
    }

    public async Task<IReadOnlyList<CommittedText>> CommittedAsync(CancellationToken ct)
    {
        OffsetFetchResponse answer = await AskCoordinatorAsync<OffsetFetchResponse>(
            new OffsetFetchRequest { GroupId = definition.Group }, OffsetFetchVersion, static a => a.ErrorCode, ct);
        return [.. answer.Topics.SelectMany(static t => t.Partitions.Where(static p => p.Offset >= 0).Select(
            p => new CommittedText(t.Name, p.Index, p.Offset, p.Metadata ?? "")))];
    }

    public async Task CommitAsync(IReadOnlyList<CommittedText> places, CancellationToken ct)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = definition.Group,
            Topics = [.. places.GroupBy(static p => p.Topic).Select(static t => new CommitTopic
            {
                Name = t.Key,
                Partitions = [.. t.Select(static p => new CommitPartition { Index = p.Partition, Offset = p.Offset, Metadata = p.Text })],
            })],
        };
        await AskCoordinatorAsync<OffsetCommitResponse>(
            request, OffsetCommitVersion,
            static a => a.Topics.SelectMany(static t => t.Partitions).FirstOrDefault(static p => p.ErrorCode != 0)?.ErrorCode ?? 0, ct);
    }

    // After any fault it is asked for anew.
    private async Task<TResponse> AskCoordinatorAsync<TResponse>(
        IKafkaStructure request, short version, Func<TResponse, short> errorOf, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        int broker = _coordinator ?? await run.CoordinatorAsync(definition.Group, ct);
        _coordinator = null;
        TResponse answer = await run.AskAsync<TResponse>(broker, request, version, ct);
        CheckPassing(errorOf(answer), definition.Group);
        _coordinator = broker;
        return answer;
    }

    private async Task<MetadataTopic> SendAsync(
        MetadataTopic topic, int partition, RecordBatchBuilder batch, int bytes, CancellationToken ct) => await RecordWriter.SendAsync(
            run, topic, new() { [partition] = bytes > WorthPacking ? batch.Build(Gzip, Pack) : batch.Build() }, ct);

    private async Task<long> OffsetAsync(MetadataTopic topic, int partition, long timestamp, CancellationToken ct)
    {
        FoundOffsets found = await run.Offsets.AskOnceAsync(OffsetLookup.Only(topic, p => p == partition), timestamp, ct);
        return found.WhyMissing is { } reason ? throw new IOException(reason) : found.Known[partition];
    }

    private static byte[] Pack(byte[] records)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            gzip.Write(records);
        }
        return packed.ToArray();
    }

    // While leaders change, the same request works a moment later.
    private static void CheckPassing(short error, string what)
    {
        if (error is KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator or KafkaError.UnknownTopicOrPartition
            or KafkaError.RequestTimedOut or KafkaError.OffsetNotAvailable or KafkaError.ReplicaNotAvailable)
        {
            throw new IOException($"{what}: {KafkaErrors.Text(error)}");
        }
        StreamsRun.Check(error, null, what);
    }
}
