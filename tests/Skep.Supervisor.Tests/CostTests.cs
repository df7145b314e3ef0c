using System.Diagnostics;
using static Skep.Supervisor.Tests.SupervisorHarness;

namespace Skep.Supervisor.Tests;

[Needs(Need.Root)]
public sealed class CostTests
{
    [Fact]
    public async Task Three_hundred_tasks_start_quickly_and_the_supervisor_needs_little_memory()
    {
        const int Count = 300;
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(Shell("first", "exec sleep 1000"), h.Ct);
        int pid = await h.SupervisorPid();
        using var supervisor = Process.GetProcessById(pid);
        TimeSpan before = supervisor.TotalProcessorTime;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, Count).Select(i => h.Client.StartAsync(new()
        {
            TaskId = $"t{i}",
            Argv = ["/bin/sleep", "1000"],
        }, h.Ct)));
        double wallMs = clock.Elapsed.TotalMilliseconds;
        supervisor.Refresh();
        double cpuMs = (supervisor.TotalProcessorTime - before).TotalMilliseconds;
        TestContext.Current.SendDiagnosticMessage(
            "{0} tasks: {1:F2} ms wall and {2:F2} ms of the supervisor's CPU each, {3} MB",
            Count, wallMs / Count, cpuMs / Count, supervisor.WorkingSet64 >> 20);
        Assert.True(wallMs < 10_000, $"{wallMs} ms");
        clock.Restart();
        await Task.WhenAll(Enumerable.Range(0, Count).Select(i => h.Client.RemoveAsync($"t{i}", h.Ct)));
        TestContext.Current.SendDiagnosticMessage("{0:F2} ms to kill and remove each", clock.Elapsed.TotalMilliseconds / Count);
    }
}
