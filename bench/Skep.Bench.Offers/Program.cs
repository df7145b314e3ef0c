using Skep.Bench.Offers;
using Skep.Bench.Shared;

// rounds runs in this process. latency and launches use the binaries in bin/ (./run --build), and need root.
string[] modes = args.Length > 0 ? args : ["rounds", "latency", "launches"];
if (modes.Except(["rounds", "latency", "launches"]).Any())
{
    Console.Error.WriteLine("usage: Skep.Bench.Offers [rounds] [latency] [launches]");
    return 2;
}
Console.WriteLine($"{Environment.ProcessorCount} cores, load {Machine.Load}");
if (modes.Contains("rounds"))
{
    await RoundBench.RunAsync(nodes: 1_000, frameworks: 100);
    await RoundBench.RunAsync(nodes: 5_000, frameworks: 200);
}
if (modes.Contains("latency"))
{
    await LaunchBench.LatencyAsync(tasks: 200);
}
if (modes.Contains("launches"))
{
    await LaunchBench.RateAsync(managers: 3, nodes: 200, tasks: 20_000);
}
return 0;
