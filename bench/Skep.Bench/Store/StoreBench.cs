using Skep.Raft;
using Skep.Store;
using Skep.Store.Durability;

namespace Skep.Bench.Store;

/// <summary>
/// Measures store operations in memory, like SwarmKit's BenchmarkCreateNode, BenchmarkUpdateNodeTransaction and
/// BenchmarkFindNodeByName in manager/state/store, and with the log, where each transaction waits for fdatasync.
/// </summary>
internal static class StoreBench
{
    private const int Objects = 10_000;
    private const int DurableObjects = 2_000;

    public static async Task RunAsync(string directory, int runs)
    {
        await PrintInMemoryAsync(runs);
        await PrintDurableAsync(directory, runs);
    }

    private static async Task PrintInMemoryAsync(int runs)
    {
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
            $"store in memory, {Objects:N0} services, medians of {runs} runs on {Environment.ProcessorCount} cores; "
            + "Go's results were recorded separately");
        Console.WriteLine($"{"",-30} {"ours us",9} {"best",7} {"worst",8} {"CPU us",7} {"Go us",7} {"ours / Go",10}");
        Print("create, a transaction each", rounds, static r => r.Create, 10.4);
        Print("create, 200 a transaction", rounds, static r => r.BatchedCreate, 10.4);
        Print("update, a transaction each", rounds, static r => r.Update, 27.8);
        Print("lookup by name, a read each", rounds, static r => r.Lookup, 1.4);
    }

    private static async Task PrintDurableAsync(string directory, int runs)
    {
        List<Round> rounds = [];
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
        Console.WriteLine(
            $"the same on the log in {Path.GetDirectoryName(directory)}, {DurableObjects:N0} services, one caller: "
            + $"{syncs:N0} syncs per run");
        Console.WriteLine($"{"",-30} {"ours us",9} {"best",7} {"worst",8} {"CPU us",7}");
        Print("create, a transaction each", rounds, static r => r.Create, null);
        Print("create, 200 a transaction", rounds, static r => r.BatchedCreate, null);
        Print("update, a transaction each", rounds, static r => r.Update, null);
    }

    private static async Task<Round> InMemoryAsync(int count)
    {
        using var store = new ClusterStore(TimeProvider.System);
        return await Measures.RunAsync(store, count);
    }

    private static void Print(string name, List<Round> rounds, Func<Round, Cost> figure, double? goUs)
    {
        List<double> wall = [.. rounds.Select(r => figure(r).WallUs).Order()];
        List<double> cpu = [.. rounds.Select(r => figure(r).CpuUs).Order()];
        double median = wall[wall.Count / 2];
        string peer = goUs is { } go ? $" {go,7:0.0} {median / go,9:0.00}x" : "";
        Console.WriteLine($"{name,-30} {median,9:0.00} {wall[0],7:0.00} {wall[^1],8:0.00} {cpu[cpu.Count / 2],7:0.00}{peer}");
    }
}
