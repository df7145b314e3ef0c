using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>Compares ISR replication with a majority quorum: healthy, with one slow disk, and with a killed member.</summary>
internal static class QuorumTable
{
    private const int SlowWrites = 100;
    private static readonly Load Load = new(100, 5, 131072, 10_000, 6);

    public static async Task PrintAsync(LoadProgram load, int rounds)
    {
        Console.WriteLine($"{"",-34} {"records/s",12} {"p99 ms",9} {"longest pause ms",18}");
        await using (Ours ours = await Ours.StartAsync(load))
        {
            foreach (int copies in (int[])[3, 2])
            {
                await ShowAsync(
                    $"in-sync replicas, {copies} replicas", rounds, () => ours.ProduceAsync(Load, copies),
                    async () => ours.Group.Pids.ElementAt(await OtherAsync(ours)),
                    async () =>
                    {
                        int other = await OtherAsync(ours);
                        ours.Group.Kill(other);
                        return async () =>
                        {
                            ours.Group.Start(other);
                            await ours.WholeAsync();
                        };
                    });
            }
        }
        await using Nats nats = await Nats.StartAsync(load);
        await ShowAsync(
            "majority quorum (NATS), 3 replicas", rounds, () => nats.ProduceAsync(Load), () => Task.FromResult(nats.PidOfFollower),
            async () =>
            {
                int follower = nats.Follower;
                await nats.Servers.KillAsync(follower);
                return () =>
                {
                    nats.Servers.StartAgain(follower);
                    return Task.Delay(TimeSpan.FromSeconds(5));
                };
            });
        var pauses = new List<double>();
        for (int i = 0; i < rounds; i++)
        {
            pauses.Add(await nats.LoseLeaderAsync());
        }
        Console.WriteLine($"{"  its leader killed",-34} {"",12} {"",9} {Machine.Median(pauses),18:0}");
    }

    private static async Task ShowAsync(
        string name, int rounds, Func<Task<LoadResult>> produce, Func<Task<int>> member, Func<Task<Func<Task>>> kill)
    {
        await produce();
        var results = new List<LoadResult>[] { [], [], [] };
        for (int i = 0; i < rounds; i++)
        {
            results[0].Add(await produce());
            using (new SlowDisk(await member(), SlowWrites))
            {
                results[1].Add(await produce());
            }
            Task<LoadResult> writing = produce();
            await Task.Delay(TimeSpan.FromSeconds(2));
            Func<Task> restart = await kill();
            results[2].Add(await writing);
            await restart();
        }
        Console.WriteLine(name);
        string[] states = ["healthy", $"a disk of {SlowWrites} writes/s", "a member killed"];
        foreach ((string state, List<LoadResult> all) in states.Zip(results))
        {
            Console.WriteLine(
                $"  {state,-32} {Machine.Median(all.Select(static r => r.PerSecond)),12:0} "
                + $"{Machine.Median(all.Select(static r => r.P99 / 1e3)),9:0} {Machine.Median(all.Select(static r => r.GapMs)),18:0}");
        }
    }

    // A broker whose node does not lead the managers.
    private static async Task<int> OtherAsync(Ours ours) => (await ours.Group.LeaderAsync() + 1) % ours.Group.Count;
}
