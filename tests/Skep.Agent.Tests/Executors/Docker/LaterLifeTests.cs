using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Api;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>The node restarts in the middle of a step and takes it again: the engine carries out none of them twice.</summary>
public sealed class LaterLifeTests
{
    private readonly SwarmTask _task = NewTask();

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_container_that_ended_while_nobody_watched_is_not_started_again(int exitCode)
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        IController first = engine.NewLife().CreateController(_task, new Given());
        await first.PrepareAsync(Within());
        await first.StartAsync(Within());
        engine.End(_task, exitCode);

        IController later = engine.NewLife().CreateController(_task, new Given());
        await later.StartAsync(Within());

        Assert.Single(engine.Asked, "start");
        if (exitCode == 0)
        {
            await later.WaitAsync(Within());
        }
        else
        {
            Assert.Equal(exitCode, (await Assert.ThrowsAsync<TaskExitedException>(() => later.WaitAsync(Within()))).ExitCode);
        }
    }

    [Fact]
    public async Task A_container_that_was_only_created_is_started_without_another_pull()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        await engine.NewLife().CreateController(_task, new Given()).PrepareAsync(Within());

        IController later = engine.NewLife().CreateController(_task, new Given());
        await later.PrepareAsync(Within());
        await later.StartAsync(Within());

        Assert.Equal(["pull", "create", "start"], engine.Asked);
    }

    [Fact]
    public async Task A_container_that_is_stopping_gets_no_second_signal()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        (TaskCompletionSource? stopping, TaskCompletionSource? goesOn) = (NewSignal(), NewSignal());
        engine.Stopping = async _ =>
        {
            stopping.TrySetResult();
            await goesOn.Task;
        };
        IExecutor life = engine.NewLife();
        IController first = life.CreateController(_task, new Given());
        await first.PrepareAsync(Within());
        await first.StartAsync(Within());
        Task broken = first.ShutdownAsync(Within());
        await stopping.Task.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);
        await engine.EndLifeAsync(life);
        await Assert.ThrowsAsync<TaskTemporaryException>(() => broken);

        _task.Spec.Container.StopGracePeriod = new() { Seconds = 1000 };
        Task stopped = engine.NewLife().CreateController(_task, new Given()).ShutdownAsync(Within());
        await engine.EventsAsked.Task;
        goesOn.SetResult();
        engine.End(_task, 0);
        engine.Say("{}");
        await stopped;

        Assert.Single(engine.Asked, asked => asked.StartsWith("stop", StringComparison.Ordinal));
        Assert.DoesNotContain("kill", string.Join(' ', engine.Asked), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_requests_to_stop_cause_one_stop()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        (TaskCompletionSource? stopping, TaskCompletionSource? goesOn) = (NewSignal(), NewSignal());
        engine.Stopping = async _ =>
        {
            stopping.TrySetResult();
            await goesOn.Task;
        };
        IController controller = engine.NewLife().CreateController(_task, new Given());
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        using var step = new CancellationTokenSource();
        Task interrupted = controller.ShutdownAsync(step.Token);
        await stopping.Task.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);
        await step.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => interrupted);

        Task again = controller.ShutdownAsync(Within());
        goesOn.SetResult();
        await again;

        Assert.Single(engine.Asked, asked => asked.StartsWith("stop", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Steps_whose_response_was_lost_are_recognised_as_done()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        IController controller = engine.NewLife().CreateController(_task, new Given());
        engine.LosesAnswersTo = "/containers/create";
        await Assert.ThrowsAsync<TaskTemporaryException>(() => controller.PrepareAsync(Within()));
        engine.LosesAnswersTo = "/start";
        await controller.PrepareAsync(Within());
        await Assert.ThrowsAsync<TaskTemporaryException>(() => controller.StartAsync(Within()));
        engine.End(_task, 0);

        await controller.StartAsync(Within());
        await controller.WaitAsync(Within());

        Assert.Equal(["pull", "create", "start"], engine.Asked);
    }

    [Fact]
    public async Task A_container_that_belongs_to_no_task_any_more_keeps_its_grace_period()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        _task.Spec.Container.StopGracePeriod = new() { Seconds = 77 };
        IController controller = engine.NewLife().CreateController(_task, new Given());
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());

        await engine.NewLife().RemoveOrphansAsync(new HashSet<string>(), Within());

        Assert.Equal(["pull", "create", "start", "stop?t=77", "remove"], engine.Asked);
    }

    [Fact]
    public async Task A_container_is_gone_as_soon_as_it_is_removed_whenever_the_event_comes()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        IController controller = engine.NewLife().CreateController(_task, new Given());
        await controller.PrepareAsync(Within());
        await engine.EventsAsked.Task.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);
        await controller.StartAsync(Within());
        await controller.ShutdownAsync(Within());
        Assert.Equal(143, (await controller.GetContainerStatusAsync(Within()))!.ExitCode);

        await controller.RemoveAsync(Within());

        Assert.Null(await controller.GetContainerStatusAsync(Within()));
    }

    [Fact]
    public async Task A_container_that_died_with_the_machine_has_failed_although_Podman_reports_it_as_created()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        IController first = engine.NewLife().CreateController(_task, new Given());
        await first.PrepareAsync(Within());
        await first.StartAsync(Within());
        JsonNode state = engine.Containers[ObjectNames.Of(_task)]["State"]!;
        (state["Status"], state["Running"]) = ("created", false);

        IController later = engine.NewLife().CreateController(_task, new Given());
        await later.StartAsync(Within());
        TaskExitedException failed = await Assert.ThrowsAsync<TaskExitedException>(() => later.WaitAsync(Within()));
        await later.TerminateAsync(Within());
        await later.ShutdownAsync(Within());

        Assert.Equal("task: non-zero exit (255): the machine was restarted while the container was running", failed.Message);
        Assert.Single(engine.Asked, "start");
    }

    [Fact]
    public async Task A_grace_period_of_years_is_accepted()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        _task.Spec.Container.StopGracePeriod = new() { Seconds = 100_000_000 };
        IController controller = engine.NewLife().CreateController(_task, new Given());
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());

        await controller.ShutdownAsync(Within());

        Assert.Contains("stop?t=100000000", engine.Asked);
    }

    [Fact]
    public async Task A_running_task_whose_container_never_ran_has_failed()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        IController controller = engine.NewLife().CreateController(_task, new Given());
        await controller.PrepareAsync(Within());

        TaskRejectedException failed = await Assert.ThrowsAsync<TaskRejectedException>(() => controller.WaitAsync(Within()));

        Assert.Contains("has no record of starting", failed.Message, StringComparison.Ordinal);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
