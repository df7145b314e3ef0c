using System.Diagnostics;
using Skep.Bench.Fleet.Agents;
using Skep.Bench.Shared;

namespace Skep.Bench.Fleet.Load;

/// <summary>A fleet and its services. Prints the cost of each phase.</summary>
internal sealed class Rig
{
    /// <summary>Each failure causes about eight store changes, so this rate yields 100 changes per second.</summary>
    public const double FailuresPerSecond = 12.5;

    private readonly Target _target;
    private readonly CancellationToken _ct;

    public Rig(Target target, int replicas, CancellationToken ct)
    {
        (_target, _ct) = (target, ct);
        Deployment = new(replicas);
        Fleet = new(Deployment.Arrive);
        Console.WriteLine($"{"phase",-34} {"s",6} {"CPU s: managers",20} {"agents",7} {"lag s",6} {"MiB: managers",17}");
    }

    public SimulatedFleet Fleet { get; }

    public Deployment Deployment { get; }

    public Task JoinAsync(int nodes) => PhaseAsync($"{nodes:N0} nodes join", async () =>
    {
        await Fleet.JoinAsync(nodes, _target, _ct);
        await Wait.UntilAsync("all sessions", () => Fleet.Agents.All(static a => a.IsConnected), _ct);
        return "";
    });

    public Task CreateNetworksAsync(int count) => Deployment.CreateNetworksAsync(_target.Control, count, _ct);

    /// <summary>Places tasks, and waits until the managers report all as running.</summary>
    public Task DeployAsync(int tasks, double perSecond = double.PositiveInfinity) =>
        PhaseAsync($"{tasks:N0} tasks, {(double.IsFinite(perSecond) ? $"{perSecond:N0} per second" : "in one burst")}", async () =>
        {
            (int arrivals, int wanted) = (Deployment.Arrivals, Deployment.Wanted);
            string[] results = await Task.WhenAll(
                Deployment.PlaceAsync(_target.Control, tasks, perSecond, _ct),
                double.IsFinite(perSecond) ? Task.FromResult("") : OvertakeAsync(afterArrivals: arrivals + (tasks / 2)));
            await Wait.UntilAsync("all reports", () => Fleet.Agents.All(static a => a.Machine.Reports.Count == 0), _ct);
            await Wait.UntilAnsweredAsync("all tasks to run", () => Deployment.RunsAsync(_target.Control, _ct), _ct);
            return $"{string.Concat(results)}, {Deployment.Arrivals - arrivals - (Deployment.Wanted - wanted):N0} tasks replaced";
        });

    /// <summary>Measures the steady state.</summary>
    public Task ObserveAsync(string name, TimeSpan time) => PhaseAsync(name, async () =>
    {
        await Task.Delay(time, _ct);
        return "";
    });

    public async Task PhaseAsync(string name, Func<Task<string>> run)
    {
        var before = _target.Pids.Append(Environment.ProcessId).ToDictionary(static pid => pid, Machine.CpuSeconds);
        int[] lostBefore = [.. Fleet.Agents.Select(static a => a.LostSessions)];
        long tableBytes = Fleet.Agents.Sum(static a => a.TableBytes);
        var clock = Stopwatch.StartNew();
        Task<string> running = run();
        TimeSpan lag = await LongestLagAsync(running);
        string result = await running;

        string Cpu(int pid) => $"{Machine.CpuSeconds(pid) - before[pid],6:0.00}";
        Console.WriteLine(
            $"{name,-34} {clock.Elapsed.TotalSeconds,6:0.0} {string.Join(' ', _target.Pids.Select(Cpu)),20} "
            + $"{Cpu(Environment.ProcessId),7} {lag.TotalSeconds,6:0.0} "
            + $"{string.Join(' ', _target.Pids.Select(static p => $"{Machine.RssMb(p),5:0}")),17}  {result}");
        if (Fleet.Agents.Sum(static a => a.TableBytes) - tableBytes is > 1_000_000 and var bytes)
        {
            Console.WriteLine($"  {bytes / 1e6:N0} MB of endpoint updates");
        }
        IEnumerable<SimulatedAgent> lost = Fleet.Agents.Where((agent, i) => agent.LostSessions > lostBefore.ElementAtOrDefault(i));
        foreach ((string reason, int count) in lost.CountBy(static a => a.WhyLost).OrderByDescending(static r => r.Value).Take(3))
        {
            Console.WriteLine($"  {count:N0} agents lost a session: {reason}");
        }
    }

    private async Task<string> OvertakeAsync(int afterArrivals)
    {
        await Wait.UntilAsync("the middle of the burst", () => Deployment.Arrivals >= afterArrivals, _ct);
        long began = Stopwatch.GetTimestamp();
        await Deployment.RunSmallServiceAsync(_target.Control, _ct);
        return $", a small service ran after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s";
    }

    // How late the agents' own thread pool runs a timer. A heartbeat that is late by this much is not the managers' fault.
    private static async Task<TimeSpan> LongestLagAsync(Task phase)
    {
        var interval = TimeSpan.FromMilliseconds(50);
        TimeSpan longest = interval;
        while (!phase.IsCompleted)
        {
            long began = Stopwatch.GetTimestamp();
            await Task.Delay(interval);
            await Task.Yield();
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
        }
        return longest - interval;
    }
}
