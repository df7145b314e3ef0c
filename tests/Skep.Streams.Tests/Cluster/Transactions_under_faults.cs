namespace Skep.Streams.Tests.Cluster;

/// <summary>Exactly-once applications on the real brokers and coordinator. SKEP_STREAMS_SEED replays a run.</summary>
[Slow]
public sealed class Transactions_under_faults
{
    private const int Steps = 6;

    private static readonly Dictionary<string, Action<SimulatedCluster, CountingApplication>> Faults = new()
    {
        ["a leader is killed"] = static (cluster, _) => ALeader(cluster).Kill(),
        ["a leader loses power"] = static (cluster, _) => ALeader(cluster).LosePower(),
        ["a leader freezes"] = static (cluster, _) => ALeader(cluster).Process.Freeze(),
        ["the coordinator freezes"] = static (cluster, _) => cluster.Managers.Leader.Process.Freeze(),
        ["the coordinator is killed"] = static (cluster, _) =>
        {
            // A simulated manager does not restart, so only one may die.
            if (cluster.Managers.Processes.All(static p => !p.IsDead))
            {
                cluster.Managers.Leader.Process.Kill(isSilent: false);
            }
        },
        ["the producer is killed"] = static (_, application) => application.Process.Kill(isSilent: false),
        ["the producer freezes"] = static (_, application) => application.Process.Freeze(),
    };

    public static TheoryData<string, bool> FaultNames => [.. Faults.Keys.SelectMany(static name => new[] { (name, false), (name, true) })];

    [Theory]
    [MemberData(nameof(FaultNames))]
    public void Are_atomic_whichever_step_a_fault_interrupts(string fault, bool isVersion2)
    {
        foreach (int interrupted in Enumerable.Range(0, Steps))
        {
            SimulatedCluster.ForSeeds(1, brokers: 3, cluster =>
            {
                cluster.Create([1, 2, 3]);
                cluster.Create([2, 3, 1]);
                var application = new CountingApplication(cluster, "a", lateShare: 0) { IsVersion2 = isVersion2 };
                application.Commit(2);

                // During the first step, the markers of the previous transaction are in flight.
                application.BeforeStep = step =>
                {
                    if (step == interrupted)
                    {
                        application.BeforeStep = static _ => { };
                        cluster.Log.Note($"{fault} in step {step}");
                        cluster.Scheduler.After(cluster.Scheduler.Between(0, 10), null, () => Faults[fault](cluster, application));
                    }
                };
                application.Commit(4);

                Finish(cluster, application);
            });
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Are_atomic_in_a_storm_with_late_and_duplicate_requests(bool isVersion2) => SimulatedCluster.ForSeeds(12, 4, cluster =>
    {
        cluster.Create([1, 2, 3]);
        cluster.Create([2, 3, 4]);
        CountingApplication[] applications =
            [new(cluster, "a", lateShare: 0.15) { IsVersion2 = isVersion2 }, new(cluster, "b", lateShare: 0.02)];
        for (int round = 0; round < 60; round++)
        {
            Array.ForEach(applications, static a => a.KeepRunning());
            cluster.Scheduler.Run(cluster.Random.NextDouble() * 1.5);
            Disturb(cluster, applications[cluster.Random.Next(applications.Length)]);
        }

        Finish(cluster, applications);
    });

    private static SimulatedBroker ALeader(SimulatedCluster cluster) =>
        cluster[Math.Max(1, cluster.Partitions[cluster.Random.Next(cluster.Partitions.Count)].State.Leader)];

    private static void Disturb(SimulatedCluster cluster, CountingApplication application)
    {
        Random random = cluster.Random;
        SimulatedProcess[] all = [.. cluster.Managers.Processes, .. cluster.Brokers.Select(static b => b.Process)];
        (string from, string to) = (all[random.Next(all.Length)].Machine, all[random.Next(all.Length)].Machine);
        string named = Faults.Keys.ElementAt(random.Next(Faults.Count));
        (string What, Action Do) fault = random.Next(20) switch
        {
            < 7 => (named, () => Faults[named](cluster, application)),
            < 9 => ($"{from} cannot send to {to}", () => cluster.Network.Block(from, to)),
            9 => ("all brokers lose power", () => Array.ForEach(cluster.Brokers, static b => b.LosePower())),
            10 => ("a partition moves", () =>
                cluster.Partitions[0].Move([.. cluster.Brokers.Select(static b => b.Id).OrderBy(_ => random.Next()).Take(3)])),
            < 14 => ("producers thaw", application.Thaw),
            _ => ("brokers and managers recover", cluster.Heal),
        };
        cluster.Log.Note(fault.What);
        fault.Do();
    }

    private static void Finish(SimulatedCluster cluster, params CountingApplication[] applications)
    {
        cluster.Heal();
        Array.ForEach(applications, static a => a.Thaw());
        Array.ForEach(applications, static a => a.Commit(3));
        Array.ForEach(applications, static a => a.Kill());
        Array.ForEach(applications, static a => a.Check());
    }
}
