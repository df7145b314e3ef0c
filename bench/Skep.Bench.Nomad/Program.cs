// Measures Skep and Nomad in turns: three servers that also run tasks, as plain processes. Each turn has its own namespaces, with only a
// loopback. Needs root, ./run --build (or SKEP_BIN), iproute2, and nomad in the PATH.
// usage: Skep.Bench.Nomad [--rounds 3 | --slow-disk]
using System.Globalization;
using System.Text.Json;
using Skep.Bench.Nomad;
using Skep.Bench.Shared;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
if (args is [OwnNamespaces.Flag, string name, string resultFile])
{
    Environment.SetEnvironmentVariable("TMPDIR", Path.GetDirectoryName(resultFile));
    IOrchestrator system = name == "Skep" ? new SkepCluster() : new NomadCluster();
    await File.WriteAllTextAsync(resultFile, JsonSerializer.Serialize(await new Measurements(system).RunAsync()));
    return 0;
}

// Skep alone. strace delays the log's synchronous writes by 5 ms.
if (args is ["--slow-disk"])
{
    DirectoryInfo state = Directory.CreateTempSubdirectory("skep-bench-");
    Environment.SetEnvironmentVariable("TMPDIR", state.FullName);
    int exit = await OwnNamespaces.RunAsync(args);
    state.Delete(recursive: true);
    return exit;
}
if (args is [OwnNamespaces.Flag, "--slow-disk"])
{
    var slow = new SkepCluster(
        "strace", "-f", "--seccomp-bpf", "-o/dev/null", "--trace=pwrite64,pwritev", "--inject=pwrite64,pwritev:delay_exit=5ms");
    (double one, double many) = await new Measurements(slow).WriteRatesAsync();
    Console.WriteLine($"writes per second: {one:N0} with 1 caller, {many:N0} with 64 ({many / one:0.0} x)");
    return 0;
}

int rounds = 3;
if (args.Length > 0 && (args is not ["--rounds", string text] || !int.TryParse(text, out rounds) || rounds < 1))
{
    Console.Error.WriteLine("usage: Skep.Bench.Nomad [--rounds 3 | --slow-disk]");
    return 255;
}

Console.WriteLine($"{Environment.ProcessorCount} cores, load {Machine.Load} at start");
Dictionary<string, List<Result>> results = new() { ["Skep"] = [], ["Nomad"] = [] };
foreach (string turn in Enumerable.Range(0, rounds).SelectMany(_ => results.Keys))
{
    DirectoryInfo directory = Directory.CreateTempSubdirectory("skep-bench-");
    string file = Path.Combine(directory.FullName, "results.json");
    if (await OwnNamespaces.RunAsync([turn, file]) != 0)
    {
        Console.Error.WriteLine($"Error: {turn} failed; its logs are in {directory.FullName}");
        return 255;
    }
    results[turn].AddRange(JsonSerializer.Deserialize<Result[]>(await File.ReadAllTextAsync(file))!);
    directory.Delete(recursive: true);
}

Console.WriteLine($"{"medians",-50}{"Skep",10}{"Nomad",10}{"Skep is better by",20}");
foreach (Result row in results["Skep"].DistinctBy(static r => r.Name))
{
    double Median(string of) => Machine.Median(results[of].Where(r => r.Name == row.Name).Select(static r => r.Value));
    (double ours, double theirs) = (Median("Skep"), Median("Nomad"));
    Console.WriteLine($"{row.Name,-50}{ours,10:N0}{theirs,10:N0}{(row.IsRate ? ours / theirs : theirs / ours),18:0.0} x");
}
return 0;
