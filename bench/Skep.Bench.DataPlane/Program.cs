using System.Globalization;
using Skep.Bench.DataPlane;
using Skep.Bench.DataPlane.Dpdk;
using Skep.Bench.DataPlane.Tcp;
using Skep.Bench.Shared;
using Skep.DataPlane.Balancing.Configuration;

const string Help = """
    Measures packets per second on one core (parsing, flow table, Maglev, rewriting) with 64-byte frames between
    memory ports. The time includes the generator and the ports, whose cost is also printed separately.
    usage: Skep.Bench.DataPlane [runs] [million packets per run] [case filter]
      dpdk [pairs] [seconds] [case filter]  the DPDK port compared with testpmd
      pauses [seconds] [Mpps]               packet delay at a fixed rate, 10 Mpps by default
      scaling                               one worker compared with two
      handover                              the cost of a handoff between workers
      plot FILE                             Mpps by burst size
      tcp [rounds] [seconds]                real TCP, compared with HAProxy and nftables
      parts                                 checksums and the deny list
    """;
if (args.Contains("--help") || args.Contains("-h"))
{
    Console.WriteLine(Help);
    return 0;
}

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
if (args is ["tcp", ..])
{
    TcpBench.Run(args.Length > 1 ? int.Parse(args[1]) : 3, args.Length > 2 ? int.Parse(args[2]) : 5);
    return 0;
}
if (args is ["dpdk", ..])
{
    return DpdkBench.Run(args[1..]);
}
switch (args)
{
    case ["pauses", ..]:
        PauseBench.Run(TimeSpan.FromSeconds(args.Length > 1 ? int.Parse(args[1]) : 60), args.Length > 2 ? double.Parse(args[2]) : 10);
        return 0;
    case ["scaling", ..]:
        ScalingBench.Run();
        return 0;
    case ["handover"]:
        HandOverBench.Run();
        return 0;
    case ["parts"]:
        PartsBench.Run();
        return 0;
    case ["plot", string file]:
        BurstPlot.Write(file);
        return 0;
}
int runs = args.Length > 0 ? int.Parse(args[0]) : 7;
long packets = (args.Length > 1 ? long.Parse(args[1]) : 20) * 1_000_000;
Case[] cases =
[
    new("ports alone", 1_000, null, 32),
    new("nat, 1 000 flows", 1_000, BalanceMode.Nat, 32),
    new("dsr, 1 000 flows", 1_000, BalanceMode.Dsr, 32),
    new("nat, 1 M flows", 1_000_000, BalanceMode.Nat, 32),
    new("dsr, 1 M flows", 1_000_000, BalanceMode.Dsr, 32),
    new("nat, 1 000, sketches", 1_000, BalanceMode.Nat, 32, Sketches: true),
    new("nat, 1 M, sketches", 1_000_000, BalanceMode.Nat, 32, Sketches: true),
    // One frame short of a full burst, so the worker is not overloaded and does not sample.
    new("nat, 1 000, all counted", 1_000, BalanceMode.Nat, 31, Sketches: true),
    new("nat, 1 M, all counted", 1_000_000, BalanceMode.Nat, 31, Sketches: true),
];
cases = [.. cases.Where(c => c.Mode is null || args.Length < 3 || c.Name.Contains(args[2], StringComparison.Ordinal))];

Console.WriteLine(
    $"one core of {Environment.ProcessorCount}; 64-byte frames, bursts of 32, 16 backends, table of 65,537; load "
    + $"{Machine.Load}; medians of {runs} runs of {packets / 1_000_000} M packets, interleaved");
var rigs = cases.Select(c => new BenchRig(c, new MemoryWire(c.Burst))).ToList();
foreach (BenchRig rig in rigs)
{
    rig.Open();
}
// Warm up, and give the background JIT time to optimize the hot paths.
for (int round = 0; round < 4; round++)
{
    rigs.ForEach(static r => r.Run(1_000_000));
    Thread.Sleep(300);
}
var results = cases.Select(_ => new List<(double Wall, double Cpu)>()).ToList();
rigs.ForEach(static r => r.AllocatedBytes = 0);
for (int run = 0; run < runs; run++)
{
    for (int i = 0; i < rigs.Count; i++)
    {
        results[i].Add(rigs[i].Run(packets));
    }
}
Console.WriteLine($"{"",-24} {"Mpps",7} {"min",7} {"max",7} {"ns/packet",10} {"less ports",10} {"Mpps/CPU s",11}");
double portsNs = 1000 / results[0].Select(r => r.Wall).Order().ElementAt(runs / 2);
for (int i = 0; i < cases.Length; i++)
{
    List<double> sorted = [.. results[i].Select(r => r.Wall).Order()];
    double cpu = results[i].Select(r => r.Cpu).Order().ElementAt(runs / 2);
    double median = sorted[sorted.Count / 2];
    Console.WriteLine(
        $"{cases[i].Name,-24} {median,7:F2} {sorted[0],7:F2} {sorted[^1],7:F2} {1000 / median,10:F1} "
        + $"{1000 / median - portsNs,10:F1} {cpu,11:F2}");
}
Console.WriteLine($"flows tracked: {string.Join(", ", cases.Zip(rigs, (c, r) => $"{c.Name} {r.Flows}"))}");
Console.WriteLine($"allocated while measuring: {rigs.Sum(static r => r.AllocatedBytes)} bytes");
rigs.ForEach(static r => r.Dispose());
double woken = Environment.UserName == "root" ? IdleCost.Percent(tap: true, TimeSpan.FromSeconds(3)) : double.NaN;
Console.WriteLine(
    $"idle with AdaptiveSleep, percent of a core: {woken:F2} woken by a descriptor, "
    + $"{IdleCost.Percent(tap: false, TimeSpan.FromSeconds(3)):F2} polling every 2 ms");
return 0;
