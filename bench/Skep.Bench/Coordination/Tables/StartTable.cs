using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Coordination;

/// <summary>Measures the time from restarting a server with many znodes to its first response.</summary>
internal static class StartTable
{
    private const string Root = "/many";
    private const int SettlingSeconds = 10;

    public static async Task RunAsync(Rig rig)
    {
        int nodes = rig.Options.Nodes;
        string last = $"{Root}/{(nodes - 1) / 1000}/{nodes - 1}";
        Console.WriteLine(
            $"one server with {nodes:N0} nodes of {rig.Options.NodeBytes} bytes, killed, from its start to the first getData response; "
            + $"{rig.Options.Rounds} rounds after a warm-up; load {Machine.Load} at start");
        await using Contenders contenders = await rig.StartAsync(1);
        foreach (Contender contender in contenders)
        {
            await using LoadClient fill = rig.Load.Start(
                "fill",
                $"{nodes}",
                "--servers",
                contender.Servers,
                "--outstanding",
                "32",
                "--path",
                Root,
                "--bytes",
                $"{rig.Options.NodeBytes}");
            LoadResult filled = await fill.AnswerAsync<LoadResult>(rig.Ct);
            Console.WriteLine(
                $"{contender.Name,-10} {filled.PerSecond,9:N0} nodes per second made by multis of 100; {contender.RssMb:N0} MiB resident");
            await contender.KillAsync(0);
        }

        // Both write a snapshot after startup. Wait for it once, so that later rounds start from it.
        var seconds = contenders.ToDictionary(static c => c.Name, static _ => new List<double>());
        for (int round = 0; round <= rig.Options.Rounds; round++)
        {
            foreach (Contender contender in contenders)
            {
                long began = Stopwatch.GetTimestamp();
                contender.StartAgain(0);
                await rig.Load.RunAsync(rig.Ct, "first", "--servers", contender.Servers, "--path", last);
                double took = Stopwatch.GetElapsedTime(began).TotalSeconds;
                Console.WriteLine(
                    $"{contender.Name,-10} {(round == 0 ? "first" : $"{round}"),6} {took,7:0.00} s, {contender.RssMb:N0} MiB resident");
                if (round > 0)
                {
                    seconds[contender.Name].Add(took);
                }
                else
                {
                    await Task.Delay(TimeSpan.FromSeconds(SettlingSeconds), rig.Ct);
                }

                await contender.KillAsync(0);
            }
        }
        foreach ((string name, List<double> its) in seconds)
        {
            Console.WriteLine($"{name,-10} median {Machine.Median(its):0.00} s");
        }
        Verdict.Print(seconds.ToDictionary(static s => s.Key, static s => Machine.Median(s.Value)), "to the first response");
    }
}
