using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Running;

/// <summary>Three nodes on one engine of the tests' own, with stand-ins for redis.</summary>
public sealed class ContainerNodes : IAsyncLifetime
{
    private DockerEngine? _engine;
    private SkepCluster? _cluster;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    internal async Task<(SkepCluster Cluster, DockerEngine Engine)> GetAsync()
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        Assert.SkipUnless(File.Exists("/usr/bin/redis-server"), "there is no /usr/bin/redis-server (Debian: redis-server)");
        Programs.Need();
        if (_cluster is null)
        {
            _engine = await DockerEngine.StartAsync();
            await _engine.ImportRedisAsync();
            _cluster = await SkepCluster.StartAsync(2, "5s", "--engine-addr", "unix://" + _engine.Socket);
            await Wait.Until(
                "the nodes show their engine",
                async () => (await _cluster.NodesAsync()).All(n => n.Description.Engine.EngineVersion.Length > 0),
                _cluster.LogsAsync);
        }
        return (_cluster, _engine!);
    }

    internal async Task TellAsync()
    {
        if (_cluster is not null && TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(await _cluster.LogsAsync());
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
        if (_engine is not null)
        {
            await _engine.DisposeAsync();
        }
    }
}

public sealed class Services_of_containers(ContainerNodes nodes) : IClassFixture<ContainerNodes>, IAsyncDisposable
{
    public ValueTask DisposeAsync() => new(nodes.TellAsync());

    [Fact]
    public async Task Why_shows_the_output_of_a_failed_health_check()
    {
        (SkepCluster c, _) = await nodes.GetAsync();
        await c.OkAsync(
            "service", "create", "--name", "sick", "--image", "busybox", "--args", "sleep,1000", "--restart-condition", "none",
            "--stop-grace-period", "1s", "--health-cmd", "echo password rejected; exit 1", "--health-interval", "200ms");

        await Wait.Until(
            "why shows the output",
            async () => (await c.OkAsync("service", "why", "sick"))
                .Contains("| health check failed (exit code 1): password rejected\n", StringComparison.Ordinal),
            () => c.OkAsync("service", "why", "sick"));

        Assert.Equal("unhealthy container", Assert.Single(await c.TasksAsync("sick")).Status.Err);
        await c.RemoveAsync("sick");
    }

    [Fact]
    public async Task A_command_runs_in_a_container_as_docker_exec_runs_it()
    {
        (SkepCluster c, _) = await nodes.GetAsync();
        await c.OkAsync("service", "create", "--name", "inside", "--image", "redis:3.0.5");
        await c.RunsAsync("inside", 1);
        Said said = await c.CtlWithInputAsync(
            "typed", "exec", "--env", "SIZE=3", "inside.1", "sh", "-c", "cat; echo \" $SIZE\"; echo wrong >&2; exit 7");
        Assert.Equal((7, "typed 3\n", "wrong\n"), (said.Exit, said.Output, said.Errors));
        Said missing = await c.CtlAsync("exec", "inside.1", "no-such-command");
        Assert.InRange(missing.Exit, 126, 127); // earlier engines, and later ones
        Assert.Contains("no-such-command", missing.Output + missing.Errors, StringComparison.Ordinal);
        await c.RemoveAsync("inside");
    }

    [Fact]
    public async Task Files_whose_names_are_not_UTF8_are_kept_or_reported()
    {
        (SkepCluster c, _) = await nodes.GetAsync();
        await c.OkAsync("service", "create", "--name", "latin", "--image", "redis:3.0.5");
        await c.RunsAsync("latin", 1);

        await Latin1Names.AreKeptOrReportedAsync(c, "latin:/data");

        await c.RemoveAsync("latin");
    }

    [Fact]
    public async Task A_container_has_windows_and_gives_files()
    {
        (SkepCluster c, DockerEngine engine) = await nodes.GetAsync();
        await using UserScreen screen = await UserScreen.StartAsync();
        await engine.ImportAsync("frame", "latest", ImageTar.Frame);
        string[] machine = ["--bind", "/usr:/usr:ro"];
        const string Script = "xclock -title ticking & while [ ! -f /tmp/go ]; do sleep 0.1; done; exit 5";
        Task<Said> running = Shell.RunAsync(
            Programs.Swarmctl,
            ["gui", "run", "--name", "clock", .. machine, "frame", "sh", "-c", Script],
            null,
            new Dictionary<string, string>(screen.Variables) { ["SWARM_SOCKET"] = c.Socket });
        await screen.WindowAsync("ticking");
        Assert.Matches("/dev/shm .*size=2097152k", await c.OkAsync("exec", "clock", "cat", "/proc/mounts"));

        string directory = Directory.CreateTempSubdirectory("skep-files-").FullName;
        await c.OkAsync("task", "cp", "clock:/etc/hostname", directory);
        Assert.Equal(
            (await c.OkAsync("exec", "clock", "cat", "/etc/hostname")).Trim(),
            (await File.ReadAllTextAsync(Path.Combine(directory, "hostname"), TestContext.Current.CancellationToken)).Trim());
        await File.WriteAllTextAsync(Path.Combine(directory, "go"), "now\n", TestContext.Current.CancellationToken);
        await c.OkAsync("task", "cp", Path.Combine(directory, "go"), "clock:/tmp");
        Directory.Delete(directory, recursive: true);

        // The program ends when it finds the file.
        Assert.Equal(5, (await running).Exit);
    }

