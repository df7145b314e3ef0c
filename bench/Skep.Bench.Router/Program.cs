// Measures the HTTP router of swarmd in turns with Traefik and HAProxy, in a network namespace that has only a loopback.
// Needs root, ./run --build (or SKEP_BIN), traefik in the PATH, and Debian's haproxy, nghttp2-client, curl, openssl and iproute2.
// usage: Skep.Bench.Router [--rounds 3] [--seconds 5]
using System.Globalization;
using Skep.Bench.Router;
using Skep.Bench.Shared;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
if (args is not [OwnNamespaces.Flag, .. string[] flags])
{
    return await OwnNamespaces.RunAsync(args);
}

Dictionary<string, int> options = new() { ["--rounds"] = 3, ["--seconds"] = 5 };
foreach (string[] flag in flags.Chunk(2))
{
    if (flag is not [string name, string text] || !options.ContainsKey(name) || !int.TryParse(text, out int value) || value < 1)
    {
        Console.Error.WriteLine("usage: Skep.Bench.Router [--rounds 3] [--seconds 5]");
        return 255;
    }
    options[name] = value;
}

Console.WriteLine($"{Environment.ProcessorCount} cores, load {Machine.Load} at start");
using var rig = new Rig();
Proxy[] proxies = await rig.StartAsync();
foreach (Load load in Load.All)
{
    List<(Proxy Proxy, Result Result)> results = [];
    for (int round = 0; round <= options["--rounds"]; round++)
    {
        foreach (Proxy proxy in proxies)
        {
            results.Add((proxy, await load.RunAsync(proxy, options["--seconds"], rig.PathOf("requests.log"))));
        }
    }

    Console.WriteLine($"\n{load.Name,-44}{"requests per CPU second",24}{"per second",12}{"p99 ms",9}{"RSS MB",9}");

    // The first round is the warm-up.
    foreach (IGrouping<Proxy, Result> of in results.Skip(proxies.Length).GroupBy(static r => r.Proxy, static r => r.Result))
    {
        double Median(Func<Result, double> read) => Machine.Median(of.Select(read));
        Console.WriteLine(
            $"  {of.Key.Name,-42}{Median(r => r.PerCpuSecond),24:N0}{Median(r => r.PerSecond),12:N0}"
            + $"{Median(r => r.P99Ms),9:F1}{Median(r => r.RssMb),9:F0}");
    }
}
return 0;
