using System.Diagnostics;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Metering;
using Skep.Api;
using Skep.Bench.Shared;
using Skep.Manager.Metering;
using Skep.Store;
using Skep.V1;

namespace Skep.Bench.Usage;

/// <summary>
/// Measures the cost of usage collection for an agent, and for the leader of a large cluster with task churn. There is
/// no network, and the clock is simulated.
/// </summary>
internal static class UsageBench
{
    private const int Nodes = 5_000;
    private const int Services = 1_500;
    private const int Tasks = 150_000;
    private const int ReplacedPerPeriod = 3_000;
    private const int WarmUp = 2 * Tasks;
    private const int Periods = 100;
    private const int PeriodsPerLine = 25;

    public static async Task RunAsync()
    {
        MeasureAgent(tasks: 0);
        MeasureAgent(tasks: 100);
        await MeasureLeaderAsync();
    }

    // One process without a cgroup stands for each task.
    private static void MeasureAgent(int tasks)
    {
        using var process = Process.Start("sleep", "600");
        List<SwarmTask> running = [.. Enumerable.Range(0, tasks).Select(NewTask)];
        running.ForEach(task => task.Status.Container = new() { ContainerId = task.Id, Pid = process.Id });
        var meter = new UsageMeter(new KernelFiles(""), ".", TimeProvider.System);
        double ms = Machine.Median(Enumerable.Range(0, Periods).Select(_ => CpuMs(() => meter.Measure(running))));
        Console.WriteLine($"An agent with {tasks} tasks: {ms:0.00} ms per period");
        process.Kill();
    }

    private static async Task MeasureLeaderAsync()
    {
        var clock = new FakeTimeProvider();
        using var store = new ClusterStore(clock);
        await store.BatchAsync(
            Enumerable.Range(0, Nodes), static (tx, i) => tx.Create(new Node { Id = $"n{i}", Spec = new() }));
        await store.BatchAsync(
            Enumerable.Range(0, Services),
            static (tx, i) => tx.Create(new Service { Id = $"s{i}", Spec = new() { Annotations = new() { Name = $"s{i}" } } }));
        await store.BatchAsync(Enumerable.Range(0, Tasks), static (tx, i) => tx.Create(NewTask(i)));

        // Fills the store's own history of commits, which must not count as usage.
        await ReplaceAsync(0, WarmUp);
        long memoryOfStore = GC.GetTotalMemory(forceFullCollection: true);
        var kept = new KeptUsage(store, clock);
        var random = new Random(1);
        List<double> periodMs = [];
        for (int period = 0; period < Periods; period++)
        {
            await ReplaceAsync(WarmUp + (period * ReplacedPerPeriod), ReplacedPerPeriod);
            periodMs.Add(RunPeriod());
            if (periodMs.Count == PeriodsPerLine)
            {
                long memory = GC.GetTotalMemory(forceFullCollection: true) - memoryOfStore;
                Console.WriteLine(
                    $"{(period + 1) * ReplacedPerPeriod:N0} tasks replaced: {memory / 1e6:0} MB, "
                    + $"{Machine.Median(periodMs):0} ms per period");
                periodMs.Clear();
            }
        }
        foreach (UsageTopRequest.Types.By by in Enum.GetValues<UsageTopRequest.Types.By>())
        {
            double ms = Machine.Median(
                Enumerable.Range(0, 21).Select(_ => CpuMs(() => kept.Ranking.Top(new() { By = by }))));
            Console.WriteLine($"Top by {by}: {ms:0} ms");
        }

        Task ReplaceAsync(int first, int count) => store.BatchAsync(Enumerable.Range(first, count), static (tx, i) =>
        {
            tx.Remove<SwarmTask>(TaskId(i));
            tx.Create(NewTask(Tasks + i));
        });

        double RunPeriod()
        {
            List<(string Node, UsageReport Report)> reports = store.Read(view => view.List<Node>()
                .Select(node => (node.Id, new UsageReport
                {
                    Machine = NewFigures(),
                    Tasks = { view.TasksByNode(node.Id).Select(t => new TaskUsage { TaskId = t.Id, Used = NewFigures() }) },
                }))
                .ToList());
            clock.Advance(TimeSpan.FromSeconds(UsageLimits.PeriodSeconds));
            return CpuMs(() =>
            {
                reports.ForEach(r => kept.Latest.Take(r.Node, r.Report));
                kept.TakeSample();
            });
        }

        UsageFigures? NewFigures() => new UsageSample(random.NextDouble(), random.Next(), 1e3, 1e4, 1e5, 1e6).ToMessage();
    }

    private static string TaskId(int number) => $"{number:D25}";

    private static SwarmTask NewTask(int number) => new()
    {
        Id = TaskId(number),
        ServiceId = $"s{number % Services}",
        NodeId = $"n{number % Nodes}",
        Spec = new() { Resources = new() { Reservations = new() { MemoryBytes = 1 << 20 } } },
        Status = new() { State = TaskState.Running },
    };

    private static double CpuMs(Action work)
    {
        TimeSpan before = Environment.CpuUsage.TotalTime;
        work();
        return (Environment.CpuUsage.TotalTime - before).TotalMilliseconds;
    }
}
