using System.CommandLine;
using System.Text.Json;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Nomad;

/// <summary>
/// Measures Skep and Nomad in turns: three servers that also run tasks, as plain processes. Each turn has its own
/// namespaces, with only a loopback.
/// </summary>
internal static class NomadCommand
{
    public static Benchmark Create()
    {
        Option<int> rounds = Inputs.Flag("--rounds", "Turns of each system", 3);
        var slowDisk = new Option<bool>("--slow-disk")
        {
            Description = "Measure only Skep's writes, while strace delays the log's synchronous writes by 5 ms",
        };
        var command = new Benchmark("nomad", "Writes, deployments and failover, compared with Nomad")
        {
            Options = { rounds, slowDisk },
            Subcommands = { Turn() },

            // The clients share the cores with the servers, so their threads do not spin.
            Runtime = new() { [RuntimeSettings.TieredCompilation] = "false", [RuntimeSettings.ThreadPoolSpinLimit] = "0" },
        };
        command.SetAction(
            (parsed, _) => parsed.GetValue(slowDisk) ? SlowDiskAsync() : CompareAsync(parsed.GetValue(rounds)));
        return command;
    }

    private static Command Turn()
    {
        var name = new Argument<string>("system");
        var file = new Argument<string>("result-file");
        var turn = new Command("turn", "One system's turn") { Arguments = { name, file }, Hidden = true };
        turn.SetAction(async (parsed, _) =>
        {
            if (!OwnNamespaces.IsInside)
            {
                throw new InvalidOperationException("a turn runs only in the benchmark's namespaces: leave out \"turn\"");
            }
            string resultFile = parsed.GetRequiredValue(file);
            Environment.SetEnvironmentVariable("TMPDIR", Path.GetDirectoryName(resultFile));
            IOrchestrator system = parsed.GetValue(name) == "Skep" ? new SkepCluster() : new NomadCluster();
            string results = JsonSerializer.Serialize(await new Measurements(system).RunAsync());
            await File.WriteAllTextAsync(resultFile, results, CancellationToken.None);
        });
        return turn;
    }

    private static async Task<int> SlowDiskAsync()
    {
        if (!OwnNamespaces.IsInside)
        {
            DirectoryInfo state = Directory.CreateTempSubdirectory("skep-bench-");
            Environment.SetEnvironmentVariable("TMPDIR", state.FullName);
            int exit = await OwnNamespaces.RunAsync(OwnNamespaces.SameArguments);
            state.Delete(recursive: true);
            return exit;
        }
        var slow = new SkepCluster(
            "strace", "-f", "--seccomp-bpf", "-o/dev/null",
            "--trace=pwrite64,pwritev", "--inject=pwrite64,pwritev:delay_exit=5ms");
        (double one, double many) = await new Measurements(slow).WriteRatesAsync();
        Console.WriteLine($"writes per second: {one:N0} with 1 caller, {many:N0} with 64 ({many / one:0.0} x)");
        return 0;
    }

    private static async Task<int> CompareAsync(int rounds)
    {
        Machine.PrintLoad();
        Dictionary<string, List<Result>> results = new() { ["Skep"] = [], ["Nomad"] = [] };
        foreach (string turn in Enumerable.Range(0, rounds).SelectMany(_ => results.Keys))
        {
            DirectoryInfo directory = Directory.CreateTempSubdirectory("skep-bench-");
            string file = Path.Combine(directory.FullName, "results.json");
            if (await OwnNamespaces.RunAsync(["nomad", "turn", turn, file]) != 0)
            {
                throw new InvalidOperationException($"{turn} failed; its logs are in {directory.FullName}");
            }
            results[turn].AddRange(JsonSerializer.Deserialize<Result[]>(await File.ReadAllTextAsync(file))!);
            directory.Delete(recursive: true);
        }

        Console.WriteLine($"{"medians",-50}{"Skep",10}{"Nomad",10}{"Skep is better by",20}");
        foreach (Result row in results["Skep"].DistinctBy(static r => r.Name))
        {
            double Median(string of) =>
                Machine.Median(results[of].Where(r => r.Name == row.Name).Select(static r => r.Value));
            (double ours, double theirs) = (Median("Skep"), Median("Nomad"));
            double ratio = row.IsRate ? ours / theirs : theirs / ours;
            Console.WriteLine($"{row.Name,-50}{ours,10:N0}{theirs,10:N0}{ratio,18:0.0} x");
        }
        return 0;
    }
}
