using System.Diagnostics;
using BatchFramework;
using Skep.Bench.Fleet;
using Skep.Bench.Fleet.Agents;
using Skep.Bench.Shared;
using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Kind = Skep.Mesos.Scheduler.Call.Types.Type;

namespace Skep.Bench.Offers;

/// <summary>A framework that launches tasks at real managers, in protobuf, and acknowledges every update.</summary>
internal static class LaunchBench
{
    private const int TasksInAccept = 10;
    private const int CallsAtOnce = 32;

    /// <summary>One task after another on one real node: from sending ACCEPT to reading TASK_RUNNING.</summary>
    public static async Task LatencyAsync(int tasks)
    {
        int port = Loopback.FreePort();
        await using LocalCluster group = await LocalCluster.StartAsync(1, _ => ["--offers", $"{port}"]);
        using MasterConnection master = Connect([port]);
        var times = new List<double>();
        long? began = null;
        Offer? held = null;
        await foreach (Event next in master.EventsAsync())
        {
            held = next.Offers?.Offers_[0] ?? held;
            if (next.Update?.Status is { } status)
            {
                times.AddRange(status.State == RunState.TaskRunning ? [Stopwatch.GetElapsedTime(began!.Value).TotalMilliseconds] : []);
                began = status.State == RunState.TaskFinished ? null : began;
                await AcknowledgeAsync(master, status);
            }
            if (times.Count == tasks && began is null)
            {
                break;
            }
            if (began is null && held is not null)
            {
                began = Stopwatch.GetTimestamp();
                await AcceptAsync(master, held, 1, new() { Command = new() { Value = "sleep 0.02" } });
                held = null;
            }
        }
        times.Sort();
        Console.WriteLine(
            $"ACCEPT to TASK_RUNNING, {tasks} processes: p50 {times[tasks / 2]:0.0} ms, p99 {times[tasks * 99 / 100]:0.0} ms");
    }

    /// <summary>Many tasks on simulated nodes: the time until all are stored, and until all are reported as running.</summary>
    public static async Task RateAsync(int managers, int nodes, int tasks)
    {
        int[] ports = Loopback.FreePorts(managers);
        await using LocalCluster group = await LocalCluster.StartAsync(managers, member => ["--offers", $"{ports[member]}"]);
        await new SimulatedFleet(static _ => { }).JoinAsync(nodes, Target.Of(group), CancellationToken.None);
        using MasterConnection master = Connect(ports);
        using var room = new SemaphoreSlim(CallsAtOnce);
        var container = new TaskInfo
        {
            Command = new() { Value = "sleep 1000", User = "1000" },
            Container = new()
            {
                Type = ContainerInfo.Types.Type.Docker,
                Docker = new() { Image = "busybox", Network = DockerInfo.Types.Network.Bridge },
            },
        };
        (int launched, int stored, int running) = (0, 0, 0);
        (Stopwatch watch, double storedAfter) = (new Stopwatch(), 0);
        await foreach (Event next in master.EventsAsync())
        {
            foreach (Offer offer in next.Offers?.Offers_.Where(o => launched < tasks && RunsContainers(o)) ?? [])
            {
                watch.Start();
                launched += TasksInAccept;
                await BesideOthersAsync(async () =>
                {
                    await AcceptAsync(master, offer, TasksInAccept, container);
                    storedAfter = Interlocked.Add(ref stored, TasksInAccept) == tasks ? watch.Elapsed.TotalSeconds : storedAfter;
                });
            }
            if (next.Update?.Status is { } status)
            {
                await BesideOthersAsync(() => AcknowledgeAsync(master, status));
                if (status.State == RunState.TaskRunning && ++running == tasks)
                {
                    break;
                }
            }
        }
        Console.WriteLine(
            $"{tasks} tasks, {TasksInAccept} in an ACCEPT, {managers} managers, {nodes} simulated nodes: "
            + $"{tasks / storedAfter:0} stored per second; "
            + $"{tasks / watch.Elapsed.TotalSeconds:0} per second until the last is known to run");

        // The last acknowledgements must end before the connection closes.
        for (int i = 0; i < CallsAtOnce; i++)
        {
            await room.WaitAsync();
        }

        async Task BesideOthersAsync(Func<Task> call)
        {
            await room.WaitAsync();
            _ = call().ContinueWith(_ => room.Release(), TaskScheduler.Default);
        }
    }

    private static bool RunsContainers(Offer offer) =>
        offer.Attributes.Any(static a => a is { Name: "skep.containers", Text.Value: "yes" });

    private static MasterConnection Connect(int[] ports) =>
        new([.. ports.Select(static port => $"127.0.0.1:{port}")], null, new() { Name = "bench", User = "nobody" });

    private static Task AcceptAsync(MasterConnection master, Offer offer, int count, TaskInfo model)
    {
        IEnumerable<TaskInfo> tasks = Enumerable.Range(0, count).Select(_ => new TaskInfo(model)
        {
            Name = "task",
            TaskId = MesosId.Of(Guid.NewGuid().ToString()),
            AgentId = offer.AgentId,
            Resources = { new AgentResource { Name = "cpus", Type = ValueKind.Scalar, Scalar = new() { Value = 0.01 } } },
        });
        var launch = new Operation { Type = Operation.Types.Type.Launch, Launch = new() { TaskInfos = { tasks } } };
        var accept = new Accept { OfferIds = { offer.Id }, Operations = { launch }, Filters = new() { RefuseSeconds = 0 } };
        return master.CallAsync(new() { Type = Kind.Accept, Accept = accept });
    }

    private static Task AcknowledgeAsync(MasterConnection master, StatusUpdate status) => status.HasUuid
        ? master.CallAsync(
            new() { Type = Kind.Acknowledge, Acknowledge = new() { AgentId = status.AgentId, TaskId = status.TaskId, Uuid = status.Uuid } })
        : throw new InvalidOperationException($"a task was not launched: {status}");
}
