using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Network;

/// <summary>
/// Counts failed requests while the tasks of a service are replaced. Each request resolves the name, opens a connection and is never
/// retried. The tasks have a health check, and exit immediately on the stop signal.
/// </summary>
internal static class UpdateBench
{
    private const string Service = "web";
    private const int Replicas = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(Rig rig, Options _)
    {
        Console.WriteLine(
            $"Failed requests to {Replicas} replicas on two other nodes; a request starts every {Interval.TotalMilliseconds} ms");
        Console.WriteLine($"{"",-24}{"requests",10}{"failed",8}{"s",8}{"load",8}  first failure");
        foreach (Contender contender in rig.Contenders)
        {
            Orchestrator orchestrator = contender.Orchestrator;
            Task<IReadOnlyList<Container>> UntilAllAsync(Func<Container, bool> isSo) =>
                orchestrator.UntilAsync(Service, all => all.Count == Replicas && all.All(c => c.IsHealthy && isSo(c)));

            await orchestrator.CreateAsync(
                Service, orchestrator.NotOn(rig.Machines[0]), "--replicas", $"{Replicas}",
                "--update-parallelism", "1", "--update-order", "stop-first",
                "--health-cmd", "echo-server call 127.0.0.1 80", "--health-interval", "1s", "--restart-delay", "100ms");
            HashSet<string> old = [.. (await UntilAllAsync(static _ => true)).Select(static c => c.Id)];
            await Machine.UntilAsync(
                "the first response", Orchestrator.Timeout, Orchestrator.Step,
                async () => await contender.Client.TryRequestAsync(orchestrator.NameOf(Service), RequestTimeout) is null);

            await UnderLoadAsync(contender, "rolling update", async () =>
            {
                await orchestrator.UpdateAsync(Service, "--env-add", "VERSION=2");
                if (!(await UntilAllAsync(c => !old.Contains(c.Id))).Any(c => c.Host == rig.Machines[2]))
                {
                    throw new InvalidOperationException($"{rig.Machines[2].Name} has no task to drain");
                }
            });
            await UnderLoadAsync(contender, "drain", async () =>
            {
                await orchestrator.SetDrainedAsync(rig.Machines[2], true);
                await UntilAllAsync(c => c.Host != rig.Machines[2]);
            });
            await orchestrator.RemoveAsync(Service);
            await orchestrator.SetDrainedAsync(rig.Machines[2], false);
        }
    }

    private static async Task UnderLoadAsync(Contender contender, string what, Func<Task> change)
    {
        long began = Stopwatch.GetTimestamp();
        var changing = Task.Run(change);
        List<Task<string?>> requests = [];
        using var timer = new PeriodicTimer(Interval);
        while (!changing.IsCompleted && await timer.WaitForNextTickAsync())
        {
            requests.Add(contender.Client.TryRequestAsync(contender.Orchestrator.NameOf(Service), RequestTimeout));
        }
        await changing;
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        string[] failures = [.. (await Task.WhenAll(requests)).OfType<string>()];
        Console.WriteLine(
            $"{$"{contender.Name}, {what}",-24}{requests.Count,10}{failures.Length,8}{seconds,8:0.0}{Machine.Load,8}"
            + (failures is [string first, ..] ? $"  {first}" : ""));
    }
}
