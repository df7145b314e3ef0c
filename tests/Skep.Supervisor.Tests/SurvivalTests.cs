using System.Diagnostics;
using Skep.Agent.Executors.Process;
using Skep.Supervisor.Protocol;
using static Skep.Supervisor.Tests.SupervisorHarness;

namespace Skep.Supervisor.Tests;

[Needs(Need.Root)]
public sealed class SurvivalTests
{
    [Fact]
    public async Task A_task_continues_after_the_agent_disconnects_and_the_next_agent_learns_of_its_end()
    {
        await using var h = new SupervisorHarness();
        SupervisorClient agent = h.NewClient();
        await agent.StartAsync(Shell("t", "echo up; trap 'exit 5' TERM; while :; do sleep 0.01; done"), h.Ct);
        await agent.DisposeAsync();
        SupervisorClient next = h.NewClient();
        Assert.Equal(TaskPhase.Running, (await next.FindAsync("t", h.Ct))!.Phase);
        await h.LineOf("t", "up");
        await next.StopAsync("t", 0, 20_000, h.Ct);
        Assert.Equal(5, (await next.WaitForEndAsync("t", h.Ct))!.ExitCode);
        await next.DisposeAsync();
        Assert.Equal(5, (await h.EndOf("t")).ExitCode);
    }

    [Fact]
    public async Task After_a_kill_the_next_supervisor_finds_the_task_and_continues_its_log()
    {
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(
            Shell("t", "trap 'echo got it; exit 6' TERM; echo one; while :; do echo more; sleep 0.02; done"), h.Ct);
        await h.LineOf("t", "one");
        int pid = (await h.Client.FindAsync("t", h.Ct))!.Pid;
        Task<TaskReport> waiting = h.EndOf("t");
        await h.KillSupervisor();
        TaskReport? found = await h.Client.FindAsync("t", h.Ct);
        Assert.Equal((TaskPhase.Running, pid), (found!.Phase, found.Pid));
        await h.Client.StopAsync("t", 0, 20_000, h.Ct);
        TaskReport end = await waiting;
        // Linux tells how another's child ended since 6.15; before that only that it has.
        Assert.True(end.ExitCode == 6 || (end.ExitCode == -1 && end.Error.Length > 0), end.ToString());
        string log = await h.LogOf("t");
        Assert.StartsWith("one\n", log, StringComparison.Ordinal);
        Assert.Contains("got it\n", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_task_that_ended_without_a_supervisor_is_reported_with_that_reason()
    {
        await using var h = new SupervisorHarness();
        await h.Client.StartAsync(Shell("t", "setsid sleep 1000 & echo $!; echo ready; sleep 1000"), h.Ct);
        await h.LineOf("t", "ready");
        TaskReport? task = await h.Client.FindAsync("t", h.Ct);
        string orphan = (await h.LogOf("t", new LogRequest("t"))).Split('\n')[0];
        int supervisor = await h.SupervisorPid();
        Libc.Stop(supervisor);
        Libc.Kill(task!.Pid);
        // Dead, but not waited for: its parent stands still.
        Assert.True(SpinWait.SpinUntil(() => !StoppingTests.Alive(task.Pid.ToString()), WaitTimeout), "the task's death");
        await KillAndWait(supervisor);
        TaskReport end = await h.EndOf("t");
        Assert.Equal((TaskPhase.Exited, -1), (end.Phase, end.ExitCode));
        Assert.Equal("it exited while no supervisor was running; its exit status is unknown", end.Error);
        Assert.False(StoppingTests.Alive(orphan));
    }

    [Fact]
    public async Task The_exit_status_is_on_disk_until_the_task_is_removed()
    {
        await using var h = new SupervisorHarness();
        await h.RunAsync(Shell("t", "echo kept; exit 9"));
        await h.KillSupervisor();
        TaskReport end = await h.EndOf("t");
        Assert.Equal(9, end.ExitCode);
        Assert.Equal("kept\n", await h.LogOf("t"));
    }

    [Fact]
    public async Task Each_state_directory_has_only_one_supervisor()
    {
        await using var h = new SupervisorHarness();
        int[] pids = await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ => (await h.NewClient().WelcomeAsync(h.Ct)).Pid));
        Assert.Single(pids.Distinct());
    }

    [Fact]
    public async Task A_supervisor_with_nothing_to_do_leaves_no_trace()
    {
        var h = new SupervisorHarness();
        await h.RunAsync(Shell("t", "true"));
        await h.DisposeAsync();
        Assert.Empty(h.CgroupDirectories());
        Assert.Empty(Directory.GetDirectories("/run", Path.GetFileName(h.RunName)));
        Assert.Empty(Directory.GetDirectories("/dev/shm", Path.GetFileName(h.RunName)));
    }

    [Fact]
    public async Task A_supervisor_that_ends_does_not_disturb_the_one_of_a_recreated_state_directory()
    {
        await using var h = new SupervisorHarness();
        SupervisorClient former = h.NewClient();
        using var leaving = Process.GetProcessById((await former.WelcomeAsync(h.Ct)).Pid);
        Directory.Delete(h.StateDir, recursive: true);
        Directory.CreateDirectory(h.StateDir);
        int pid = await h.SupervisorPid();
        Assert.NotEqual(leaving.Id, pid);

        await former.DisposeAsync();
        await Within(leaving.WaitForExitAsync(h.Ct), "the former supervisor's leaving");

        Assert.Equal(pid, (await h.NewClient().WelcomeAsync(h.Ct)).Pid);
        Assert.Equal(0, (await h.RunAsync(Shell("t", "true"))).ExitCode);
    }

    [Fact]
    public async Task Tasks_that_survive_the_deletion_of_their_state_directory_are_found_from_the_new_one()
    {
        await using var h = new SupervisorHarness();
        SupervisorClient former = h.NewClient();
        await former.StartAsync(Shell("t", "exec sleep 1000"), h.Ct);
        int pid = (await former.FindAsync("t", h.Ct))!.Pid;
        Directory.Delete(h.StateDir, recursive: true);
        Directory.CreateDirectory(h.StateDir);

        Assert.True(h.Client.MayKnowTasks);
        Assert.Equal(pid, (await h.Client.FindAsync("t", h.Ct))?.Pid);
        await h.Client.RemoveAsync("t", h.Ct);
        Assert.False(StoppingTests.Alive($"{pid}"));
    }

    private static class Libc
    {
        public static void Kill(int pid) => Skep.Supervisor.Native.Libc.Kill(pid, 9);

        public static void Stop(int pid) => Skep.Supervisor.Native.Libc.Kill(pid, 19);
    }
}
