using System.Diagnostics;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Bench.Shared;
using Skep.Raft;
using Skep.Store;
using Skep.Store.Durability;

namespace Skep.Bench.Store;

/// <summary>Measures write stalls while a large snapshot is captured and written.</summary>
internal static class CaptureBench
{
    private const int Objects = 500_000;
    private const int Captures = 20;
    private const int Snapshots = 5;
    private const ulong SnapshotEveryEntries = 20_000;

    public static async Task RunAsync(string directory)
    {
        await using RaftHost log = await LoneManager.OpenLogAsync(directory);
        DurableStore durable = await DurableStore.OpenAsync(
            log, new DurableStoreOptions { Founds = true, SnapshotEveryEntries = SnapshotEveryEntries });
        await durable.UntilLeadingAsync(CancellationToken.None);
        ClusterStore store = durable.Store;
        string[] ids = [.. Enumerable.Range(0, Objects).Select(static _ => Ids.New())];
        await store.BatchAsync(ids.Select(static (id, i) => (id, i)), static (tx, o) => tx.Create(NewTask(o.id, o.i)));
        Console.WriteLine(
            $"{store.Read(static view => view.Count<SwarmTask>()):N0} tasks, {Environment.WorkingSet >> 20:N0} MiB resident, "
            + $"load {Machine.Load} at start");

        List<double> capturesMs = [], cpuMs = [];
        for (int i = 0; i < Captures; i++)
        {
            TimeSpan cpu = Environment.CpuUsage.TotalTime;
            long began = Stopwatch.GetTimestamp();
            Func<Snapshot> captured = store.Capture();
            capturesMs.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            cpuMs.Add((Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds);
            GC.KeepAlive(captured);
        }
        Print($"capture, {Captures} times", capturesMs);
        Print("... CPU time", cpuMs);

        List<double> calmMs = [], busyMs = [];
        ulong last = durable.Metrics.SnapshotIndex;
        for (int i = 0, taken = -1; taken < Snapshots; i++)
        {
            // A snapshot is due after this many entries. The first one is triggered by the size of the initial fill.
            ulong since = durable.Metrics.LastIndex - last;
            long began = Stopwatch.GetTimestamp();
            string id = ids[i % Objects];
            await store.UpdateAsync(tx =>
            {
                SwarmTask changed = tx.Get<SwarmTask>(id)!.Clone();
                changed.Status.Message = "changed";
                tx.Update(changed);
            });
            if (taken >= 0)
            {
                (since < SnapshotEveryEntries - 1 ? calmMs : busyMs).Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
            if (durable.Metrics.SnapshotIndex is var now && now != last)
            {
                (last, taken) = (now, taken + 1);
            }
        }
        Print($"a transaction, one caller, {calmMs.Count:N0} without a snapshot", calmMs);
        Print($"{busyMs.Count:N0} while {Snapshots} snapshots were taken and written", busyMs);
        Console.WriteLine($"load {Machine.Load} at end");
    }

    private static void Print(string what, List<double> ms)
    {
        ms.Sort();
        Console.WriteLine(
            $"{what}: median {ms[ms.Count / 2]:0.00} ms, p99 {ms[(int)(0.99 * (ms.Count - 1))]:0.00} ms, worst {ms[^1]:0.0} ms");
    }

    private static SwarmTask NewTask(string id, int number) => new()
    {
        Id = id,
        ServiceId = $"service-{number / 100}",
        NodeId = $"node-{number % 1000}",
        Slot = (ulong)(number % 100) + 1,
        DesiredState = TaskState.Running,
        Status = new() { State = TaskState.Running, Message = "started" },
        Spec = new() { Container = new() { Image = "redis:3.0.7" } },
    };
}
