using Skep.Kafka;
using Skep.Streams.Tests.Brokers;

namespace Skep.Streams.Tests.Cluster;

/// <summary>
/// A transactional producer in a process of its own, with connections like librdkafka's. Its transactions include all partitions of the
/// cluster, and an offset of the group that is named like its id. Each call retries, and returns the first error that is final.
/// </summary>
internal sealed class SimulatedProducer
{
    private const byte Transactional = 16;

    private static readonly Task<short> NotNeeded = Task.FromResult<short>(0);

    private readonly SimulatedCluster _cluster;
    private readonly string _id;
    private readonly SimulatedClient _group;
    private readonly SimulatedClient[] _leaders;
    private readonly int[] _sequences;
    private long _producer = -1;
    private short _epoch = -1;

    public SimulatedProducer(SimulatedCluster cluster, string id, double lateShare = 0)
    {
        (_cluster, _id, Process) = (cluster, id, new SimulatedProcess(cluster.Scheduler, $"producer {id}"));
        SimulatedClient To(Func<int> broker) => new(cluster, Process, broker) { LateShare = lateShare };
        (Coordinator, _group) = (To(InTurn(cluster)), To(InTurn(cluster)));
        _leaders = [.. cluster.Partitions.Select(p => To(() => p.State.Leader))];
        _sequences = new int[_leaders.Length];
    }

    public SimulatedProcess Process { get; }

    public SimulatedClient Coordinator { get; }

    public int TimeoutMs { get; init; } = 60_000;

    /// <summary>Whether it speaks transaction version 2, as Java 4 does.</summary>
    public bool IsVersion2 { get; init; }

    public static string TopicOf(int partition) => $"topic{partition + 1}";

    /// <summary>Runs the simulation until a call of this producer has returned.</summary>
    public T Do<T>(Func<SimulatedProducer, Task<T>> call)
    {
        Task<T> task = null!;
        Process.Run(() => task = call(this));
        _cluster.Until("the producer gets a response", () => task.IsCompleted, seconds: 40);
        return task.GetAwaiter().GetResult();
    }

    public async Task<short> InitAsync()
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = _id,
            TransactionTimeoutMs = TimeoutMs,
            ProducerId = _producer,
            ProducerEpoch = _epoch,
        };
        InitProducerIdResponse response = await Coordinator.RetryAsync<InitProducerIdResponse>(4, request, static r => r.ErrorCode);
        (_producer, _epoch) = (response.ProducerId, response.ProducerEpoch);
        Array.Clear(_sequences);
        return response.ErrorCode;
    }

    public Task<short> AddPartitionsAsync() => AddPartitionsAsync(_leaders.Select(static (_, i) => TopicOf(i)));

    public Task<short> AddPartitionsAsync(IEnumerable<string> topics) => IsVersion2 ? NotNeeded : CallAsync<AddPartitionsToTxnResponse>(
        Coordinator,
        new AddPartitionsToTxnRequest
        {
            TransactionalId = _id,
            ProducerId = _producer,
            ProducerEpoch = _epoch,
            Topics = [.. topics.Select(static t => new TxnTopic { Name = t, Partitions = [0] })],
        },
        static r => r.Topics[0].Partitions[0].ErrorCode);

    public Task<short> ProduceAsync(int partition, string value) =>
        CallAsync<ProduceResponse>(_leaders[partition], Produce(partition, value), static r => r.Responses[0].Partitions[0].ErrorCode);

    public Task<short> AddGroupAsync() => IsVersion2 ? NotNeeded : CallAsync<AddOffsetsToTxnResponse>(
        Coordinator,
        new AddOffsetsToTxnRequest { TransactionalId = _id, ProducerId = _producer, ProducerEpoch = _epoch, GroupId = _id },
        static r => r.ErrorCode);

    public Task<short> CommitOffsetAsync(long offset, string member = "") =>
        CallAsync<TxnOffsetCommitResponse>(_group, Offset(offset, member), static r => r.Topics[0].Partitions[0].ErrorCode);

    public async Task<short> EndAsync(bool commit)
    {
        EndTxnResponse response =
            await Coordinator.RetryAsync<EndTxnResponse>(VersionOf(EndTxnResponse.Api), End(commit), static r => r.ErrorCode);
        if (IsVersion2 && response.ErrorCode == 0)
        {
            (_producer, _epoch) = (response.ProducerId, response.ProducerEpoch);
            Array.Clear(_sequences);
        }

        return response.ErrorCode;
    }

    public async Task<OffsetPartition> FetchOffsetAsync(bool waits = true) => (await _group.RetryAsync<OffsetFetchResponse>(
        7,
        new OffsetFetchRequest { GroupId = _id, RequireStable = true, Topics = [new OffsetsTopic { Name = TopicOf(0), Partitions = [0] }] },
        r => waits ? r.Topics[0].Partitions[0].ErrorCode : r.ErrorCode)).Topics[0].Partitions[0];

    public Action DelayProduce(int partition, string value) =>
        _leaders[partition].Abandon<ProduceResponse>(VersionOf(ProduceResponse.Api), Produce(partition, value));

    public Action DelayOffset(long offset) =>
        _group.Abandon<TxnOffsetCommitResponse>(VersionOf(TxnOffsetCommitResponse.Api), Offset(offset, member: ""));

    public Action DelayEnd(bool commit) => Coordinator.Abandon<EndTxnResponse>(VersionOf(EndTxnResponse.Api), End(commit));

    // Any broker first, and the next one after each failure. Random choices could pick a frozen one until the test's time is up.
    private static Func<int> InTurn(SimulatedCluster cluster)
    {
        int? index = null;
        return () =>
        {
            index = (index + 1 ?? cluster.Random.Next(cluster.Brokers.Length)) % cluster.Brokers.Length;
            return index.Value + 1;
        };
    }

    private async Task<short> CallAsync<T>(SimulatedClient client, IKafkaStructure request, Func<T, short> errorOf)
        where T : class, IKafkaMessage<T> => errorOf(await client.RetryAsync(VersionOf(T.Api), request, errorOf));

    private short VersionOf(KafkaApi api) => (IsVersion2, api.Key) switch
    {
        (false, _) => 3,
        (true, ApiKeys.Produce) => 12,
        _ => 5,
    };

    private EndTxnRequest End(bool commit) =>
        new() { TransactionalId = _id, ProducerId = _producer, ProducerEpoch = _epoch, Committed = commit };

    private TxnOffsetCommitRequest Offset(long offset, string member) => new()
    {
        TransactionalId = _id,
        GroupId = _id,
        MemberId = member,
        ProducerId = _producer,
        ProducerEpoch = _epoch,
        Topics = [new TxnCommitTopic { Name = TopicOf(0), Partitions = [new TxnCommitPartition { Offset = offset }] }],
    };

    private ProduceRequest Produce(int partition, string value)
    {
        byte[] batch =
            Batches.Changed(Batches.Numbered(_producer, _epoch, _sequences[partition]++, value), static b => b[22] |= Transactional);
        return new()
        {
            TransactionalId = _id,
            Acks = -1,
            TimeoutMs = 3_000,
            Topics = [new ProduceTopic { Name = TopicOf(partition), Partitions = [new ProducePartition { Records = batch }] }],
        };
    }
}
