using Skep.Bench.Shared;

namespace Skep.Bench.Raft;

/// <summary>Measures commands per second, optionally alternating with other systems.</summary>
internal static class RateTable
{
    private static readonly int[] Usual = [1, 64, 512];

    /// <param name="parent">A directory on the disk to measure.</param>
    /// <param name="members">The number of members per system.</param>
    /// <param name="rounds">Each round runs every system at every concurrency.</param>
    /// <param name="seconds">The duration of each run.</param>
    /// <param name="only">A single concurrency to measure; 0 for the defaults.</param>
    /// <param name="beside">Whether etcd and ZooKeeper run as well.</param>
    public static async Task RunAsync(string parent, int members, int rounds, double seconds, int only, bool beside)
    {
        int[] all = only > 0 ? [only] : Usual;
        await using var ours = new Ours(parent, members);
        await using Contender? etcd = beside && File.Exists(Etcd.Program) ? new Etcd(parent, members) : null;
        await using Contender? zooKeeper = beside && File.Exists(ZooKeeperServers.Jar) ? new ZooKeeper(parent, members) : null;
        Contender[] contenders = [ours, .. etcd is null ? [] : (Contender[])[etcd], .. zooKeeper is null ? [] : (Contender[])[zooKeeper]];
        if (beside && contenders.Length < 3)
        {
            Console.WriteLine("the comparison needs etcd and ZooKeeper: apt-get install etcd-server zookeeper");
        }

        Console.WriteLine(
            $"{members} members as processes on the loopback, a sync before every acknowledgement, commands of {Pipe.CommandSizeBytes} "
            + "bytes, the client a process of its own; "
            + $"ours with mTLS throughout; medians of {rounds} rounds of {seconds} s; load {Machine.Load} at start");
        foreach (Contender contender in contenders)
        {
            foreach (int outstanding in all)
            {
                await ClientRun.RunAsync(contender, outstanding, 2);
            }
        }

        var runs = new Dictionary<(Contender, int), List<ClientRun>>();
        Dictionary<int, List<(double Commands, double Bytes)>> ofDisks = all.ToDictionary(
            static o => o, static _ => new List<(double Commands, double Bytes)>());
        for (int round = 0; round < rounds; round++)
        {
            foreach (int outstanding in all)
            {
                foreach (Contender contender in contenders)
                {
                    (long syncs, long bytes) = Disks(ours, members);
                    ClientRun run = await ClientRun.RunAsync(contender, outstanding, seconds);
                    runs.TryAdd((contender, outstanding), []);
                    runs[(contender, outstanding)].Add(run);
                    if (contender == ours)
                    {
                        (long syncsAfter, long bytesAfter) = Disks(ours, members);
                        double synced = Math.Max(1, syncsAfter - syncs);
                        ofDisks[outstanding].Add((run.Count * members / synced, (bytesAfter - bytes) / synced));
                    }
                }
            }
        }

        Console.WriteLine(
            $"{"outstanding",11}  {"",-10} {"commands/s",11} {"p50 ms",8} {"p99 ms",8} {"CPU us per command",17} {"ours is",9}");
        foreach (int outstanding in all)
        {
            foreach (Contender contender in contenders)
            {
                List<ClientRun> its = runs[(contender, outstanding)];
                double ratio = Machine.Median(its.Zip(runs[(ours, outstanding)], static (i, o) => o.PerSecond / i.PerSecond));
                Console.WriteLine(
                    $"{outstanding,11}  {contender.Name,-10} {Machine.Median(its.Select(static r => r.PerSecond)),11:N0} "
                    + $"{Machine.Median(its.Select(static r => r.Percentile(0.5))),8:0.00} "
                    + $"{Machine.Median(its.Select(static r => r.Percentile(0.99))),8:0.00} "
                    + $"{Machine.Median(its.Select(static r => r.CpuMicroseconds)),17:0.0} "
                    + $"{(contender == ours ? "" : $"{ratio:0.0}x"),9}");
            }

            // Bytes written to disk, including segment preallocation.
            Console.WriteLine(
                $"{"",11}  ours: {Machine.Median(ofDisks[outstanding].Select(static d => d.Commands)):0.0} commands per sync, "
                + $"{Machine.Median(ofDisks[outstanding].Select(static d => d.Bytes)):N0} bytes written");
        }

        Console.WriteLine($"load {Machine.Load} at end");
    }

    private static (long Syncs, long Bytes) Disks(Ours ours, int members)
    {
        // Members report four times per second.
        Thread.Sleep(300);
        return (Enumerable.Range(1, members).Sum(
            m => MemberFigures.Read(ours.Processes.Directory, m).Syncs), ours.Processes.Ids.Sum(Machine.WrittenBytes));
    }
}
