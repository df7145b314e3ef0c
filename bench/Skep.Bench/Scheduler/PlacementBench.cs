using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Bench.Shared;
using Skep.Manager.Scheduling;
using Skep.Store;
using SchedulerLoop = Skep.Manager.Scheduling.Scheduler;

namespace Skep.Bench.Scheduler;

/// <summary>
/// Measures scheduling time without the Raft log: placement alone, and the whole loop with an in-memory store. Prints
/// SwarmKit's recorded results for comparison (BenchmarkScheduler1kNodes10kTasks and its NetworkConstraints variant).
/// </summary>
internal static class PlacementBench
{
    public static async Task RunAsync(Workload[] workloads, int runs)
    {
        Console.WriteLine(
            $"medians of {runs} runs on {Environment.ProcessorCount} cores; Go's results were recorded separately");
        Console.WriteLine(
            $"{"",-30} {"deciding s",11} {"best",6} {"with store s",13} {"best",6} {"CPU s",6} {"Go s",6} "
            + $"{"Go / with store",16}");
        foreach (Workload w in workloads)
        {
            // Warm up the JIT.
            for (int i = 0; i < 3; i++)
            {
                Decide(w);
                await WholeLoopAsync(w);
            }
            List<double> deciding = [.. Enumerable.Range(0, runs).Select(_ => Decide(w))];
            var whole = new List<double>();
            var cpu = new List<double>();
            for (int i = 0; i < runs; i++)
            {
                (double seconds, double cpuSeconds) = await WholeLoopAsync(w);
                whole.Add(seconds);
                cpu.Add(cpuSeconds);
            }
            double withStore = Machine.Median(whole);
            string peer = w.GoSeconds is { } go ? $"{go,6:0.00} {go / withStore,15:0.0}x" : $"{"-",6} {"-",16}";
            Console.WriteLine(
                $"{w.Name,-30} {Machine.Median(deciding),11:0.000} {deciding.Min(),6:0.000} {withStore,13:0.000} "
                + $"{whole.Min(),6:0.000} {Machine.Median(cpu),6:0.000} {peer}");
        }
    }

    private static double Decide(Workload w)
    {
        var core = new SchedulerCore();
        List<StoreChange> nodes = [.. w.Nodes().Select(n => new StoreChange(StoreChangeKind.Create, n, null))];
        List<StoreChange> tasks = [.. w.Tasks().Select(t => new StoreChange(StoreChangeKind.Create, t, null))];
        DateTimeOffset now = DateTimeOffset.UtcNow;
        foreach (StoreChange node in nodes)
        {
            core.Note(node, now);
        }
        GC.Collect();
        long began = Stopwatch.GetTimestamp();
        foreach (StoreChange task in tasks)
        {
            core.Note(task, now);
        }
        int placed = core.Decide(now).Count(d => d.Node is not null);
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        return placed == w.TaskCount
            ? seconds
            : throw new InvalidOperationException($"{placed} of {w.TaskCount} tasks were placed");
    }

    private static async Task<(double Seconds, double CpuSeconds)> WholeLoopAsync(Workload w)
    {
        using var store = new ClusterStore(TimeProvider.System);
        await store.BatchAsync(w.Nodes(), (tx, node) => tx.Create(node));
        await store.BatchAsync(w.Tasks(), (tx, task) => tx.Create(task));
        await using var scheduler = new SchedulerLoop(
            store, new(), TimeProvider.System, NullLogger<SchedulerLoop>.Instance, maxInFlight: w.TaskCount);
        using StoreSubscription watch = store.Subscribe();
        GC.Collect();
        using var self = Process.GetCurrentProcess();
        TimeSpan cpuBefore = self.TotalProcessorTime;
        long began = Stopwatch.GetTimestamp();
        scheduler.Start();
        int placed = 0;
        await foreach (StoreCommit commit in watch.Commits.ReadAllAsync())
        {
            placed += commit.Changes.Count(c => c.Object is SwarmTask { Status.State: Docker.Swarmkit.V1.TaskState.Assigned });
            if (placed == w.TaskCount)
            {
                break;
            }
        }
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        self.Refresh();
        return (seconds, (self.TotalProcessorTime - cpuBefore).TotalSeconds);
    }
}
