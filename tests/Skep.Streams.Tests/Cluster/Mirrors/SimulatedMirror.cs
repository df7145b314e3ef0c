using System.Buffers;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Mirrors;
using Skep.Streams.Mirrors.Copying;
using Skep.Streams.Storage;
using Skep.Streams.Tests.Brokers;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster.Mirrors;

/// <summary>Runs the real mirror in the managers and brokers of a simulated cluster. Its source has the topic "orders".</summary>
internal sealed class SimulatedMirror
{
    private const string Name = "old";

    private readonly Dictionary<SimulatedProcess, (MirrorSync Sync, MirrorOperations Operations)> _managers = [];
    private readonly Dictionary<SimulatedProcess, MirrorLoop> _loops = [];
    private int _topics;

    private SimulatedMirror(SimulatedCluster cluster)
    {
        (Cluster, Source) = (cluster, new SimulatedSource(cluster.Scheduler));
        Source.Create("orders");
        Attach();
    }

    public SimulatedCluster Cluster { get; }

    public SimulatedSource Source { get; }

    /// <summary>The first partition of "orders" in the source.</summary>
    public SourceLog Orders => Source.Topics["orders"].Logs[0];

    public StreamsMetadata Metadata => Cluster.Managers.Metadata;

    public Topic Copy => Metadata.Find("orders")!;

    public MirrorStatus Status => Manager.Operations.List().Single();

    private (MirrorSync Sync, MirrorOperations Operations) Manager => Attach(Cluster.Managers.Leader);

    public static void Run(Action<SimulatedMirror> test, int seeds = 2) =>
        SimulatedCluster.ForSeeds(seeds, brokers: 3, cluster => test(new SimulatedMirror(cluster)));

    public static string Refusal(Func<MirrorStatus> call) => Assert.Throws<RpcException>(call).Status.Detail;

    public MirrorStatus Create(string[]? topics = null, string password = "hunter2", bool replaces = false)
    {
        var source = new MirrorSource { Servers = { "kafka:9092" }, User = "mirror", Password = password, Mechanism = "SCRAM-SHA-512" };
        return Call(o => o.CreateAsync(new MirrorSpec { Name = Name, Source = source, Topics = { topics ?? [] } }, replaces, default));
    }

    public MirrorStatus Promote() => Call(static o => o.PromoteAsync(Name, default));

    public MirrorStatus Force() => Call(static o => o.ForceAsync(Name));

    public MirrorStatus Remove(bool deletesTopics) => Call(o => o.RemoveAsync(Name, deletesTopics));

    /// <summary>Creates the mirror, and waits until it has copied two batches of 5 records.</summary>
    public void CopyTen()
    {
        Orders.Write(5);
        Orders.Write(5);
        Create();
        CatchUp();
    }

    public void CatchUp() => Cluster.Until(
        "the copy catches up",
        () => Source.Topics["orders"].Logs.Index().All(
            log => Leader(log.Index) is { } copy && copy.HighWatermark == log.Item.Stable && copy.Start == log.Item.Start),
        seconds: 60);

    public Replica? Leader(int index = 0) => Metadata.Find("orders")?.Partitions.ElementAtOrDefault(index) is { Leader: > 0 } state
        && Cluster[state.Leader].Broker?.Find(new PartitionId(Copy.Id, index)) is { Leads: true } replica ? replica : null;

    public CommittedOffset? Offset(int index = 0) => Cluster.Managers.Leader.Service.Groups.Stored
        .GetValueOrDefault(SimulatedSource.Group)?.Offsets.GetValueOrDefault(new PartitionId(Copy.Id, index));

