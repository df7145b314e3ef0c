using Skep.Kafka;

namespace Skep.Streams.Tests.Cluster;

/// <summary>
/// An exactly-once application. Each transaction writes the group's offset to all partitions and commits the next one, so consumers must
/// read 0, 1, 2 and so on, from the same transactions in every partition. Several instances may run at once.
/// </summary>
internal sealed class CountingApplication(SimulatedCluster cluster, string id, double lateShare)
{
    private readonly List<(SimulatedProcess Process, Task Running)> _instances = [];
    private readonly CommittedReader[] _readers = [.. cluster.Partitions.Select((_, i) => new CommittedReader(cluster, i))];
    private readonly HashSet<string> _requested = [];
    private readonly HashSet<string> _acknowledged = [];
    private int _transactions;

    /// <summary>Called before each request with the number of its step.</summary>
    public Action<int> BeforeStep { get; set; } = static _ => { };

    public bool IsVersion2 { get; init; }

    public int Commits => _acknowledged.Count;

    /// <summary>The latest instance.</summary>
    public SimulatedProcess Process => _instances[^1].Process;

    /// <summary>Starts another instance if the latest is dead, frozen or fenced.</summary>
    public void KeepRunning()
    {
        if (_instances is [] or [.., { Process.Runs: false } or { Running.IsCompleted: true }])
        {
            var producer = new SimulatedProducer(cluster, id, lateShare) { TimeoutMs = 8_000, IsVersion2 = IsVersion2 };
            producer.Process.Run(() => _instances.Add((producer.Process, RunAsync(producer))));
        }
    }

    public void Thaw() => _instances.ForEach(static i => i.Process.Thaw());

    public void Kill() => _instances.ForEach(static i => i.Process.Kill(isSilent: false));

    public void Commit(int count)
    {
        int wanted = Commits + count;
        cluster.Until($"{id} commits", seconds: 40, condition: () =>
        {
            KeepRunning();
            return Commits >= wanted;
        });
    }

    /// <summary>Checks what consumers have read, and what new ones read. All applications must be dead.</summary>
    public void Check()
    {
        Assert.All(_instances, static i => Assert.Null(i.Running.Exception));
        cluster.Scheduler.Run(1);
        cluster.Until("all transactions end", () => cluster.Managers.Leader.Service.Transactions.Table.Active.IsEmpty, seconds: 30);
        long offset = new SimulatedProducer(cluster, id).Do(static p => p.FetchOffsetAsync()).Offset;
        string[][] read = [.. _readers.Concat(_readers.Select((_, i) => new CommittedReader(cluster, i)))
            .Select(r => r.ReadToEnd().Where(v => v.Split(' ')[0] == id).ToArray())];

        Assert.All(read, values => Assert.Equal(read[0], values));
        Assert.Equal(Enumerable.Range(0, (int)offset).Select(static n => $"{n}"), read[0].Select(static v => v.Split(' ')[1]));
        Assert.Empty(read[0].Except(_requested));
        Assert.Empty(_acknowledged.Except(read[0]));
        Assert.DoesNotContain(cluster.Log.Lines, static l => l.Contains("the coordinator does not know", StringComparison.Ordinal));
    }

    private async Task RunAsync(SimulatedProducer producer)
    {
        short error = await producer.InitAsync();
        while (error == 0)
        {
            error = await TransactAsync(producer, Math.Max(0, (await producer.FetchOffsetAsync()).Offset));
        }

        // Clients cannot recover from most errors, so no fault may cause any but these.
        short[] ofTimeouts = IsVersion2 ? [KafkaError.TransactionAbortable] : [];
        Assert.Contains(error, (short[])[KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch, .. ofTimeouts]);
    }

    private async Task<short> TransactAsync(SimulatedProducer producer, long offset)
    {
        string value = $"{id} {offset} in transaction {++_transactions}";
        bool commits = cluster.Random.Next(4) > 0;
        Func<Task<short>>[] steps =
        [
            producer.AddPartitionsAsync,
            .. _readers.Select((_, i) => (Func<Task<short>>)(() => producer.ProduceAsync(i, value))),
            producer.AddGroupAsync,
            () => producer.CommitOffsetAsync(offset + 1),
            () =>
            {
                _requested.UnionWith(commits ? [value] : []);
                return producer.EndAsync(commits);
            },
        ];
        for (int i = 0; i < steps.Length; i++)
        {
            BeforeStep(i);
            if (await steps[i]() is not 0 and var error)
            {
                return error;
            }
        }

        _acknowledged.UnionWith(commits ? [value] : []);
        return 0;
    }
}
