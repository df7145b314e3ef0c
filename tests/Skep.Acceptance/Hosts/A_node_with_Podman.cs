using System.Net;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Hosts;

/// <summary>Podman 5 on node-2, unless a test names another version.</summary>
[Needs("podman", "netavark")]
public sealed class A_node_with_Podman
{
    private const string Stack = """
        services:
          web:
            image: echo:1
            pull_policy: never
            environment: {TASK: "{{.Task.ID}}"}
            ports: ["127.0.0.1:9090:80", {target: 80, published: 8080, mode: host}]
            logging: {driver: json-file, options: {max-size: 1m, max-file: "2"}}
            deploy: {placement: {constraints: [node.hostname==node-2]}}
        """;

    [Fact]
    public async Task Opens_only_published_ports_and_reports_those_that_a_flush_has_closed()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        LanNode node = await c.JoinAsync(await c.AddMachineAsync("node-2", EngineBuild.Of(CondaPrograms.Podman)));
        LanTask plain = (await c.StartEchoAsync("plain", 1, node.Only, "--log-driver=local"))[0];
        await plain.IsClosedToAsync(c.Outside, network: null);
        _ = (await c.Skep.CtlWithInputAsync(Stack, "stack", "deploy", "--detach", "-c", "-", "app")).Ok;
        LanTask web = (await c.TasksAsync("app_web", 1))[0];
        await ServesAsync();
        await c.CreateEchoAsync("part", "--detach", node.Only, "--mount", "source=data,target=/data,volume-subpath=a");
        await c.UntilPrintsAsync("volume subpath.*Podman", "service", "why", "part");

        await node.Machine.RunAsync("nft flush ruleset");

        await c.UntilPrintsAsync("sudo podman network reload --all", "service", "why", "app_web");
        await c.UntilPrintsAsync("app_web", "cluster", "status");
        string podman = string.Join(' ', PodmanSetup.Command(CondaPrograms.Podman, node.Machine.Engine.Directory));
        await node.Machine.RunAsync($"{podman} network reload --all");
        await ServesAsync();

        async Task ServesAsync()
        {
            await c.TasksAsync("app_web", 1, static task => task.Status.Err.Length == 0);
            Assert.Equal(web.Id, (await node.Machine.Network.EchoAsync(IPAddress.Loopback, 9090)).TaskId);
            Assert.Equal(web.Id, (await c.Outside.Network.EchoAsync(node.Address, 8080)).TaskId);
        }
    }

    [Fact]
    public async Task Tells_a_job_that_ended_without_Podmans_service_from_those_that_a_stop_or_a_power_cut_interrupted()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        LanNode node = await c.JoinAsync(await c.AddMachineAsync("node-2", EngineBuild.Of(CondaPrograms.Podman)));
        foreach (string job in (string[])["finished", "stopped", "interrupted"])
        {
            await c.Skep.OkAsync(
                "service", "create", "--detach", "--name", job, "--mode=replicated-job", node.Only,
                EchoServer.Image, "sh", "-c", "trap 'exit 0' TERM; touch /ready; sleep 100000 & wait");
            await c.UntilPrintsAsync("RUNNING", "service", "ps", job);
        }
        int pid = Assert.Single(await c.Skep.TasksAsync("finished")).Status.Container.Pid;
        await c.UntilAsync("the job waits", () => Task.FromResult(File.Exists($"/proc/{pid}/root/ready")));

        await node.Machine.Engine.StopAsync();
        await node.Machine.RunAsync($"kill {pid}");
        await c.UntilAsync("the job has ended", () => Task.FromResult(!Directory.Exists($"/proc/{pid}")));
        await node.Machine.Engine.StartAgainAsync();

        await c.UntilPrintsAsync("COMPLETE +COMPLETE", "service", "ps", "finished");
        Assert.Equal(TaskState.Complete, Assert.Single(await c.Skep.TasksAsync("finished")).Status.State);

        string container = Assert.Single(await c.Skep.TasksAsync("stopped")).Status.Container.ContainerId;
        await node.Machine.Engine.SendAsync(HttpMethod.Post, $"/containers/{container}/stop?t=30");
        await UntilFailedAsync("stopped", "stopped through its engine");

        await node.Machine.PowerOffAsync();
        await node.Machine.PowerOnAsync();
        node.Daemon.Start();

        await UntilFailedAsync("interrupted", "the machine was restarted");

        Task UntilFailedAsync(string job, string error) => c.UntilAsync($"the {job} job has failed", async () =>
            (await c.Skep.TasksAsync(job)).Any(task => task.Status.Err.Contains(error, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Fails_a_job_that_Podman_4_has_stopped_and_still_stops_one_gracefully_itself()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        LanNode node = await c.JoinAsync(await c.AddMachineAsync("node-2", EngineBuild.Of("/usr/bin/podman")));
        foreach (string job in (string[])["stopped", "drained"])
        {
            await c.Skep.OkAsync(
                "service", "create", "--detach", "--name", job, "--mode=replicated-job", "--restart-condition=none", node.Only,
                EchoServer.Image, "sh", "-c", "trap 'echo caught; exit 0' TERM; echo ready; sleep 100000 & wait");
            await c.UntilPrintsAsync("RUNNING", "service", "ps", job);
            await c.UntilPrintsAsync("ready", "service", "logs", job);
        }

        string container = Assert.Single(await c.Skep.TasksAsync("stopped")).Status.Container.ContainerId;
        await node.Machine.Engine.SendAsync(HttpMethod.Post, $"/containers/{container}/stop?t=30");

        await c.UntilPrintsAsync(@"stopped \(0/1\) is failing", "cluster", "status");
        await c.Skep.OkAsync("node", "drain", "node-2", "--deadline=0");
        await c.UntilPrintsAsync("caught", "service", "logs", "drained");
    }
}
