using System.Net;
using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using static Skep.Agent.Tests.Executors.Docker.DockerRun;

namespace Skep.Agent.Tests.Executors.Docker;

[Needs(Need.Docker)]
public sealed class Containers_with_host_options(EngineFixture fixture)
{
    private const HostAccess All = HostAccess.Privileged | HostAccess.Devices | HostAccess.SecurityOptions;

    [Fact]
    public async Task Get_their_devices_shared_memory_and_security_options()
    {
        await using DockerRun run = await NodeAsync(All);
        const string script = "head -c 3 /dev/zeros | wc -c; df -k /dev/shm | awk 'NR==2 {print $2}'; stat -c %a /dev/shm; "
            + "grep NoNewPrivs /proc/self/status; grep -c ' /proc/sys ' /proc/mounts; mkdir /tmp/d 2>&1; true";

        string output = await run.OutputOfAsync(With(script, static spec =>
        {
            HostOptions.AddDevice(spec, "/dev/zero:/dev/zeros:r");
            HostOptions.SetShmSize(spec, 100 << 20);
            HostOptions.AddSecurityOption(spec, "no-new-privileges");
            HostOptions.AddSecurityOption(spec, "systempaths=unconfined");
            HostOptions.AddSecurityOption(
                spec, """seccomp={"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["mkdir","mkdirat"],"action":"SCMP_ACT_ERRNO"}]}""");
        }));

        Assert.Equal("3\n102400\n1777\nNoNewPrivs:\t1\n0\nmkdir: can't create directory '/tmp/d': Operation not permitted\n", output);
    }

