using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Real brokers and managers on simulated disks, a simulated network and a simulated clock.</summary>
internal sealed class SimulatedCluster
{
    private SimulatedCluster(int seed, int brokers)
    {
        Scheduler = new Scheduler(seed);
        (Network, Log) = (new Network(Scheduler), new SimulationLog(Scheduler));
        Managers = new SimulatedManagers(Scheduler, Network, Log.For);
        Brokers = [.. Enumerable.Range(1, brokers).Select(id => new SimulatedBroker(this, id))];
    }

    public Scheduler Scheduler { get; }

    public Random Random => Scheduler.Random;

    public Network Network { get; }

    public SimulationLog Log { get; }

    public SimulatedManagers Managers { get; }

    public SimulatedBroker[] Brokers { get; }

    public List<ModelPartition> Partitions { get; } = [];

    public SimulatedBroker this[int broker] => Brokers[broker - 1];

    /// <summary>Runs a test on a new cluster for each of some seeds; SKEP_STREAMS_SEED replays one.</summary>
    public static void ForSeeds(int count, int brokers, Action<SimulatedCluster> test)
    {
        IEnumerable<int> seeds = int.TryParse(Environment.GetEnvironmentVariable("SKEP_STREAMS_SEED"), out int given) ? [given]
            : Seeds.Take(Seeds.For(count, count, 20 * count));
        foreach (int seed in seeds)
        {
            Run(seed, brokers, test);
        }
    }

    public static void Run(int seed, int brokers, Action<SimulatedCluster> test) => Run(new SimulatedCluster(seed, brokers), seed, test);

    /// <summary>
    /// Runs a seed that found a fault when a registration had no confirmation. Two more messages would change its random events.
    /// </summary>
    public static void Replay(int seed, int brokers, Action<SimulatedCluster> test) =>
        Run(new SimulatedCluster(seed, brokers) { Managers = { SkipsStartConfirmation = true } }, seed, test);

    private static void Run(SimulatedCluster cluster, int seed, Action<SimulatedCluster> test)
    {
        try
        {
            foreach (SimulatedBroker broker in cluster.Brokers)
            {
                broker.Start();
                cluster.Until($"{broker.Machine} serves", () => cluster.Managers.Metadata.IsAlive(broker.Id));
                Assert.Equal(StreamsLevel.Supported, cluster.Managers.Metadata.Level);
            }

            test(cluster);
            Assert.Null(cluster.Log.Unexpected);
        }
        catch (Exception e)
        {
            string states = string.Join('\n', cluster.Partitions.Select(static p => p.Describe()));
            throw new InvalidOperationException(
                $"seed {seed}: {e.Message}\n{cluster.Log.Unexpected}\n{states}\n{string.Join('\n', cluster.Log.Lines)}", e);
        }
    }

    /// <summary>Creates a topic with one partition, and segments of a few hundred bytes.</summary>
    public ModelPartition Create(int[] replicas, params (string Name, string Value)[] settings)
    {
        var id = new PartitionId(new Guid(Partitions.Count + 1, 0, 0, new byte[8]), 0);
        var topic = new TopicInfo { Id = Wire.Bytes(id.Topic), Name = $"topic{Partitions.Count + 1}" };
        topic.Settings.Add(settings.ToDictionary(static s => s.Name, static s => s.Value));
        topic.Settings.TryAdd("segment.bytes", $"{Random.Next(300, 3000)}");
        Managers.Propose(new StreamsCommand { Create = new() { Topic = topic, Partitions = { new Replicas { Brokers = { replicas } } } } });
        Until("the topic is created", () => replicas.All(r => this[r].Broker?.Find(id) is not null));
        Partitions.Add(new ModelPartition(this, id));
        Trace(Partitions[^1], null);
        return Partitions[^1];
    }

    /// <summary>A client of one broker, in a process of its own.</summary>
    public SimulatedClient ClientOf(int broker) => new(this, new SimulatedProcess(Scheduler, "client"), () => broker);

    /// <summary>Blocks all traffic between a broker and the other nodes. Clients still reach it.</summary>
    public void CutOff(int broker)
    {
        foreach (string other in Managers.Processes.Select(static p => p.Machine).Concat(Brokers.Select(static b => b.Machine)))
        {
            Network.Block(this[broker].Machine, other);
            Network.Block(other, this[broker].Machine);
        }
    }

    public PartitionState StateOf(PartitionId partition) => Managers.Metadata.Find(partition.Topic)!.Partitions[partition.Index];

    /// <summary>Whether the managers have a broker's report of an active or a resolved fault.</summary>
    public bool Reports(int broker, Kind kind, bool isResolved = false) =>
        Managers.Leader.Service.Reports.FaultsOf(broker)?.Any(f => f.Kind == kind && f.IsResolved == isResolved) == true;

    public void Until(string what, Func<bool> condition, double seconds = 10) =>
        Assert.True(Scheduler.RunUntil(condition, seconds), $"not within {seconds} s: {what}");

    /// <summary>Ends all faults, and starts what does not run.</summary>
    public void Heal()
    {
        Log.Note("all faults end");
        Network.Heal();
        foreach (SimulatedProcess process in Managers.Processes.Concat(Brokers.Select(static b => b.Process)))
        {
            process.Thaw();
        }

        foreach (SimulatedBroker broker in Brokers)
        {
            (broker.Disk.BallastBytes, broker.Disk.Files.CrashIn, broker.Disk.HasFailed) = (0, null, false);
            if (broker.Broker is { HasFailed: true })
            {
                broker.Kill();
            }

            broker.Start();
        }
    }

    /// <summary>
    /// The managers leave the election to the operator if the longest log was salvaged and starts after another. This follows the advice
    /// that keeps the first records, where the status gives it.
    /// </summary>
    public void ElectAsAdvised()
    {
        foreach (ModelPartition partition in Partitions)
        {
            Topic TopicNow() => Managers.Metadata.Find(partition.Id.Topic)!;
            SalvagedLog? Salvaged() => Managers.Leader.Service.Reports.RiskOf(Managers.Metadata, TopicNow(), 0).Salvaged;
            Scheduler.Run(2);
            if (partition.State.Leader != PartitionState.NoLeader || Salvaged() is not { Broker: var broker })
            {
                continue;
            }

            Assert.Contains(
                Managers.Leader.Service.Findings().OfCluster().Findings,
                finding => finding.Text.Contains($"To keep them, stop broker {broker},", StringComparison.Ordinal));
            this[broker].Stop();
            Until("it is fenced", () => !Managers.Metadata.IsAlive(broker));
            Managers.Propose(Managers.Leader.Service.Reports.ElectLongest(Managers.Metadata, TopicNow(), 0)!);
            Until("another one leads", () => partition.State.Leader != PartitionState.NoLeader);
            this[broker].Start();
        }
    }

    private void Trace(ModelPartition partition, PartitionState? known)
    {
        if (partition.State.Version != known?.Version)
        {
            Log.Note(partition.Describe());
        }

        partition.NoteLostRanges();
        partition.NoteLeaderStarts();
        PartitionState state = partition.State;
        Scheduler.After(TimeSpan.FromMilliseconds(20), null, () => Trace(partition, state));
    }
}
