using Skep.Bench.Shared;

namespace Skep.Bench.Streams;

/// <summary>The longest time without an acknowledgement when a partition's leader fails, whether or not it leads the managers.</summary>
internal static class OutageTable
{
    private static readonly TimeSpan BeforeFault = TimeSpan.FromSeconds(2);

    public static Task KillAsync(LoadProgram load, int rounds) => PrintAsync(load, rounds, freezes: false);

    public static Task FreezeAsync(LoadProgram load, int rounds) => PrintAsync(load, rounds, freezes: true);

    private static async Task PrintAsync(LoadProgram load, int rounds, bool freezes)
    {
        await using Ours ours = await Ours.StartAsync(load);
        foreach (bool leadsManagers in (bool[])[true, false])
        {
            var gaps = new List<double>();
            for (int attempts = 0; gaps.Count < rounds; attempts++)
            {
                if (attempts == 3 * rounds + 3)
                {
                    throw new InvalidOperationException("the leaderships keep moving before the fault: is the machine idle?");
                }
                if (await MeasureAsync(load, ours, leadsManagers, freezes) is { } gap)
                {
                    gaps.Add(gap);
                }
            }
            Console.WriteLine(
                $"partition's leader {(freezes ? "frozen" : "killed")}{(leadsManagers ? " that also led the managers" : "")}: worst of "
                + $"{rounds} {gaps.Max():0} ms, median {Machine.Median(gaps):0}; "
                + string.Join(", ", gaps.Select(static g => $"{g:0}")));
        }
    }

    /// <returns>The milliseconds; null if a leadership moved before the fault.</returns>
    private static async Task<double?> MeasureAsync(LoadProgram load, Ours ours, bool leadsManagers, bool freezes)
    {
        async Task<int?> VictimAsync(string topic) =>
            await ours.LeaderOfAsync(topic) is >= 0 and var leader && (leader == await ours.Group.LeaderAsync()) == leadsManagers
                ? leader
                : null;

        // Leaders of new topics are assigned round-robin.
        string topic = "";
        await Machine.UntilAsync(
            "a topic with the right leader",
            TimeSpan.FromSeconds(60),
            TimeSpan.FromMilliseconds(10),
            async () => await VictimAsync(topic = await ours.CreateAsync()) is not null);
        string[] secondsAndTimeout = freezes ? ["14", "1", "1000"] : ["6", "1"];
        Task<LoadResult> writing = load.RunAsync(
            ["produce", ours.Brokers, topic, "100", "0", "16384", "5", "100000", "2000", .. secondsAndTimeout]);
        await Task.Delay(BeforeFault);
        if (await VictimAsync(topic) is not { } victim)
        {
            await writing;
            return null;
        }

        string pid = $"{ours.Group.Pids.ElementAt(victim)}";
        if (freezes)
        {
            await Machine.RunAsync("/bin/sh", ["-c", $"kill -STOP {pid}"]);
        }
        else
        {
            ours.Group.Kill(victim);
        }
        double gap = (await writing).GapMs;
        if (freezes)
        {
            await Machine.RunAsync("/bin/sh", ["-c", $"kill -CONT {pid}"]);
        }
        else
        {
            ours.Group.Start(victim);
        }
        await ours.Group.WholeAsync();
        await ours.WholeAsync();
        await Task.Delay(TimeSpan.FromSeconds(2));
        return gap;
    }
}
