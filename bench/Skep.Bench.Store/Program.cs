// Measures store operations: in memory, like SwarmKit's benchmarks (manager/state/store: BenchmarkCreateNode,
// BenchmarkUpdateNodeTransaction, BenchmarkFindNodeByName; 10,000 objects), and with the log, where each transaction waits for fdatasync.
// usage: Skep.Bench.Store [directory] [runs per row]
//        Skep.Bench.Store capture [directory]   write stalls during a snapshot of 500,000 objects
using System.Globalization;
using Skep.Bench.Store;
using Skep.Raft;
using Skep.Store;
using Skep.Store.Durability;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
const int Objects = 10_000;
const int DurableObjects = 2_000;
bool isCapture = args is ["capture", ..];
args = isCapture ? args[1..] : args;
string parent = args.Length > 0 ? args[0] : Path.GetTempPath();
string directory = Path.Combine(parent, $"skep-bench-store-{Environment.ProcessId}");
if (isCapture)
{
    try
    {
        await CaptureBench.RunAsync(directory);
    }
    finally
    {
        Delete(directory);
    }
    return;
}
int runs = args.Length > 1 ? int.Parse(args[1]) : 9;

// Warm up the JIT.
for (int i = 0; i < 3; i++)
{
    await InMemoryAsync(Objects);
}
List<Round> rounds = [];
for (int i = 0; i < runs; i++)
{
    rounds.Add(await InMemoryAsync(Objects));
}
Console.WriteLine(
    $"store in memory, {Objects:N0} services, medians of {runs} runs on {Environment.ProcessorCount} cores; Go's results were "
    + "recorded separately");
Console.WriteLine($"{"",-30} {"ours us",9} {"best",7} {"worst",8} {"CPU us",7} {"Go us",7} {"ours / Go",10}");
Print("create, a transaction each", rounds, static r => r.Create, 10.4);
Print("create, 200 a transaction", rounds, static r => r.BatchedCreate, 10.4);
Print("update, a transaction each", rounds, static r => r.Update, 27.8);
Print("lookup by name, a read each", rounds, static r => r.Lookup, 1.4);

try
{
    rounds.Clear();
    double syncs = 0;
    for (int i = 0; i < Math.Min(runs, 5) + 1; i++)
    {
        await using RaftHost log = await LoneManager.OpenLogAsync(Path.Combine(directory, $"{i}"));
        DurableStore durable = await DurableStore.OpenAsync(log, new DurableStoreOptions { Founds = true });
        await durable.UntilLeadingAsync(CancellationToken.None);
        Round round = await Measures.RunAsync(durable.Store, DurableObjects);
        if (i > 0)
        {
            rounds.Add(round);
            syncs = durable.Metrics.Syncs;
        }
    }
    Console.WriteLine();
    Console.WriteLine($"the same on the log in {parent}, {DurableObjects:N0} services, one caller: {syncs:N0} syncs per run");
    Console.WriteLine($"{"",-30} {"ours us",9} {"best",7} {"worst",8} {"CPU us",7}");
    Print("create, a transaction each", rounds, static r => r.Create, null);
    Print("create, 200 a transaction", rounds, static r => r.BatchedCreate, null);
    Print("update, a transaction each", rounds, static r => r.Update, null);
}
finally
{
    Delete(directory);
}

static void Delete(string directory)
{
    if (Directory.Exists(directory))
    {
        Directory.Delete(directory, recursive: true);
    }
}

static async Task<Round> InMemoryAsync(int count)
{
    using var store = new ClusterStore(TimeProvider.System);
    return await Measures.RunAsync(store, count);
}

static void Print(string name, List<Round> rounds, Func<Round, Cost> figure, double? goUs)
{
    List<double> wall = [.. rounds.Select(r => figure(r).WallUs).Order()];
    List<double> cpu = [.. rounds.Select(r => figure(r).CpuUs).Order()];
    double median = wall[wall.Count / 2];
    string peer = goUs is { } go ? $" {go,7:0.0} {median / go,9:0.00}x" : "";
    Console.WriteLine($"{name,-30} {median,9:0.00} {wall[0],7:0.00} {wall[^1],8:0.00} {cpu[cpu.Count / 2],7:0.00}{peer}");
}