    [Fact]
    public async Task Request_their_namespaces_runtime_and_GPUs_from_the_engine()
    {
        await using DockerRun run = await NodeAsync(All);
        SwarmTask task = With("true", static spec =>
        {
            HostOptions.Add(spec, SkepLabels.HostNamespaces, "pid");
            HostOptions.Add(spec, SkepLabels.Runtime, "io.containerd.runc.v2");
            HostOptions.Add(spec, SkepLabels.DeviceRules, "c 188:* rwm");
            HostOptions.Add(spec, SkepLabels.DeviceRequests, "capabilities=gpu+utility driver=nvidia count=2");
        });

        // It is not started, because the machine has no GPU.
        await run.Controller(task).PrepareAsync(Within());

        JsonElement host = (await InspectAsync(run, task)).GetProperty("HostConfig");
        string[] fields = ["PidMode", "UTSMode", "Runtime", "DeviceCgroupRules"];
        Assert.Equal(["host", "", "io.containerd.runc.v2", """["c 188:* rwm"]"""], fields.Select(field => $"{host.GetProperty(field)}"));
        JsonElement request = host.GetProperty("DeviceRequests")[0];
        Assert.Equal(
            ("nvidia", 2, """[["gpu","utility"]]"""),
            ($"{request.GetProperty("Driver")}", request.GetProperty("Count").GetInt32(), $"{request.GetProperty("Capabilities")}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Are_privileged_only_if_they_ask(bool isPrivileged)
    {
        await using DockerRun run = await NodeAsync(All);
        SwarmTask task = With("true", spec => HostOptions.SetPrivileged(spec, isPrivileged));

        // It is not started: an engine that lacks a capability itself, as in a container, cannot start a privileged one.
        await run.Controller(task).PrepareAsync(Within());

        Assert.Equal(isPrivileged, (await InspectAsync(run, task)).GetProperty("HostConfig").GetProperty("Privileged").GetBoolean());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fail_with_the_path_of_a_missing_device(bool isPrivileged)
    {
        await using DockerRun run = await NodeAsync(All);
        SwarmTask task = With("true", spec =>
        {
            HostOptions.SetPrivileged(spec, isPrivileged);
            HostOptions.AddDevice(spec, "/dev/skep-missing");
        });

        Assert.StartsWith(
            "device /dev/skep-missing is not available on this node (no such file or directory)", await RefusalAsync(run, task));
    }

    [Fact]
    public async Task Are_rejected_by_a_node_that_does_not_allow_them_whatever_the_manager_says()
    {
        await using DockerRun run = await NodeAsync(HostAccess.Devices);

        Assert.Equal(
            "privileged: not allowed on this node; start its swarmd with --allow-host-access privileged,devices",
            await RefusalAsync(run, With("true", static spec => HostOptions.SetPrivileged(spec, true))));
    }

    [Fact]
    public async Task Do_not_start_after_the_node_has_been_restarted_without_the_flag()
    {
        await using DockerRun before = await NodeAsync(All);
        SwarmTask task = With("true", static spec => HostOptions.AddDevice(spec, "/dev/zero"));
        await before.Controller(task).PrepareAsync(Within());

        await using var after = new DockerRun(before.Engine, before.StateDirectory);

        TaskRejectedException refusal = await Assert.ThrowsAsync<TaskRejectedException>(() => after.Controller(task).StartAsync(Within()));
        Assert.StartsWith("devices: not allowed on this node", refusal.Message);
    }

    [Fact]
    public async Task Are_rejected_if_no_manager_has_admitted_them()
    {
        await using DockerRun run = await NodeAsync(All);
        SwarmTask task = With("true", static spec => HostOptions.SetPrivileged(spec, true));
        task.SpecVersion = new() { Index = 7 };

        Assert.StartsWith("label skep.privileged: it was stored by a manager that does not support it", await RefusalAsync(run, task));
    }

    [Fact]
    public async Task Are_rejected_if_the_engine_would_ignore_their_SELinux_label()
    {
        await using DockerRun run = await NodeAsync(All);

        Assert.StartsWith(
            "security option label=type:web_t: this node's engine does not use SELinux",
            await RefusalAsync(run, With("true", static spec => HostOptions.AddSecurityOption(spec, "label=type:web_t"))));
    }

    [Fact]
    public async Task Have_their_ports_on_exactly_the_given_addresses()
    {
        await using DockerRun run = await NodeAsync(HostAccess.None);
        SwarmTask task = With("sleep 1000", static spec =>
        {
            HostOptions.AddBoundPort(spec, IPAddress.Loopback, new() { TargetPort = 80 });
            HostOptions.AddBoundPort(
                spec, IPAddress.Parse("127.0.0.2"), new() { TargetPort = 53, Protocol = PortConfig.Types.Protocol.Udp });
        });
        IController controller = run.Controller(task);
        await controller.PrepareAsync(Within());
        await controller.StartAsync(Within());

        JsonElement ports = (await InspectAsync(run, task)).GetProperty("NetworkSettings").GetProperty("Ports");
        string[] open =
        [
            .. from port in ports.EnumerateObject()
               from binding in port.Value.EnumerateArray()
               select $"{binding.GetProperty("HostIp")} {binding.GetProperty("HostPort")}",
        ];
        Assert.Equal(["127.0.0.1", "127.0.0.2"], open.Select(static o => o.Split(' ')[0]).Order());
        Assert.Equal(
            open.Order(), (await controller.GetPortStatusAsync(Within()))!.Ports.Select(static p => $"{p.Name} {p.PublishedPort}").Order());
    }

    private static SwarmTask With(string script, Action<ServiceSpec> options) => Shell(script, task =>
    {
        options(new() { Annotations = task.ServiceAnnotations, Task = task.Spec });
        task.SpecVersion = LabelLevel.Record(1, SkepLabels.Level);
    });

    private static Task<JsonElement> InspectAsync(DockerRun run, SwarmTask task) =>
        run.Engine.GetAsync($"/containers/web.1.{task.Id}/json");

    private static async Task<string> RefusalAsync(DockerRun run, SwarmTask task) =>
        (await Assert.ThrowsAsync<TaskRejectedException>(() => run.OutputOfAsync(task))).Message;

    private async Task<DockerRun> NodeAsync(HostAccess allowed) => new(await fixture.GetAsync(), allowed: allowed);
}
