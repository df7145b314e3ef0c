using Skep.Supervisor.Protocol;
using static Skep.Supervisor.Tests.SupervisorHarness;

namespace Skep.Supervisor.Tests;

[Needs(Need.Root)]
public sealed class StoppingTests
{
    [Fact]
    public async Task The_stop_signal_comes_first()
    {
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(Shell("t", "trap 'echo bye; exit 3' USR1; echo ready; while :; do sleep 0.01; done") with
        {
            StopSignal = 10,
            StopGraceMs = 20_000,
        }, h.Ct);
        await h.LineOf("t", "ready");
        await h.Client.StopAsync("t", 0, -1, h.Ct);
        Assert.Equal(3, (await h.EndOf("t")).ExitCode);
        Assert.EndsWith("bye\n", await h.LogOf("t"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_stop_signal_is_sent_once_however_many_stops_are_requested()
    {
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(Shell("t", "trap 'echo signal' TERM; trap 'exit 4' USR2; echo ready; while :; do sleep 0.01; done") with
        {
            StopGraceMs = 20_000,
        }, h.Ct);
        await h.LineOf("t", "ready");
        await h.Client.StopAsync("t", 0, -1, h.Ct);
        await h.LineOf("t", "signal");
        // As a restarted agent does.
        await h.NewClient().StopAsync("t", 0, -1, h.Ct);
        await h.Client.StopAsync("t", 12, -1, h.Ct);
        Assert.Equal(4, (await h.EndOf("t")).ExitCode);
        Assert.Equal("ready\nsignal\n", await h.LogOf("t"));
    }

    [Fact]
    public async Task A_process_that_ignores_the_stop_signal_is_killed_even_after_the_supervisor_was_replaced()
    {
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(
            Shell("t", "trap 'echo signal' TERM; echo ready; while :; do sleep 0.01; done") with { StopGraceMs = 3_000 }, h.Ct);
        await h.LineOf("t", "ready");
        Task stopped = h.Client.StopToEndAsync("t", 0, -1, h.Ct);
        await h.LineOf("t", "signal");
        await h.KillSupervisor();
        await Within(stopped, "the end of t");
        Assert.Equal(TaskPhase.Exited, (await h.EndOf("t")).Phase);
    }

    [Fact]
    public async Task A_process_that_ignores_the_stop_signal_is_killed_with_its_children_after_the_grace_period()
    {
        await using var h = new SupervisorHarness();
        // A grandchild in a session of its own, orphaned and deaf: only its cgroup tells whose it is.
        await h.Client.StartAsync(Shell("t",
            "trap '' TERM; setsid sh -c 'trap \"\" TERM; (trap \"\" TERM; echo $$; exec sleep 1000) & exit 0'; sh -c 'sleep 1000' & "
            + "echo ready; while :; do sleep 1; done"), h.Ct);
        await h.LineOf("t", "ready");
        Assert.SkipWhen(h.CgroupDirectories().Count == 0, "no cgroup can be had here");
        var pids = h.CgroupDirectories().Select(f => f + "/task-t/cgroup.procs").Where(File.Exists)
            .SelectMany(File.ReadAllLines).Distinct().ToList();
        Assert.True(pids.Count >= 4, string.Join(' ', pids));
        await h.Client.StopAsync("t", 0, 100, h.Ct);
        TaskReport end = await h.EndOf("t");
        Assert.Equal((9, 137), (end.Signal, end.ExitCode));
        Assert.All(pids, pid => Assert.False(Alive(pid), $"{pid} lives"));
        Assert.All(h.CgroupDirectories(), directory => Assert.False(Directory.Exists(directory + "/task-t")));
    }

    [Fact]
    public async Task Processes_that_a_task_leaves_behind_are_killed()
    {
        await using var h = new SupervisorHarness();
        TaskReport end = await h.RunAsync(Shell("t", "setsid sleep 1000 & echo $!; exit 0"));
        Assert.Equal(0, end.ExitCode);
        Assert.False(Alive((await h.LogOf("t")).Trim()));
    }

    [Fact]
    public async Task Removing_a_task_kills_it_and_deletes_its_state()
    {
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(Shell("t", "sleep 1000"), h.Ct);
        int pid = (await h.Client.FindAsync("t", h.Ct))!.Pid;
        await h.Client.RemoveAsync("t", h.Ct);
        Assert.False(Alive(pid.ToString()));
        Assert.Null(await h.Client.FindAsync("t", h.Ct));
        Assert.False(Directory.Exists(h.StateDir + "/processes/t"));
    }

    [Fact]
    public async Task A_task_killed_by_its_memory_limit_reports_that()
    {
        await using var h = new SupervisorHarness();
        Assert.SkipUnless((await h.Client.WelcomeAsync(h.Ct)).MemoryLimits, "no memory cgroup can be had here");
        TaskReport end = await h.RunAsync(Shell("t", "head -c 100m /dev/zero | tail -c 90m >/dev/null; echo survived $?") with
        {
            MemoryBytes = 16 * 1024 * 1024,
        });
        Assert.True(end.OomKilled);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Swap_is_limited_only_on_request(bool limitsSwap)
    {
        await using var h = new SupervisorHarness();
        Assert.SkipUnless((await h.Client.WelcomeAsync(h.Ct)).MemoryLimits, "no memory cgroup can be had here");

        await h.Client.StartAsync(Shell("t", "sleep 600") with { MemoryBytes = 16 << 20, LimitsSwap = limitsSwap }, h.Ct);

        // Version 1 limits memory and swap together.
        int pid = (await h.Client.FindAsync("t", h.Ct))!.Pid;
        string[][] cgroups = [.. File.ReadLines($"/proc/{pid}/cgroup").Select(static l => l.Split(':'))];
        (string file, int limit) = Array.Find(cgroups, static c => c[1] == "memory") is { } version1
            ? ($"memory{version1[2]}/memory.memsw.limit_in_bytes", 32 << 20)
            : ($"{cgroups[0][2]}/memory.swap.max", 16 << 20);
        Assert.Equal(limitsSwap, await File.ReadAllTextAsync($"/sys/fs/cgroup/{file}", h.Ct) == $"{limit}\n");
    }

    [Fact]
    public async Task The_limit_of_processes_is_enforced()
    {
        await using var h = new SupervisorHarness();
        Assert.SkipUnless((await h.Client.WelcomeAsync(h.Ct)).PidLimits, "no pids cgroup can be had here");
        await h.RunAsync(Shell("t", "for i in 1 2 3 4 5 6; do sleep 60 & done; echo more than five") with { Pids = 5 });
        Assert.DoesNotContain("more than five", await h.LogOf("t"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_cpu_limit_is_applied_to_the_task()
    {
        await using var h = new SupervisorHarness();
        Assert.SkipUnless((await h.Client.WelcomeAsync(h.Ct)).CpuLimits, "no cpu cgroup can be had here");
        await h.Client.StartAsync(Shell("t", "sleep 60") with { NanoCpus = 250_000_000 }, h.Ct);
        var limits = h.CgroupDirectories().SelectMany(f => (string[])[f + "/task-t/cpu.max", f + "/task-t/cpu.cfs_quota_us"])
            .Where(File.Exists).Select(File.ReadAllText).ToList();
        Assert.Contains(limits, text => text.StartsWith("25000", StringComparison.Ordinal));
    }

    /// <summary>Whether a process runs still; one that is dead and waits to be reaped does not.</summary>
    internal static bool Alive(string pid)
    {
        try
        {
            return !File.ReadAllText($"/proc/{pid}/stat").Split(") ")[^1].StartsWith('Z');
        }
        catch (IOException)
        {
            return false;
        }
    }
}
