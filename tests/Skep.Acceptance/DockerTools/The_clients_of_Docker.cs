using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.DockerTools;

/// <summary>Unchanged clients of the Engine API. The expected output is that of Docker Swarm 20.10.</summary>
public sealed class The_clients_of_Docker(DockerHost host) : IClassFixture<DockerHost>
{
    private const string Stack = """
        version: "3.8"
        services:
          web:
            image: busybox
            command: sh -c "cat /run/secrets/key /page; exec sleep 1000"
            stop_grace_period: 1s
            secrets: [key]
            configs: [page]
            deploy:
              resources: { limits: { memory: 50M } }
        secrets:
          key: { file: ./text }
        configs:
          page: { file: ./text }
        """;

    private string _docker = DockerHost.DebianDocker;

    [Theory]
    [InlineData(20)]
    [InlineData(29)]
    public async Task Create_scale_update_roll_back_and_remove_a_service(int version)
    {
        LanCluster c = await UseAsync(version);
        string web = $"web{version}", since = $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}";

        Assert.Contains("converged", await DockerAsync(
            $"service create --name {web} -e WORD=first -p 80{version}:80 --stop-signal KILL --update-monitor 100ms --update-parallelism 0 "
            + "--rollback-monitor 100ms --rollback-parallelism 0 busybox sh -c", "echo $WORD; exec sleep 1000"), StringComparison.Ordinal);
        Assert.Matches($@"\n\w{{12}} +{web} +replicated +1/1 +busybox:latest +\*:80{version}->80/tcp\n", await DockerAsync("service ls"));
        Assert.Matches($@"\n\w{{12}} +{web}\.1 +busybox:latest +node-1 +Running +Running ", await DockerAsync($"service ps {web}"));
        await UntilAsync($@"^{web}\.1\.\w{{12}}@node-1 +\| first\n$", $"service logs {web}");

        string first = (await c.Skep.RunsAsync(web, 1))[0].Id;
        await DockerAsync($"service scale {web}=2");
        Assert.Contains(first, (await c.Skep.RunningAsync(web)).Select(static task => task.Id));

        await DockerAsync($"service update --env-add WORD=second {web}");
        Assert.Matches(@"(?s)State:\s+(completed|updating).*Env:\s+WORD=second.*PublishedPort = 80",
            await DockerAsync($"service inspect --pretty {web}"));
        await DockerAsync($"service rollback {web}");
        await c.Skep.RunsAsync(web, 2, static task => task.Spec.Container.Env is ["WORD=first"]);

