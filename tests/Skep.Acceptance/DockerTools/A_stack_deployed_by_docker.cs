using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using Skep.TestEngine;
using static Skep.Acceptance.DockerTools.SwarmShop;

namespace Skep.Acceptance.DockerTools;

/// <summary>Docker's command line and Traefik, unchanged, on three machines.</summary>
public sealed class A_stack_deployed_by_docker(SwarmShop shop) : IClassFixture<SwarmShop>
{
    private const string Names = "{{.Name}}";

    [Fact]
    public async Task Is_served_by_Traefik_on_a_worker_which_finds_the_web_service_by_its_labels()
    {
        LanCluster c = await shop.DeployedAsync();

        Assert.Equal("t0k3n", await VisitAsync(c));

        await c.UntilAsync(
            "the migration has completed",
            async () => (await DockerAsync(c[1], "stack", "services", "shop", "--format", "{{.Name}} {{.Replicas}}")).Ok
                .Contains("shop_migrate 0/1 (1/1 completed)", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Keeps_its_sockets_when_the_daemons_are_killed_so_that_Traefik_sees_a_later_scale()
    {
        LanCluster c = await shop.DeployedAsync();
        await VisitAsync(c);
        LanTask proxy = (await c.TasksAsync("shop_proxy", 1))[0], admin = (await c.TasksAsync("shop_admin", 2))[0];
        LanTask old = (await c.TasksAsync("shop_web", 1))[0];

        await Task.WhenAll(c[1].Daemon.KillAsync(), c[2].Daemon.KillAsync());
        c[1].Daemon.Start();
        c[2].Daemon.Start();

        await c.UntilAsync(
            "the task with the full socket scales the web service",
            async () => (await admin.RunAsync("docker service scale --detach shop_web=2")).Exit == 0);
        await VisitAsync(c, (await c.TasksAsync("shop_web", 2)).Single(task => task.Id != old.Id).Id);
        LanTask after = (await c.TasksAsync("shop_proxy", 1))[0];
        Assert.Equal((proxy.Id, proxy.ProcessId), (after.Id, after.ProcessId));
    }

    [Fact]
    public async Task Has_the_cluster_in_a_task_with_the_full_socket_on_a_manager_and_only_the_engine_on_a_worker()
    {
        LanCluster c = await shop.DeployedAsync();
        LanTask[] tasks = await c.TasksAsync("shop_admin", 2);

        Assert.Contains("shop_web\n", (await tasks[0].RunAsync($"docker service ls --format '{Names}'")).Ok, StringComparison.Ordinal);
        Assert.Contains("not a swarm manager", (await tasks[1].RunAsync("docker service ls")).Errors, StringComparison.Ordinal);
        foreach (LanTask task in tasks)
        {
            Assert.Contains(task.Id, (await task.RunAsync("docker ps --no-trunc")).Ok, StringComparison.Ordinal);
        }
    }

    // These are the requests of Portainer's agent.
    [Fact]
    public async Task Shows_a_task_on_a_worker_its_node_and_its_overlay_network()
    {
        LanCluster c = await shop.DeployedAsync();
        LanTask task = (await c.TasksAsync("shop_admin", 2))[1];
        string network = (await DockerAsync(c[1], "network", "inspect", "shop_default", "--format", "{{.Id}}")).Ok.Trim();

        string output = (await task.RunAsync($$$$$"""
            docker info --format '{{.Swarm.NodeID}} {{.Swarm.ControlAvailable}}'
            docker inspect $(hostname) --format '{{range $name, $n := .NetworkSettings.Networks}}{{$name}} {{$n.NetworkID}}{{end}}'
            docker network inspect {{{{{network}}}}} --format '{{.Name}} {{.Scope}} {{.Driver}}'
            docker ps --filter network=shop_default --filter id=$(hostname) --format '{{.Networks}}'
            """)).Ok;

        string nodeId = (await c.Skep.NodeAsync(task.Node.Name)).Id;
        Assert.Equal($"{nodeId} false\nshop_default {network}\nshop_default swarm overlay\nshop_default\n", output);
    }

    [Fact]
    public async Task Lets_a_container_on_a_worker_use_an_attachable_network_for_as_long_as_it_exists()
    {
        LanCluster c = await shop.DeployedAsync();
        const string Server = "echo hello >/index.html; exec httpd -f -h /";
        _ = (await DockerAsync(c[1], "network", "create", "--driver", "overlay", "--attachable", "open")).Ok;
        await c.Skep.OkAsync(
            "service", "create", "--name", "inside", "--image", "busybox", "--network", "open", "--constraint", "node.role==manager",
            "--stop-signal", "SIGKILL", "--command", "sh", "--args", $"-c,{Server}");
        await c.Skep.RunsAsync("inside", 1);

        _ = (await DockerAsync(c[3], "run", "--detach", "--name", "outside", "--network", "open", "busybox", "sh", "-c", Server)).Ok;

        await c.UntilPrintsAsync("hello", "exec", "inside.1", "timeout", "5", "wget", "-qO-", "outside");
        Assert.Equal("hello\n", (await DockerAsync(c[2], "run", "--rm", "--network", "open", "busybox", "wget", "-qO-", "inside")).Ok);
        _ = (await DockerAsync(c[3], "restart", "--timeout", "0", "outside")).Ok;
        await c.UntilPrintsAsync("hello", "exec", "inside.1", "timeout", "5", "wget", "-qO-", "outside");
        Said refused = await DockerAsync(c[2], "run", "--rm", "--network", "shop_default", "busybox", "true");
        Assert.Contains("not manually attachable", refused.Errors, StringComparison.Ordinal);

        _ = (await DockerAsync(c[3], "rm", "--force", "outside")).Ok;
        await c.RemoveAsync("inside");
        await c.UntilAsync("the network is removed", async () => (await DockerAsync(c[1], "network", "rm", "open")).Exit == 0);
        await c.UntilAsync("no attachment is left", async () =>
            !(await c.Skep.OkAsync("task", "ls", "--all", "--format", "json")).Contains("\"attachment\""));
    }

    [Fact]
    public async Task Gives_Prometheus_a_target_for_a_task_that_only_publishes_a_port()
    {
        LanCluster c = await shop.DeployedAsync();
        await c.Skep.OkAsync(
            "service", "create", "--name", "exporter", "--image", "busybox", "--publish", "8098:80", "--stop-signal", "SIGKILL",
            "--constraint", $"node.hostname=={c[2].Name}", "--command", "sh", "--args", "-c,echo up 1 >/metrics; exec httpd -f -h /");
        await c.Skep.RunsAsync("exporter", 1);
        string directory = Directory.CreateDirectory(Path.Combine(c.Skep.Directory, "prometheus")).FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "prometheus.yml"), $$"""
            scrape_configs:
              - job_name: tasks
                scrape_interval: 1s
                dockerswarm_sd_configs: [{ host: "unix://{{SocketOf(c[1].Machine)}}", role: tasks }]
                relabel_configs: [{ source_labels: [__meta_dockerswarm_service_name], regex: exporter, action: keep }]
            """);

        string targets = await c[1].Machine.RunAsync($$"""
            cd {{directory}}
            {{CondaPrograms.Prometheus}} --web.listen-address 127.0.0.1:9090 >log 2>&1 &
            trap "kill $!" EXIT
            for attempt in $(seq 250); do
              curl --silent --noproxy '*' '127.0.0.1:9090/api/v1/targets?state=active' | grep '"health":"up"' && break
              sleep 0.2
            done
            """);

        Assert.Contains($"http://{c[2].Address}:8098/metrics", targets, StringComparison.Ordinal);
        await c.RemoveAsync("exporter");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Shows_a_read_only_task_the_services_but_no_containers_secrets_or_environment_values(int node)
    {
        LanCluster c = await shop.DeployedAsync();
        LanTask viewer = (await c.TasksAsync("shop_viewer", 2))[node];
        SwarmTask web = (await c.Skep.TasksAsync("shop_web"))[0];

        string shown = (await viewer.RunAsync(
            $"docker service inspect shop_web && docker inspect --type task {web.Id} && docker node ls && docker info")).Ok;

        Assert.Contains("traefik.enable", shown, StringComparison.Ordinal);
        Assert.DoesNotContain(Password, shown, StringComparison.Ordinal);
        Assert.DoesNotContain("SWMTKN", shown, StringComparison.Ordinal);
        foreach (string command in (string[])["ps", "secret ls", "config ls", "swarm join-token worker", "service rm shop_cache"])
        {
            Said said = await viewer.RunAsync($"docker {command}");
            Assert.Equal((command, 1, ""), (command, said.Exit, said.Output));
            Assert.Contains("this socket is read-only", said.Errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Is_visible_at_the_socket_of_a_node_while_that_is_a_manager()
    {
        LanCluster c = await shop.DeployedAsync();
        await UntilAsync(isManager: false);

        await c.Skep.OkAsync("node", "promote", "node-3");
        await UntilAsync(isManager: true);
        await c.Skep.ReachableAsync(2);

        await c.Skep.OkAsync("node", "demote", "node-3");
        await UntilAsync(isManager: false);
        await c.Skep.ReachableAsync(1);

        Task UntilAsync(bool isManager) => c.UntilAsync($"node-3 {(isManager ? "is" : "is not")} a manager for docker", async () =>
            await DockerAsync(c[3], "stack", "ls") is var said
            && (isManager ? said.Output : said.Errors).Contains(isManager ? "shop" : "not a swarm manager", StringComparison.Ordinal)
            && File.GetUnixFileMode(SocketOf(c[3].Machine)) == (UnixFileMode)(isManager ? 0b110_110_000 : 0b110_000_000));
    }

    [Fact]
    public async Task Is_reached_over_ssh_in_the_ways_that_swarmd_install_prints()
    {
        Assert.SkipWhen(SshServer.WhyNot is not null, SshServer.WhyNot ?? "");
        LanCluster c = await shop.DeployedAsync();
        await using SshServer ssh = await SshServer.StartAsync("/usr/bin");
        string socket = SocketOf(c[1].Machine), host = $"ssh://root@127.0.0.1:{ssh.Port}";

        await RunAsync(CondaPrograms.Docker, "current", "context", "create", "skep", "--docker", $"host={host}{socket}");
        Assert.Equal("shop\n", await RunAsync(CondaPrograms.Docker, "current", "--context", "skep", "stack", "ls", "--format", Names));

        // .docker is the configuration of the remote user.
        await RunAsync("/usr/bin/docker", ".docker", "context", "create", "skep", "--docker", $"host=unix://{socket}");
        await RunAsync("/usr/bin/docker", ".docker", "context", "use", "skep");
        await RunAsync("/usr/bin/docker", "debian", "context", "create", "skep", "--docker", $"host={host}");
        Assert.Equal("shop\n", await RunAsync("/usr/bin/docker", "debian", "--context", "skep", "stack", "ls", "--format", Names));

        async Task<string> RunAsync(string docker, string config, params string[] arguments) => (await Shell.RunAsync(
            docker, ["--config", Path.Combine(ssh.Directory, config), .. arguments], environment: ssh.Variables)).Ok;
    }
}
