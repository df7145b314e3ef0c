using System.Diagnostics;
using Docker.Swarmkit.V1;
using Skep.Manager.Scheduling;
using Skep.Manager.Why;
using Skep.Store;
using Skep.V1;

namespace Skep.Bench.Scheduler;

/// <summary>Measures the time to check whether a service fits, in a cluster whose tasks are all running.</summary>
internal static class FitBench
{
    public static async Task RunAsync(Workload w, int runs)
    {
        using var store = new ClusterStore(TimeProvider.System);
        await store.BatchAsync(w.Nodes(), static (tx, node) => tx.Create(node));
        await store.BatchAsync(w.Tasks(), static (tx, task) => tx.Create(task));
        await store.UpdateAsync(tx => tx.Create(new Service { Id = "service00000", Spec = Spec((ulong)(w.TaskCount / w.ServiceCount)) }));
        List<Decision> decisions = store.Read(SchedulerCore.From).Decide(DateTimeOffset.UtcNow);
        await store.BatchAsync(decisions, static (tx, decision) =>
        {
            SwarmTask placed = decision.Apply(tx.Get<SwarmTask>(decision.Task.Id)!, new());
            placed.Status.State = TaskState.Running;
            tx.Update(placed);
        });
        var fleet = new SharedFleet();
        fleet.Set(store.Read(SchedulerCore.From).Fleet);
        var why = new WhyExplainer(store, new(), fleet, TimeProvider.System);

        Console.WriteLine($"\nwill a service fit? {w.Name}, all running\n{"",-44} {"median ms",10} {"best",6} {"CPU ms",7}");
        ServiceSpec updated = Spec(10_000, 1L << 30);
        updated.Task.Container.Image = "redis:7";
        await AskAsync("8 new tasks, all fit", new() { Spec = Spec(8, 1L << 30) });
        await AskAsync("1,000,000 new tasks, 10,000 fit", new() { Spec = Spec(1_000_000, 1L << 49) });
        await AskAsync(
            $"an update of {w.TaskCount / w.ServiceCount} tasks, to 10,000", new() { Spec = updated, ServiceId = "service00000" });

        async Task AskAsync(string what, WillFitRequest request)
        {
            // Warm up the JIT.
            for (int i = 0; i < 30; i++)
            {
                await why.WillFit(request, null!);
            }
            using var self = Process.GetCurrentProcess();
            TimeSpan cpuBefore = self.TotalProcessorTime;
            var times = new List<double>();
            for (int i = 0; i < runs; i++)
            {
                long began = Stopwatch.GetTimestamp();
                await why.WillFit(request, null!);
                times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
            self.Refresh();
            times.Sort();
            double cpu = (self.TotalProcessorTime - cpuBefore).TotalMilliseconds / runs;
            Console.WriteLine($"{what,-44} {times[times.Count / 2],10:0.0} {times[0],6:0.0} {cpu,7:0.0}");
        }
    }

    private static ServiceSpec Spec(ulong replicas, long memoryBytes = 0) => new()
    {
        Annotations = new() { Name = "web" },
        Task = new()
        {
            Container = new() { Image = "redis:3.0.7" },
            Resources = new() { Reservations = new() { MemoryBytes = memoryBytes } },
        },
        Replicated = new() { Replicas = replicas },
    };
}