        await DockerAsync($"service rm {web}");
        await UntilAsync(
            $@"(?s)service create .*service update .*\(name={web}, replicas.new=2, replicas.old=1\).*service remove ",
            () => $"events --since {since} --until {DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1} --filter service={web}");
        Assert.Matches($"(?i)no such service: {web}", (await host.RunAsync(_docker, ["service", "inspect", web])).Errors);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(29)]
    public async Task Deploy_a_stack_twice_without_a_restart_and_remove_it_while_its_tasks_stop(int version)
    {
        LanCluster c = await UseAsync(version);
        string shop = $"shop{version}", file = await WriteStackAsync();

        await DockerAsync($"stack deploy -c {file} {shop}");
        await UntilAsync("^text\ntext\n$", $"service logs --raw {shop}_web");
        TaskSpec first = (await c.Skep.ServiceAsync($"{shop}_web")).Spec.Task;
        await DockerAsync($"stack deploy -c {file} {shop}");

        Assert.Equal(first, (await c.Skep.ServiceAsync($"{shop}_web")).Spec.Task);
        Assert.Matches($@"\n{shop} +1\b", await DockerAsync("stack ls"));
        await UntilAsync($@"{shop}_web +replicated +1/1 +busybox:latest", $"stack services {shop}");
        Assert.Matches($@"^ID.*\n\w+ +{shop}_web\.1 .* node-1 +Running +Running .*\n$", await DockerAsync($"stack ps {shop}"));
        string networks = await DockerAsync("network ls");
        Assert.Matches($@"(?s) bridge +bridge +local\n.* {shop}_default +overlay +swarm\n", networks);
        Assert.DoesNotContain("sk-", networks, StringComparison.Ordinal);

        await DockerAsync($"stack rm {shop}");
        foreach (string kind in new[] { "service", "network", "secret", "config" })
        {
            Assert.DoesNotContain(shop, await DockerAsync($"{kind} ls"), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(20)]
    [InlineData(29)]
    public async Task Manage_nodes_secrets_configs_networks_and_the_swarm(int version)
    {
        LanCluster c = await UseAsync(version);

        Assert.Matches($@"\n{c[1].Id} \* +node-1 +Ready +Active +Leader ", await DockerAsync("node ls"));
        await DockerAsync($"node update --label-add client={version} node-1");
        Assert.Contains($"client={version}", await DockerAsync("node inspect --pretty self"), StringComparison.Ordinal);
        Assert.Matches(@"(?s)Swarm: active.*Is Manager: true.*Nodes: 1\n", await DockerAsync("info"));
        foreach (string kind in new[] { "secret", "config" })
        {
            _ = (await host.RunAsync(_docker, [kind, "create", "file", "-"], "content")).Ok;
            string shown = await DockerAsync($"{kind} inspect --pretty file");
            Assert.Equal(kind == "config", shown.Contains("content", StringComparison.Ordinal));
            await DockerAsync($"{kind} rm file");
        }
        await DockerAsync("network create --driver overlay --subnet 10.77.0.0/24 wide");
        await DockerAsync("network create near");
        Assert.Equal("swarm\nlocal\n", await DockerAsync("network inspect --format {{.Scope}} wide near"));
        await DockerAsync("network rm wide near");

        await DockerAsync($"swarm update --task-history-limit {version}");
        string token = await DockerAsync("swarm join-token --quiet --rotate worker");
        Assert.Equal($"{await c.Skep.WorkerTokenAsync()}\n", token);
        Assert.Contains($"Retention Limit: {version}", await DockerAsync("info"), StringComparison.Ordinal);
        string root = await DockerAsync("swarm ca");
        await DockerAsync("swarm ca --rotate --quiet");
        Assert.NotEqual(root, await DockerAsync("swarm ca"));
        Assert.Contains("already part of a swarm", (await host.RunAsync(_docker, ["swarm", "init"])).Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(29)]
    public async Task Reach_the_engine_and_get_output_after_their_input_has_ended(int version)
    {
        await UseAsync(version);
        string box = $"box{version}";

        Said run = await host.RunAsync(_docker, ["run", "--rm", "-i", "busybox", "sh", "-c", "wc -c; exit 3"], new string('x', 1_000_000));
        await DockerAsync($"run --detach --name {box} busybox sleep 1000");

        Assert.Equal((3, "1000000\n"), (run.Exit, run.Output));
        Assert.Contains(box, await DockerAsync("ps"), StringComparison.Ordinal);
        Assert.Equal("a\nb\n", (await host.RunAsync(_docker, ["exec", "-i", box, "busybox", "sort"], "b\na\n")).Ok);
        Assert.Contains(
            "\"Swarm\":{\"NodeID\"",
            (await host.RunAsync(_docker, ["system", "dial-stdio"], "GET /info HTTP/1.1\r\nHost: docker\r\n\r\n")).Ok,
            StringComparison.Ordinal);
        await DockerAsync($"rm --force {box}");
    }

    [Fact]
    public async Task Build_an_image_in_a_session_of_BuildKit()
    {
        await host.GetAsync();
        string context = Directory.CreateDirectory(Path.Combine(host.Directory, "context")).FullName;
        await File.WriteAllTextAsync(Path.Combine(context, "Dockerfile"), "FROM busybox\nCOPY Dockerfile /copied\n");

        _ = (await host.RunAsync("env", ["DOCKER_BUILDKIT=1", _docker, "build", "--tag", "built", context])).Ok;

        Assert.StartsWith("FROM busybox", await DockerAsync("run --rm built cat /copied"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Include_Pythons_which_scales_a_service_of_swarmctl_without_changing_its_tasks()
    {
        Assert.SkipUnless(Directory.Exists("/usr/lib/python3/dist-packages/docker"), "there is no Docker SDK (Debian: python3-docker)");
        LanCluster c = await host.GetAsync();
        await c.StartEchoAsync("echo", 1, "--oom-score-adj", "7", "--limit-pids", "50", "--stop-signal", "KILL");
        TaskSpec before = (await c.Skep.ServiceAsync("echo")).Spec.Task;

        Said said = await host.RunAsync("/usr/bin/python3", ["-"], """
            import docker
            client = docker.from_env()
            service = client.services.get("echo", insert_defaults=True)
            print(len(service.tasks(filters={"desired-state": "running"})), client.nodes.list()[0].attrs["Spec"]["Role"])
            service.scale(2)
            print(client.containers.run("busybox", "echo hello", remove=True).decode(), end="")
            """);

        Assert.Equal("1 manager\nhello\n", said.Ok);
        ServiceSpec after = (await c.Skep.ServiceAsync("echo")).Spec;
        Assert.Equal((2UL, before), (after.Replicated.Replicas, after.Task));
        await c.RemoveAsync("echo");
    }

    [Fact]
    public async Task Include_Ansible_whose_second_run_changes_nothing()
    {
        Assert.SkipUnless(
            File.Exists("/usr/bin/ansible-playbook") && Directory.Exists("/usr/lib/python3/dist-packages/jsondiff"),
            "there is no Ansible (Debian: ansible, python3-docker, python3-jsondiff)");
        LanCluster c = await host.GetAsync();
        string playbook = Path.Combine(host.Directory, "playbook.yaml");
        await File.WriteAllTextAsync(playbook, $$"""
            - hosts: localhost
              gather_facts: false
              vars: { ansible_python_interpreter: /usr/bin/python3 }
              tasks:
                - community.docker.docker_swarm_service:
                    name: played
                    image: busybox:latest
                    command: sleep 1000
                    stop_signal: SIGKILL
                    labels: { team: a }
                    env: { A: b }
                    publish: [{ published_port: 8099, target_port: 80 }]
                  loop: [first, again]
                - community.docker.docker_stack: { name: play, compose: [{{await WriteStackAsync()}}] }
                  loop: [first, again]
                - community.docker.docker_swarm_service: { name: played, state: absent }
                - community.docker.docker_stack: { name: play, state: absent }
            """);

        string output = (await host.RunAsync("ansible-playbook", [playbook])).Ok;

        Assert.Equal(
            ["changed", "ok", "changed", "ok", "changed", "changed"],
            Regex.Matches(output, @"^(\w+): \[localhost\]", RegexOptions.Multiline).Select(static match => match.Groups[1].Value));
        Assert.DoesNotContain("play", await c.Skep.OkAsync("service", "ls"), StringComparison.Ordinal);
    }

    private Task<LanCluster> UseAsync(int version)
    {
        _docker = version == 20 ? DockerHost.DebianDocker : CondaPrograms.Docker;
        return host.GetAsync();
    }

    private async Task<string> DockerAsync(string words, params string[] more) =>
        (await host.RunAsync(_docker, [.. words.Split(' '), .. more])).Ok;

    private Task UntilAsync(string pattern, string words) => UntilAsync(pattern, () => words);

    private Task UntilAsync(string pattern, Func<string> words)
    {
        string last = "";
        return Wait.Until(
            $"docker {words()} prints {pattern}", async () => Regex.IsMatch(last = await DockerAsync(words()), pattern),
            () => Task.FromResult(last));
    }

    private async Task<string> WriteStackAsync()
    {
        string file = Path.Combine(host.Directory, "stack.yaml");
        await File.WriteAllTextAsync(Path.Combine(host.Directory, "text"), "text\n");
        await File.WriteAllTextAsync(file, Stack);
        return file;
    }
}
