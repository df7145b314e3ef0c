using System.Diagnostics;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.History;
using Skep.Manager.Listing;
using Skep.Manager.Why;
using Skep.Store;

namespace Skep.Bench.Scheduler;

/// <summary>
/// Measures the calls that the console polls. All tasks are running except those of five unschedulable services. 100 random tasks change
/// before each call.
/// </summary>
internal static class ReadBench
{
    private const int WaitingServices = 5;
    private const int ChangesBetweenCalls = 100;
    private const int WarmUpCalls = 60;
    private const string Waiting = "service00000";

    public static async Task RunAsync(Workload w, int runs)
    {
        using var store = new ClusterStore(TimeProvider.System);
        string[] taskIds = await FillAsync(store, w);
        var why = new WhyExplainer(store, new(), new(), TimeProvider.System);
        await using var history = new ChangeHistory(store, TimeProvider.System, NullLogger<ChangeHistory>.Instance);
        var lists = new ListsService(store, why.Digest, new(store, TimeProvider.System), history);
        (string Name, Func<Task> Call)[] calls =
        [
            ("Why/ClusterStatus", () => why.ClusterStatus(new(), null!)),
            ("Why/WhyService", () => why.WhyService(new() { Service = Waiting }, null!)),
            ("Why/WhyTask", () => why.WhyTask(new() { TaskId = taskIds[0] }, null!)),
            ("Why/Fixes", () => why.Fixes(new() { ServiceId = Waiting }, null!)),
            ("Lists/Services", () => lists.Services(new(), null!)),
            ("Lists/Tasks", () => lists.Tasks(new() { ServiceId = Waiting }, null!)),
            ("Lists/Nodes", () => lists.Nodes(new(), null!)),
            ("Lists/History", () => lists.History(new(), null!)),
        ];
        var random = new Random(1);
        Console.WriteLine($"\n{w.Name} of {w.ServiceCount} services\n{"",-20} {"median ms",10} {"best",6} {"first",6}");
        foreach ((string name, Func<Task> call) in calls)
        {
            var times = new List<double>();
            for (int i = 0; i < WarmUpCalls + runs; i++)
            {
                await store.BatchAsync(
                    random.GetItems(taskIds, ChangesBetweenCalls), static (tx, id) => tx.Update(tx.Get<SwarmTask>(id)!.Clone()));
                long began = Stopwatch.GetTimestamp();
                await call();
                times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
            double[] warm = [.. times.Skip(WarmUpCalls).Order()];
            Console.WriteLine($"{name,-20} {warm[runs / 2],10:0.00} {warm[0],6:0.00} {times[0],6:0}");
        }
    }

    private static async Task<string[]> FillAsync(ClusterStore store, Workload w)
    {
        Node[] nodes = [.. w.Nodes()];
        SwarmTask[] tasks = [.. w.Tasks()];
        foreach ((int i, SwarmTask task) in tasks.Index())
        {
            if (i % w.ServiceCount < WaitingServices)
            {
                task.Spec.Resources = new() { Reservations = new() { MemoryBytes = 1L << 51 } };
                task.Status.Err = "no suitable node";
            }
            else
            {
                (task.NodeId, task.Status.State) = (nodes[i / (w.TaskCount / w.NodeCount)].Id, TaskState.Running);
            }
        }
        await store.BatchAsync(nodes, static (tx, node) => tx.Create(node));
        await store.BatchAsync(tasks, static (tx, task) => tx.Create(task));
        await store.BatchAsync(tasks.Take(w.ServiceCount), (tx, task) => tx.Create(new Service
        {
            Id = task.ServiceId,
            SpecVersion = task.SpecVersion,
            Spec = new()
            {
                Annotations = new() { Name = task.ServiceId },
                Task = task.Spec,
                Replicated = new() { Replicas = (ulong)(w.TaskCount / w.ServiceCount) },
            },
        }));
        return [.. tasks.Select(static t => t.Id)];
    }
}
