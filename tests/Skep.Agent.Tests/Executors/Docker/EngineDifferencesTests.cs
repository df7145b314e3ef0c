using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>Engines differ in words and in what their kernel can do: what was asked is held against what was made.</summary>
public sealed class EngineDifferencesTests
{
    [Fact]
    public async Task A_grace_period_of_0_is_passed_to_the_engine()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        SwarmTask task = NewTask(t => t.Spec.Container.StopGracePeriod = new());
        IController controller = engine.NewLife().CreateController(task, new Given());
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());

        await controller.ShutdownAsync(Within());

        Assert.Contains("stop?t=0", engine.Asked);
    }

    [Fact]
    public async Task A_0_that_differs_from_the_default_is_passed_to_the_engine()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        SwarmTask task = NewTask(t =>
        {
            t.Spec.Container.Init = false;
            t.Spec.Container.Ulimits.Add(new ContainerSpec.Types.Ulimit { Name = "core" });
            t.Spec.Resources = new() { Limits = new() { MemoryBytes = 1 << 26 }, SwapBytes = 0, MemorySwappiness = 0 };
        });

        await engine.NewLife().CreateController(task, new Given()).PrepareAsync(Within());

        JsonNode host = Assert.Single(engine.Containers).Value["HostConfig"]!;
        Assert.Equal(0, (long?)host["MemorySwappiness"]);
        Assert.Equal(1 << 26, (long?)host["MemorySwap"]);
        Assert.False((bool?)host["Init"]);
        Assert.Equal("core", (string?)host["Ulimits"]![0]!["Name"]);
    }

    [Fact]
    public async Task A_start_interval_of_0_is_omitted_for_an_engine_without_start_intervals()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync("1.41");
        SwarmTask task = NewTask(t => t.Spec.Container.Healthcheck = new HealthConfig { Test = { "CMD", "true" }, StartInterval = new() });

        await engine.NewLife().CreateController(task, new Given()).PrepareAsync(Within());

        Assert.Single(engine.Containers);
    }

    public static TheoryData<string, Action<SwarmTask>, Action<JsonObject>> Missing => new()
    {
        { "memory", t =>
            t.Spec.Resources.Limits = new() { MemoryBytes = 1 << 26 }, host => (host["Memory"], host["MemorySwap"]) = (0, -1) },
        { "swap", t => (t.Spec.Resources.Limits, t.Spec.Resources.SwapBytes) = (new() { MemoryBytes = 1 << 26 }, 1 << 20), host =>
            host["MemorySwap"] = -1 },
        { "processes", t => t.Spec.Container.PidsLimit = 9, host => host["PidsLimit"] = null },
    };

    [Theory]
    [MemberData(nameof(Missing), DisableDiscoveryEnumeration = true)]
    public async Task A_task_whose_limit_the_engine_ignored_is_refused_whatever_the_engine_reports(
        string limit, Action<SwarmTask> ask, Action<JsonObject> leaveOut)
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        engine.Warnings = ["Your kernel has no such thing."];
        engine.Making = container => leaveOut((JsonObject)container["HostConfig"]!);
        SwarmTask task = NewTask(t => t.Spec.Resources = new());
        ask(task);

        // The second life finds the container made, and must not take it for one with the limit either.
        TaskRejectedException rejected = await Assert.ThrowsAsync<TaskRejectedException>(
            () => engine.NewLife().CreateController(task, new Given()).PrepareAsync(Within()));

        Assert.Equal($"limit of {limit}: the engine does not support it on this machine: Your kernel has no such thing.", rejected.Message);
        Assert.Empty(engine.Containers);
    }

    [Fact]
    public async Task Swappiness_that_the_kernel_lacks_is_a_warning()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        engine.Warnings = ["Memory swappiness discarded."];
        engine.Making = static container => container["HostConfig"]!["MemorySwappiness"] = null;
        SwarmTask task = NewTask(static t => t.Spec.Resources = new() { MemorySwappiness = 10 });
        IController controller = engine.NewLife().CreateController(task, new Given());

        await controller.PrepareAsync(Within());

        Assert.Equal("Memory swappiness discarded.", controller.Remarks);
    }

    [Fact]
    public async Task A_published_port_on_the_hosts_network_runs_and_users_see_the_engines_warning()
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        engine.Warnings = ["Published ports are discarded when using host network mode"];
        SwarmTask task = NewTask(t =>
        {
            t.Networks.Add(new NetworkAttachment
            {
                Network = new Network
                {
                    Spec = new NetworkSpec { Annotations = new() { Name = "host", Labels = { ["com.docker.swarm.predefined"] = "true" } } },
                    DriverState = new Driver { Name = "host" },
                },
            });
            t.Endpoint = new Endpoint
            {
                Ports = { new PortConfig { TargetPort = 80, PublishedPort = 80, PublishMode = PortConfig.Types.PublishMode.Host } },
            };
        });
        task.Status.State = TaskState.Preparing;
        IController controller = engine.NewLife().CreateController(task, new Given());

        (TaskStatus status, Agent.Tasks.StepOutcome _) = await Agent.Tasks.TaskStep.TakeAsync(
            task, controller, null, TimeProvider.System, Within());
        Assert.Equal(TaskState.Ready, status.State);
        Assert.Equal("prepared; Published ports are discarded when using host network mode", status.Message);

        await controller.StartAsync(Within());
        Assert.Equal(80u, Assert.Single((await controller.GetPortStatusAsync(Within()))!.Ports).PublishedPort);
    }

    [Theory]
    [InlineData("""{"Type":"container","Action":"died","Actor":{"Attributes":{"com.docker.swarm.task.id":"TASK"}}}""")]
    [InlineData("""{"Type":"container","status":"died","Actor":{"Attributes":null}}""")]
    public async Task The_end_of_a_container_is_noticed_whatever_the_engine_calls_it(string happened)
    {
        await using FakeEngine engine = await FakeEngine.StartAsync();
        SwarmTask task = NewTask();
        IController controller = engine.NewLife().CreateController(task, new Given());
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());
        Assert.DoesNotContain(
            "die", await engine.EventsAsked.Task.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken), StringComparison.Ordinal);
        Task waiting = controller.WaitAsync(Within());

        engine.End(task, 0);
        engine.Say(happened.Replace("TASK", task.Id, StringComparison.Ordinal));

        await waiting;
    }
}
