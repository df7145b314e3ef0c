using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Api;
using Skep.Specs.Labels;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

[Needs(Need.Docker)]
public sealed class DockerControllerTests(EngineFixture fixture)
{
    private async Task<DockerRun> NewRunAsync() => new(await fixture.GetAsync());

    [Fact]
    public async Task A_task_is_prepared_started_watched_and_removed_as_one_container()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = Shell("echo hello; sleep 1000");
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());

        ContainerStatus? status = await controller.GetContainerStatusAsync(Within());
        Assert.NotNull(status);
        Assert.True(status.Pid > 0);
        JsonElement container = await run.Engine.GetAsync($"/containers/{status.ContainerId}/json");
        Assert.Equal($"/web.1.{task.Id}", container.GetProperty("Name").GetString());
        JsonElement labels = container.GetProperty("Config").GetProperty("Labels");
        Assert.Equal(task.Id, labels.GetProperty("com.docker.swarm.task.id").GetString());
        Assert.Equal("web", labels.GetProperty("com.docker.swarm.service.name").GetString());
        Assert.Equal("node1", labels.GetProperty("com.docker.swarm.node.id").GetString());

        await controller.RemoveAsync(Within());
        Assert.Null(await controller.GetContainerStatusAsync(Within()));
    }

    [Fact]
    public async Task After_a_restart_each_step_can_be_repeated_and_creates_nothing_twice()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = Shell("sleep 1000");
        IController first = run.Controller(task);
        await first.PrepareAsync(Within());
        await first.PrepareAsync(Within());
        await first.StartAsync(Within());
        ContainerStatus? before = await first.GetContainerStatusAsync(Within());

        await using var later = new DockerRun(run.Engine, run.StateDirectory);
        IController second = later.Controller(task);
        await second.PrepareAsync(Within());
        await second.StartAsync(Within());
        Assert.Equal(before, await second.GetContainerStatusAsync(Within()));
    }

    [Fact]
    public async Task Waiting_ends_when_the_container_does()
    {
        await using DockerRun run = await NewRunAsync();
        Assert.Equal("done\n", await run.OutputOfAsync(Shell("sleep 0.2; echo done")));
    }

    [Fact]
    public async Task An_exit_code_other_than_0_is_a_failure_with_that_code()
    {
        await using DockerRun run = await NewRunAsync();
        IController controller = run.Controller(Shell("exit 3"));
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        TaskExitedException exit = await Assert.ThrowsAsync<TaskExitedException>(() => controller.WaitAsync(Within()));
        Assert.Equal("task: non-zero exit (3)", exit.Message);
        Assert.Equal(3, exit.Status!.ExitCode);
    }

    [Fact]
    public async Task A_container_that_is_removed_by_hand_is_a_failure()
    {
        await using DockerRun run = await NewRunAsync();
        IController controller = run.Controller(Shell("sleep 1000"));
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        Task wait = controller.WaitAsync(Within());
        string id = (await controller.GetContainerStatusAsync(Within()))!.ContainerId;
        await run.Engine.SendAsync(HttpMethod.Delete, $"/containers/{id}?force=1");
        await Assert.ThrowsAnyAsync<Exception>(() => wait);
        Assert.IsNotType<OperationCanceledException>(wait.Exception?.InnerException);
    }

    [Fact]
    public async Task Shutdown_sends_the_stop_signal_and_waits_for_the_grace_period()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = Shell(
            "trap 'echo caught; exit 0' USR1; while :; do sleep 0.1; done", t => t.Spec.Container.StopSignal = "SIGUSR1");
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        await controller.ShutdownAsync(Within());
        Assert.Equal("caught\n", await LogOfAsync(controller));

        // Once more changes nothing, and one that never was is stopped already.
        await controller.ShutdownAsync(Within());
        await run.Controller(Shell("true")).ShutdownAsync(Within());
    }

    [Fact]
    public async Task A_missing_image_is_rejected_with_the_engines_message()
    {
        await using DockerRun run = await NewRunAsync();
        IController controller = run.Controller(NewTask(t => t.Spec.Container.Image = "nowhere:1"));
        TaskRejectedException rejected = await Assert.ThrowsAsync<TaskRejectedException>(() => controller.PrepareAsync(Within()));
        Assert.StartsWith("No such image: nowhere:1", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_bind_mount_of_a_missing_path_is_rejected_with_the_engines_message()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = NewTask(
            t => t.Spec.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Bind, Source = "/does/not/exist", Target = "/x" }));
        TaskRejectedException rejected = await Assert.ThrowsAsync<TaskRejectedException>(() => run.Controller(task).PrepareAsync(Within()));
        Assert.Contains("bind source path does not exist", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_engine_that_does_not_respond_is_a_temporary_error()
    {
        await using DockerRun run = await NewRunAsync();
        await using var executor = new Agent.Executors.Docker.DockerExecutor(
            new() { Socket = Path.Combine(run.StateDirectory, "none.sock"), StateDirectory = run.StateDirectory },
            Microsoft.Extensions.Logging.Abstractions.NullLogger<Agent.Executors.Docker.DockerExecutor>.Instance);
        await using IController controller = executor.CreateController(Shell("true"), run.Files);
        TaskTemporaryException temporary = await Assert.ThrowsAsync<TaskTemporaryException>(() => controller.PrepareAsync(Within()));
        Assert.Contains("is not responding", temporary.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<TaskTemporaryException>(() => executor.DescribeAsync(Within()));
    }

    [Fact]
    public async Task A_container_with_a_health_check_has_started_once_it_is_healthy()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = Shell("sleep 0.5; touch /tmp/ready; sleep 1000", Healthy("test -f /tmp/ready"));
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        JsonElement state = (await run.Engine.GetAsync($"/containers/web.1.{task.Id}/json")).GetProperty("State");
        Assert.Equal("healthy", state.GetProperty("Health").GetProperty("Status").GetString());
    }

    [Fact]
    public async Task A_container_that_becomes_unhealthy_is_stopped_and_has_failed()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = Shell("sleep 1000", Healthy("test ! -e /sick"));
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());

        await File.WriteAllTextAsync($"/proc/{(await controller.GetContainerStatusAsync(Within()))!.Pid}/root/sick", "", Within());

        TaskRejectedException failed = await Assert.ThrowsAsync<TaskRejectedException>(() => controller.WaitAsync(Within()));
        Assert.Equal("unhealthy container", failed.Message);
        JsonElement state = (await run.Engine.GetAsync($"/containers/web.1.{task.Id}/json")).GetProperty("State");
        Assert.False(state.GetProperty("Running").GetBoolean());
        Assert.Equal(TaskErrors.CheckFailing, run.Files.Problem); // for the time that the stop takes
    }

    [Fact]
    public async Task A_task_with_replicated_volumes_reports_a_full_disk_while_it_starts()
    {
        await using DockerRun run = await NewRunAsync();
        IController controller = run.Controller(Member(check: "false", diskSize: "1m"));
        await controller.PrepareAsync(Within());

        TaskTemporaryException waiting = await Assert.ThrowsAsync<TaskTemporaryException>(() => controller.StartAsync(Within()));

        Assert.Equal(TaskErrors.VolumeFull, waiting.Message);
    }

    [Fact]
    public async Task A_task_with_replicated_volumes_reports_a_failing_check_while_it_has_retries_left()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = Member(check: "test ! -e /data/sick", diskSize: "65m");
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        string sick = $"/proc/{(await controller.GetContainerStatusAsync(Within()))!.Pid}/root/data/sick";
        using var watching = new CancellationTokenSource();
        Task end = controller.WaitAsync(watching.Token);

        await File.WriteAllTextAsync(sick, "", Within());
        await Poll.UntilAsync("the failure is reported", () => run.Files.Problem == TaskErrors.CheckFailing);
        await File.WriteAllBytesAsync(sick, new byte[2 << 20], Within());
        await Poll.UntilAsync("the full disk is reported", () => run.Files.Problem == TaskErrors.CheckFailingOnFullDisk);
        File.Delete(sick);
        await Poll.UntilAsync("the recovery is reported", () => run.Files.Problem == "");

        await watching.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => end);
    }

    [Fact]
    public async Task A_container_that_was_found_unhealthy_before_a_restart_is_stopped_although_it_has_recovered()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = Shell("sleep 1000", Healthy("true"));
        task.Spec.Container.StopGracePeriod = new();
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());

        new StopMarks(Path.Combine(run.StateDirectory, "worker", "unhealthy")).Set(task.Id, DateTimeOffset.UnixEpoch);

        TaskRejectedException failed = await Assert.ThrowsAsync<TaskRejectedException>(() => controller.WaitAsync(Within()));
        Assert.Equal("unhealthy container", failed.Message);
    }

    [Fact]
    public async Task The_output_of_a_failed_health_check_ends_the_log_and_is_not_in_the_error()
    {
        await using DockerRun run = await NewRunAsync();
        SwarmTask task = Shell("echo started; sleep 1000", Healthy("echo connecting; echo password rejected; exit 1"));
        task.Spec.Container.Healthcheck.StartPeriod = null;
        task.Spec.Container.StopGracePeriod = new();
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());

        TaskRejectedException failed = await Assert.ThrowsAsync<TaskRejectedException>(() => controller.StartAsync(Within()));

        Assert.Equal("unhealthy container", failed.Message);
        Assert.Equal(
            "started\nhealth check failed (exit code 1): connecting\nhealth check failed (exit code 1): password rejected\n",
            await LogOfAsync(controller));
        Assert.Equal("started\n", await LogOfAsync(controller, new() { Streams = { LogStream.Stdout } }));
        Assert.Equal("", await LogOfAsync(controller, new() { Tail = -1 }));
    }

    [Fact]
    public async Task Containers_of_this_node_that_belong_to_no_task_are_removed()
    {
        await using DockerRun run = await NewRunAsync();
        (SwarmTask? kept, SwarmTask? lost) = (Shell("sleep 1000"), Shell("sleep 1000"));
        foreach (SwarmTask? task in new[] { kept, lost })
        {
            IController controller = run.Controller(task);
            await controller.PrepareAsync(Within());
            await controller.StartAsync(Within());
        }

        await using var later = new DockerRun(run.Engine, run.StateDirectory);
        await using var other = new DockerRun(run.Engine);
        await other.Executor.RemoveOrphansAsync(new HashSet<string>(), Within());
        await later.Executor.RemoveOrphansAsync(new HashSet<string> { kept.Id }, Within());
        var names = (await run.Engine.ContainersAsync()).Select(c => c.GetProperty("Names")[0].GetString()).ToList();
        Assert.Contains($"/web.1.{kept.Id}", names);
        Assert.DoesNotContain($"/web.1.{lost.Id}", names);
    }

    [Fact]
    public async Task The_engine_describes_the_node()
    {
        await using DockerRun run = await NewRunAsync();
        NodeDescription description = await run.Executor.DescribeAsync(Within());
        Assert.NotEmpty(description.Engine.EngineVersion);
        Assert.Equal("linux", description.Platform.Os);
        Assert.True(description.Resources.NanoCpus >= 1_000_000_000);
        Assert.True(description.Resources.MemoryBytes > 0);
        Assert.Contains(description.Engine.Plugins, p => p is { Type: "Volume", Name: "local" });
        Assert.Contains(description.Engine.Plugins, p => p is { Type: "Network", Name: "bridge" });
        Assert.Contains(description.Engine.Plugins, p => p is { Type: "Log", Name: "json-file" });
    }

    private static Action<SwarmTask> Healthy(string test) => t => t.Spec.Container.Healthcheck = new HealthConfig
    {
        Test = { "CMD-SHELL", test },
        Interval = new() { Nanos = 200_000_000 },
        Timeout = new() { Seconds = 5 },
        Retries = 2,
        StartPeriod = new() { Seconds = 10 },
    };

    private static SwarmTask Member(string check, string diskSize)
    {
        SwarmTask task = Shell("sleep 1000", Healthy(check));
        task.Spec.Container.Healthcheck.Retries = 10_000;
        var disk = new Driver { Name = "local", Options = { ["type"] = "tmpfs", ["device"] = "tmpfs", ["o"] = $"size={diskSize}" } };
        task.Spec.Container.Mounts.Add(
            new Mount { Type = Mount.Types.Type.Volume, Target = "/data", VolumeOptions = new() { DriverConfig = disk } });
        task.ServiceAnnotations.Labels["skep.replicated"] = "true";
        task.SpecVersion = SkepLabels.SpecVersionOf(new() { Annotations = task.ServiceAnnotations }, null, 0, SkepLabels.Level);
        return task;
    }
}
