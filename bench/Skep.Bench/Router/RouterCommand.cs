using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Router;

/// <summary>The proxies take turns, in a network namespace that has only a loopback.</summary>
internal static class RouterCommand
{
    public static Benchmark Create()
    {
        Option<int> rounds = Inputs.Flag("--rounds", "Rounds after the warm-up", 3);
        Option<int> seconds = Inputs.Flag("--seconds", "Seconds of each round", 5);
        var command = new Benchmark("router", "The HTTP router, compared with Traefik and HAProxy") { rounds, seconds };
        command.SetAction((parsed, _) => OwnNamespaces.IsInside
            ? CompareAsync(parsed.GetValue(rounds), parsed.GetValue(seconds))
            : OwnNamespaces.RunAsync(OwnNamespaces.SameArguments));
        return command;
    }

    private static async Task<int> CompareAsync(int rounds, int seconds)
    {
        Machine.PrintLoad();
        using var rig = new Rig();
        Proxy[] proxies = await rig.StartAsync();
        foreach (Load load in Load.All)
        {
            List<(Proxy Proxy, Result Result)> results = [];
            for (int round = 0; round <= rounds; round++)
            {
                foreach (Proxy proxy in proxies)
                {
                    results.Add((proxy, await load.RunAsync(proxy, seconds, rig.PathOf("requests.log"))));
                }
            }

            // The first round is the warm-up.
            Print(load, results.Skip(proxies.Length));
        }
        return 0;
    }

    private static void Print(Load load, IEnumerable<(Proxy Proxy, Result Result)> results)
    {
        Console.WriteLine($"\n{load.Name,-44}{"requests per CPU second",24}{"per second",12}{"p99 ms",9}{"RSS MB",9}");
        foreach (IGrouping<Proxy, Result> of in results.GroupBy(static r => r.Proxy, static r => r.Result))
        {
            double Median(Func<Result, double> read) => Machine.Median(of.Select(read));
            Console.WriteLine(
                $"  {of.Key.Name,-42}{Median(r => r.PerCpuSecond),24:N0}{Median(r => r.PerSecond),12:N0}"
                + $"{Median(r => r.P99Ms),9:F1}{Median(r => r.RssMb),9:F0}");
        }
    }
}
