// Compares GUI forwarding and exec with ssh -X and docker exec (./run --build, or set SKEP_BIN).
//   draw [rounds]      x11perf: small requests, round trips and images, with direct and socat connections as baselines
//   windows [rounds]   time to a GTK window at 0, 50 and 100 ms RTT
//   bytes              Chromium's traffic to open and scroll a page, before and after compression
//   exec [rounds]      run time of `exec … true`, compared with `docker exec` on the same engine
// usage: Skep.Bench.Display [draw | windows | bytes | exec | all] [rounds]
using System.Globalization;
using Skep.Bench.Display;
using Skep.Bench.Shared;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
string what = args.Length > 0 ? args[0] : "all";
int? rounds = args.Length > 1 ? int.Parse(args[1]) : null;
Console.WriteLine($"{Environment.ProcessorCount} cores, load {Machine.Load} at start");
(string Name, Func<Task> RunAsync)[] benches =
[
    ("draw", () => DrawBench.RunAsync(rounds ?? 3)),
    ("windows", () => WindowBench.RunAsync(rounds ?? 3)),
    ("bytes", ByteBench.RunAsync),
    ("exec", () => ExecBench.RunAsync(rounds ?? 20)),
];
if (what != "all" && benches.All(b => b.Name != what))
{
    Console.Error.WriteLine(
        $"Error: unknown benchmark \"{what}\"; expected {string.Join(", ", benches.Select(static b => b.Name))} or all");
    return 255;
}
foreach ((string name, Func<Task> runAsync) in benches)
{
    if (what == name || what == "all")
    {
        await runAsync();
    }
}
return 0;