    /// <summary>Reads a copy from its start to its end, as a consumer does.</summary>
    public (long Offset, string Value)[] Read(int index = 0)
    {
        Replica replica = Leader(index)!;
        var read = new List<(long Offset, string Value)>();
        for (long next = replica.Start; next < replica.HighWatermark;)
        {
            Records records = replica.ReadCommitted(next, 1, epoch: -1, isFirst: true);
            Assert.True(RecordBatch.TryRead(records.Buffer.AsSpan(0, records.Length), out RecordBatch batch), $"nothing at offset {next}");
            Assert.Equal((true, -1L, false), (batch.IsIntact, batch.ProducerId, batch.IsTransactional));
            long first = batch.BaseOffset;
            read.AddRange(Batches.Values(batch.Bytes).Select((value, i) => (first + i, value)));
            next = batch.LastOffset + 1;
            ArrayPool<byte>.Shared.Return(records.Buffer!);
        }

        return [.. read.Where(r => r.Offset >= replica.Start)];
    }

    /// <summary>Waits until <c>streams why</c>, <c>cluster status</c>, a log and a metric name a fault.</summary>
    public void Names(string kind, string phrase, string topic = "orders")
    {
        bool IsIn(IEnumerable<StreamsFinding> findings) => findings.Any(f => f.Kind == kind && f.Text.Contains(phrase));
        Cluster.Until(
            $"streams why names {kind}",
            () => IsIn(Cluster.Managers.Leader.Service.Findings().OfTopic(Metadata.Find(topic)!)),
            seconds: 30);
        Assert.True(IsIn(Cluster.Managers.Leader.Service.Findings().OfCluster().Findings));
        Cluster.Until($"a metric counts {kind}", () => MirrorProblem.Kinds.Contains(kind)
            ? MirrorMetrics.Problems(Manager.Sync).Any(m => m.Value == 1 && kind.Equals(m.Tags[1].Value))
            : Cluster.Brokers.Any(b => b.Broker!.Faults.Total(Enum.Parse<BrokerFault.Types.Kind>(kind.Replace("_", ""), true)) > 0));
        Assert.Contains(Cluster.Log.Lines, line => line.Contains(phrase));
    }

    public T AtManager<T>(Func<Task<T>> call)
    {
        Task<T>? task = null;
        Cluster.Scheduler.After(TimeSpan.Zero, Cluster.Managers.Leader.Process, () => task = call());
        Cluster.Until("the call returns", () => task is { IsCompleted: true });
        return task!.GetAwaiter().GetResult();
    }

    private MirrorStatus Call(Func<MirrorOperations, Task<MirrorStatus>> call) => AtManager(() => call(Manager.Operations));

    private void Attach()
    {
        Attach(Cluster.Managers.Leader);
        foreach (SimulatedBroker broker in Cluster.Brokers.Where(b => b.Process.Runs && !_loops.ContainsKey(b.Process)))
        {
            broker.Process.Run(() => _loops[broker.Process] = MirrorCopier.Start(broker.Broker!, Source.DialerOf(broker.Process)));
        }

        Cluster.Scheduler.After(TimeSpan.FromMilliseconds(100), null, Attach);
    }

    private (MirrorSync, MirrorOperations) Attach(SimulatedManagers.Manager manager)
    {
        SimulatedProcess process = manager.Process;
        if (_managers.TryGetValue(process, out (MirrorSync, MirrorOperations) known))
        {
            return known;
        }

        ILogger logger = Cluster.Log.For(process.Machine).CreateLogger("");
        var sync = new MirrorSync(manager.Service, Source.DialerOf(process), process.Time, logger)
        {
            NewTopicId = () => new Guid(++_topics, 1, 1, new byte[8]),
        };
        var operations = new MirrorOperations(
            manager.Service, sync, async c => Assert.Null((await manager.Service.ProposeAsync(c, default)).Message), process.Time, logger);
        manager.Service.MirrorFindings = operations.Findings;
        var workers = new Workers<MirrorSpec>(sync.RunAsync, e => logger.Log(LogLevel.Error, default, "", e, static (s, _) => s));
        process.Run(() => _loops[process] = new MirrorLoop(() => sync.Mirrors, workers, process.Time));
        return _managers[process] = (sync, operations);
    }
}
