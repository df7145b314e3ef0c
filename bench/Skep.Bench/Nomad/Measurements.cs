using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Nomad;

internal sealed record Result(string Name, double Value, bool IsRate = false);

/// <summary>One turn. Each version of a service sleeps for another number of seconds, which identifies its processes.</summary>
internal sealed class Measurements(IOrchestrator system)
{
    // Enough for the median not to be a node's first task, which also starts its supervisor.
    private const int Samples = 11;

    private readonly List<Result> _results = [];
    private int _seconds = 100_000;

    public static Task UntilAsync(string what, Func<Task<bool>> isSo, int everyMs = 5) =>
        Machine.UntilAsync(what, TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(everyMs), isSo);

    public async Task<(double OneCaller, double ManyCallers)> WriteRatesAsync()
    {
        await system.StartAsync();
        int leader = await system.LeaderAsync();
        return (await WritesPerSecondAsync(leader, callers: 1, seconds: 3), await WritesPerSecondAsync(leader, callers: 64, seconds: 3));
    }

    public async Task<List<Result>> RunAsync()
    {
        // The first start would also time the compilation of the benchmark's own client.
        await StartAndWriteAsync();
        await system.StopAsync();
        await TimeAsync("cold start to the first write", StartAndWriteAsync);
        await system.UntilNodesAreReadyAsync();
        await Task.Delay(TimeSpan.FromSeconds(10));
        _results.Add(new("memory of an idle node, MiB", Processes.OrchestratorMiB() / IOrchestrator.Servers));
        int leader = await system.LeaderAsync();
        await WritesPerSecondAsync(leader, callers: 64, seconds: 1);
        _results.Add(new("writes per second, 1 caller", await WritesPerSecondAsync(leader, callers: 1, seconds: 3), IsRate: true));
        await SingleTasksAsync();
        _results.Add(new("writes per second, 64 callers", await WritesPerSecondAsync(leader, callers: 64, seconds: 3), IsRate: true));

        await DeployAsync("updated", 100, ++_seconds);
        await TimeAsync("rolling update of 100 tasks", () => DeployAsync("updated", 100, ++_seconds));
        await StopTasksAsync("updated");

        await DeployAsync("scaled", 1, ++_seconds);
        await TimeAsync("1 to 500 tasks", () => DeployAsync("scaled", 500, _seconds));
        _results.Add(new("memory of a node with 500 tasks in the cluster, MiB", Processes.OrchestratorMiB() / IOrchestrator.Servers));
        await StopTasksAsync("scaled");

        leader = await system.LeaderAsync();
        await TimeAsync("leader killed, to the next write", () =>
        {
            system.Kill(leader);
            return UntilAsync("a write", () => system.TryWriteAsync((leader + 1) % IOrchestrator.Servers));
        });
        return _results;
    }

    private async Task StartAndWriteAsync()
    {
        await system.StartAsync();
        await UntilAsync("a write", () => system.TryWriteAsync(0));
    }

    private async Task SingleTasksAsync()
    {
        int first = _seconds + 1;
        for (int i = 0; i < Samples; i++)
        {
            await TimeAsync("from the command to one running task", () => DeployAsync($"single-{i}", 1, ++_seconds));
        }

        // Both systems must have seen the tasks run.
        await Task.Delay(TimeSpan.FromSeconds(2));
        foreach (int seconds in Enumerable.Range(first, Samples))
        {
            using var task = Process.GetProcessById(Processes.Sleeping(seconds).Single());
            await TimeAsync("a killed task runs again", () =>
            {
                task.Kill();
                return UntilAsync("a restart", () => Task.FromResult(Processes.Sleeping(seconds).Any(pid => pid != task.Id)));
            });
        }
    }

    private Task DeployAsync(string name, int replicas, int seconds) => Task.WhenAll(
        system.DeployAsync(name, replicas, seconds),
        UntilAsync($"{replicas} tasks", () => Task.FromResult(Processes.Sleeping(seconds).Length == replicas), replicas == 1 ? 5 : 100));

    // Nomad may leave processes behind. They only sleep, and end with the turn's namespaces.
    private async Task StopTasksAsync(string name)
    {
        await system.DeployAsync(name, 0, _seconds);
        var clock = Stopwatch.StartNew();
        await UntilAsync("no tasks", () => Task.FromResult(CountTasks() == 0 || clock.Elapsed > TimeSpan.FromMinutes(1)), everyMs: 100);
        if (CountTasks() is > 0 and var left)
        {
            Console.WriteLine($"{system.GetType().Name}: {left} tasks still run a minute after scaling to 0");
        }

        int CountTasks() => Processes.Sleeping(_seconds).Length;
    }

    private async Task TimeAsync(string name, Func<Task> run)
    {
        long began = Stopwatch.GetTimestamp();
        await run();
        _results.Add(new($"{name}, ms", Stopwatch.GetElapsedTime(began).TotalMilliseconds));
    }

    private async Task<double> WritesPerSecondAsync(int server, int callers, int seconds)
    {
        var clock = Stopwatch.StartNew();
        int[] writes = await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            int done = 0;
            while (clock.Elapsed.TotalSeconds < seconds)
            {
                done += await system.TryWriteAsync(server) ? 1 : throw new InvalidOperationException("a healthy cluster refused a write");
            }
            return done;
        }));
        return writes.Sum() / clock.Elapsed.TotalSeconds;
    }
}