    [Fact]
    public async Task The_transcript_of_redis_goes_word_for_word()
    {
        (SkepCluster c, DockerEngine engine) = await nodes.GetAsync();
        await c.OkAsync("service", "create", "--name", "redis", "--image", "redis:3.0.5");
        await c.RunsAsync("redis", 1);
        Assert.Matches(
            @"^ID +Name +Image +Replicas *\n-- +---- +----- +-------- *\n[0-9a-z]{25}  redis  redis:3\.0\.5  1/1 *\n$",
            await c.OkAsync("service", "ls"));
        await c.OkAsync("service", "update", "redis", "--replicas", "6");
        await c.RunsAsync("redis", 6);
        await c.OkAsync("service", "update", "redis", "--image", "redis:3.0.6");
        await c.RunsAsync("redis", 6, t => t.Spec.Container.Image.StartsWith("redis:3.0.6", StringComparison.Ordinal));
        await Wait.Until(
            "the update completes",
            async () => (await c.ServiceAsync("redis")).UpdateStatus.State == UpdateStatus.Types.UpdateState.Completed);

        await c.OkAsync("service", "update", "redis", "--image", "redis:3.0.7", "--update-parallelism", "2", "--update-delay", "3s");
        string seen = "";
        await Wait.Until(
            "the update is seen half way",
            async () => (seen = await c.OkAsync("service", "inspect", "redis")).Contains("redis:3.0.6", StringComparison.Ordinal)
                && Regex.Count(seen, @"redis:3\.0\.7 ") >= 2,
            () => Task.FromResult(seen));
        Assert.Matches(
            @"Update Status *\n State +: UPDATING\n Started +: .* ago\n Message +: update in progress\nTemplate *\n Container *\n  Image +: redis:3\.0\.7\n",
            seen.Replace(": now\n", ": 0 seconds ago\n", StringComparison.Ordinal));
        await c.RunsAsync("redis", 6, t => t.Spec.Container.Image.StartsWith("redis:3.0.7", StringComparison.Ordinal));
        Assert.Equal(6, (await engine.ContainersAsync()).Count(x => x.GetProperty("State").GetString() == "running"));
        await c.RemoveAsync("redis");
        await Wait.Until("its containers are gone", async () => (await engine.ContainersAsync()).Count == 0, c.LogsAsync);
    }

    [Fact]
    public async Task An_image_that_is_nowhere_is_REJECTED_with_the_engines_words_and_tried_again_with_back_off()
    {
        (SkepCluster c, _) = await nodes.GetAsync();
        await c.OkAsync("service", "create", "--name", "nowhere", "--image", "nobody/nothing:1", "--restart-delay", "1s");
        await Wait.Until(
            "a second try is rejected, too",
            async () => (await c.TasksAsync("nowhere")).Count(t => t.Status.State == TaskState.Rejected) >= 2,
            c.LogsAsync);
        SwarmTask rejected = (await c.TasksAsync("nowhere")).First(t => t.Status.State == TaskState.Rejected);
        Assert.Contains("nobody/nothing:1", rejected.Status.Err, StringComparison.Ordinal);
        Assert.Contains("nobody/nothing:1", await c.OkAsync("service", "why", "nowhere"), StringComparison.Ordinal);
        await c.RemoveAsync("nowhere");
    }

    [Fact]
    public async Task A_mistyped_tag_pauses_the_update_and_the_only_task_runs_on()
    {
        (SkepCluster c, _) = await nodes.GetAsync();
        await c.OkAsync("service", "create", "--name", "typo", "--image", "redis:3.0.5");
        SwarmTask before = (await c.RunsAsync("typo", 1))[0];

        Said update = await c.CtlAsync("service", "update", "typo", "--image", "redis:typo", "--detach=false");

        Assert.Equal(255, update.Exit);
        Assert.Matches("update paused(.|\n)*redis:typo", await c.OkAsync("service", "why", "typo"));
        await c.OkAsync("service", "rollback", "typo", "--detach=false");
        SwarmTask after = Assert.Single(await c.RunningAsync("typo"));
        Assert.Equal((before.Id, before.Status.Container.Pid), (after.Id, after.Status.Container.Pid));
        await c.RemoveAsync("typo");
    }

    [Fact]
    public async Task Agents_killed_containers_killed_and_an_engine_started_again_leave_as_many_containers_as_requested()
    {
        (SkepCluster c, DockerEngine engine) = await nodes.GetAsync();

        // The delay keeps new containers from starting while the engine goes down: Docker 20.10 leaves the file system of such a one
        // mounted, and cannot remove it any more when it is back ("unlinkat: device or resource busy").
        await c.OkAsync(
            "service",
            "create",
            "--name",
            "box",
            "--image",
            "busybox:latest",
            "--command",
            "sleep",
            "--args",
            "100000",
            "--replicas",
            "3",
            "--restart-delay",
            "5s");
        IReadOnlyList<SwarmTask> before = await c.RunsAsync("box", 3);

        await c.Daemons[1].KillAsync();
        c.Daemons[1].Start();
        await c.ReadyAsync(3);
        Assert.Equal(
            before.Select(t => t.Status.Container.ContainerId), (await c.RunsAsync("box", 3)).Select(t => t.Status.Container.ContainerId));

        Assert.Equal(204, await engine.SendAsync(HttpMethod.Post, $"/containers/{before[0].Status.Container.ContainerId}/kill"));
        IReadOnlyList<SwarmTask> mended = await c.RunsAsync("box", 3, t => t.Id != before[0].Id);

        await engine.StopAsync();
        await engine.StartAgainAsync();
        await c.RunsAsync("box", 3, t => mended.All(m => m.Status.Container.Pid != t.Status.Container.Pid));
        await Wait.Until(
            "three containers run",
            async () => (await engine.ContainersAsync()).Count(x => x.GetProperty("State").GetString() == "running") == 3,
            c.LogsAsync);
        await c.RemoveAsync("box");
        await Wait.Until("no container is left", async () => (await engine.ContainersAsync()).Count == 0, c.LogsAsync);
    }
}
