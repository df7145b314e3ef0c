using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Stacks;

/// <summary>Follows docs/start/moving-in.md on three machines. Each test has a stack of its own.</summary>
public sealed class A_project_from_Compose(A_project_from_Compose.Fixture fixture) : IClassFixture<A_project_from_Compose.Fixture>
{
    // It exits with 0 on its stop signal, as servers do.
    private const string Wait = "trap 'exit 0' TERM; while :; do sleep 0.1; done";
    private const string Counter = $$"""
        services:
          db:
            image: busybox
            command: [sh, -c, "echo start >> /data/log; {{Wait}}"]
            volumes: [./data:/data]
        """;

    [Fact]
    public async Task Moves_in_with_its_directory_keeps_it_from_anywhere_and_can_move_out()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "bound", Counter), checkout = new(c, "bound", Counter);
        _ = (await project.ComposeAsync(c[2], "up", "--detach")).Ok;
        await UntilStartedAsync(c, project, times: 1);
        Assert.Contains("\"bound-db-1\" on node node-2 is writing to ./data", await RefusalAsync(project, c[2]), StringComparison.Ordinal);

        _ = (await project.ComposeAsync(c[2], "down")).Ok;
        string output = (await project.StackAsync(c[2], "deploy")).Ok;

        Assert.Contains($"./data: binds {project.PathOf("data")} on node-2", output, StringComparison.Ordinal);
        await UntilStartedAsync(c, project, times: 2);
        Assert.StartsWith("Plan for stack bound: no changes", (await checkout.StackAsync(null, "deploy")).Ok, StringComparison.Ordinal);
        Assert.Contains("service bound_db is writing to ./data", await RefusalAsync(project, c[2], "twin"), StringComparison.Ordinal);

        Directory.Move(project.PathOf("data"), project.PathOf("away"));
        await c.Skep.OkAsync("service", "update", "bound_db", "--force", "--detach");
        await c.UntilPrintsAsync($"{project.PathOf("data")}.* missing", "cluster", "status");
        Assert.False(Directory.Exists(project.PathOf("data")));
        Directory.Move(project.PathOf("away"), project.PathOf("data"));
        await UntilStartedAsync(c, project, times: 3);

        _ = (await project.StackAsync(c[2], "rm", "--detach=false")).Ok;
        _ = (await project.ComposeAsync(c[2], "up", "--detach")).Ok;
        await UntilStartedAsync(c, project, times: 4);
        Assert.Contains("is writing to ./data", await RefusalAsync(project, c[2]), StringComparison.Ordinal);

        _ = (await project.ComposeAsync(c[2], "down")).Ok;
        File.Delete(project.PathOf("data/log"));
        Assert.Contains("on node node-2, which is missing or empty", await RefusalAsync(checkout, null), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Is_copied_once_from_a_machine_that_is_not_a_node()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "copied", Counter);
        _ = (await project.ComposeAsync(c[1], "up", "--detach")).Ok;
        await UntilStartedAsync(c, project, times: 1);
        Assert.Contains("\"copied-db-1\" is writing to ./data", await RefusalAsync(project, null), StringComparison.Ordinal);

        _ = (await project.ComposeAsync(c[1], "down")).Ok;
        string output = (await project.StackAsync(null, "deploy", "--node", "node-3")).Ok;
        Assert.Matches("./data: copied once into volume copied_data-.* on node-3", output);

        project.Write("data/log", "outdated\n");
        Said again = await project.StackAsync(c[1], "deploy");
        Assert.StartsWith("Plan for stack copied: no changes\nThe whole stack stays on node-3.", again.Ok, StringComparison.Ordinal);
        Assert.Contains("the files in ./data on this machine are not used", again.Errors, StringComparison.Ordinal);
        Assert.Equal("start\nstart\n", (await project.RunOnceAsync("", "copied", "db", "cat", "/data/log")).Ok);
        Assert.Matches("Removed volume copied_data-", (await project.StackAsync(null, "rm", "--volumes")).Ok);
    }

    [Fact]
    public async Task Runs_one_off_commands_with_a_services_settings()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "tools", $$"""
            services:
              web:
                image: busybox
                entrypoint: [env, BY=entrypoint]
                command: [sh, -c, "echo served > /index.html; httpd -h /; {{Wait}}"]
                environment: [A=a, B=b]
                ports: ["8111:80"]
            """);
        _ = (await project.StackAsync(null, "deploy")).Ok;

        Said said = await project.RunOnceAsync(
            "input\n", "-e", "B={{x}}", "tools", "web", "--", "sh", "-c", "echo $A $B $BY; cat; wget -qO- web; echo bad >&2; exit 7");

        Assert.Equal((7, "a {{x}} entrypoint\ninput\nserved\n"), (said.Exit, said.Output));
        Assert.EndsWith("bad\n", said.Errors, StringComparison.Ordinal);
        Assert.Equal("/dev/pts/0\r\n", (await project.RunOnceAsync("", "--tty", "tools", "web", "tty")).Ok);
        Said missing = await project.RunOnceAsync("", "--entrypoint", "missing", "tools", "web");
        Assert.Matches("Error: .*executable file not found", missing.Errors);
        Assert.NotEqual(0, missing.Exit);
        Assert.DoesNotContain("-run-", await c.Skep.OkAsync("service", "ls"), StringComparison.Ordinal);
        _ = (await project.StackAsync(null, "rm")).Ok;
    }

    [Fact]
    public async Task Has_replicas_that_become_healthy_only_after_finding_each_other_by_their_host_names()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "peers", $$$"""
            services:
              member:
                image: busybox
                hostname: "n-{{.Task.Slot}}"
                command: [sh, -c, "hostname > /index.html; httpd -h /; {{{Wait}}}"]
                healthcheck: { test: "wget -qO- n-1 && wget -qO- n-2 && wget -qO- n-3 && wget -qO- member", interval: 500ms }
                scale: 3
              plain: { image: busybox, command: [sh, -c, "hostname > /index.html; httpd -h /; {{{Wait}}}"] }
            """);

        _ = (await project.StackAsync(null, "deploy")).Ok;

        string id = Assert.Single(await c.Skep.RunningAsync("peers_plain")).Status.Container.ContainerId[..12];
        Assert.Equal($"n-2\n{id}\n", (await project.RunOnceAsync("", "peers", "plain", "sh", "-c", $"wget -qO- n-2; wget -qO- {id}")).Ok);
        _ = (await project.StackAsync(null, "rm")).Ok;
    }

    [Fact]
    public async Task Keeps_a_fixed_address_and_a_shared_network_through_updates_and_a_change_of_node()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "fixed", $$"""
            services:
              a-first: { image: busybox, command: [sh, -c, "{{Wait}}"] }
              dns:
                image: busybox
                command: [sh, -c, "echo dns $VERSION > /index.html; httpd -h /; {{Wait}}"]
                networks: { default: { ipv4_address: 10.77.0.2 } }
                depends_on: [a-first]
              vpn: { image: busybox, command: [sh, -c, "{{Wait}}"] }
              app:
                image: busybox
                command: [sh, -c, "echo app > /index.html; httpd -h /; {{Wait}}"]
                network_mode: service:vpn
            networks:
              default: { ipam: { config: [{ subnet: 10.77.0.0/24 }] } }
            """);
        foreach (string version in (string[])["1", "2"])
        {
            project.Write(".env", $"VERSION={version}\n");
            _ = (await project.StackAsync(null, "deploy")).Ok;
            await UntilRespondsAsync("10.77.0.2", $"dns {version}\n");
        }
        await UntilRespondsAsync("vpn", "app\n");

        LanNode earlier = c.NodeOf(Assert.Single(await c.Skep.RunningAsync("fixed_dns")));
        await c.Skep.OkAsync("service", "update", "fixed_dns", $"--constraint-add=node.hostname!={earlier.Name}", "--detach=false");
        await c.Skep.OkAsync("service", "update", "fixed_vpn", "--force", "--detach=false");

        await UntilRespondsAsync("10.77.0.2", "dns 2\n");
        await UntilRespondsAsync("vpn", "app\n");
        _ = (await project.StackAsync(null, "rm")).Ok;

        Task UntilRespondsAsync(string host, string page) => c.UntilAsync(
            $"{host} responds",
            async () => (await c.Skep.CtlAsync("exec", "fixed_a-first.1", "timeout", "5", "wget", "-qO-", host)).Output == page);
    }

    [Fact]
    public async Task Fails_a_one_off_command_whose_output_was_cut_off_by_a_restart_of_its_node()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "cut", Counter);
        project.Write("data/log", "");
        _ = (await project.StackAsync(c[2], "deploy")).Ok;
        const string Dump = "echo first; echo running >/data/dump; until [ -e /data/go ]; do sleep 0.1; done; echo second";
        Task<Said> run = project.RunOnceAsync("", "cut", "db", "--", "sh", "-c", Dump);
        await c.UntilAsync("the command runs", () => Task.FromResult(project.Read("data/dump").Length > 0));

        await c[2].Daemon.KillAsync();
        project.Write("data/go", "");
        c[2].Daemon.Start();

        Said said = await run;
        Assert.NotEqual(0, said.Exit);
        Assert.Contains("its input or output may be incomplete", said.Errors, StringComparison.Ordinal);
        _ = (await project.StackAsync(c[2], "rm", project.Name)).Ok;
        await c.Skep.ReadyAsync(3);
    }

    [Fact]
    public async Task Kills_a_one_off_command_whose_input_was_cut_off_by_a_crash_of_its_node()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "halved", Counter);
        project.Write("data/log", "");
        _ = (await project.StackAsync(c[2], "deploy")).Ok;
        Task<Said> run = project.PipeIntoRunAsync(
            "echo half; until [ -e go ]; do sleep 0.1; done",
            "halved", "db", "--", "sh", "-c", "cat >/data/input; echo yes >/data/committed");
        await c.UntilAsync("the command has read", () => Task.FromResult(project.Read("data/input").Length > 0));

        await c[2].Daemon.KillAsync();
        c[2].Daemon.Start();
        await c.UntilAsync("the job is removed", async () => !(await c.Skep.OkAsync("service", "ls")).Contains("halved_db-run-"));
        project.Write("go", "");

        Assert.Equal((137, ""), ((await run).Exit, project.Read("data/committed")));
        _ = (await project.StackAsync(c[2], "rm", project.Name)).Ok;
        await c.Skep.ReadyAsync(3);
    }

    [Fact]
    public async Task Waits_while_its_container_of_Compose_has_come_back()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "twin", Counter);
        project.Write("data/log", "");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        await c.Skep.OkAsync("service", "scale", "twin_db=0", "--detach=false");
        _ = (await project.ComposeAsync(c[1], "up", "--detach")).Ok;

        await c.Skep.OkAsync("service", "scale", "twin_db=1");

        await c.UntilPrintsAsync("\"twin-db-1\" on node node-1, which is not a task, has the same image", "cluster", "status");
        _ = (await project.ComposeAsync(c[1], "down")).Ok;
        await UntilStartedAsync(c, project, times: 3);
        _ = (await project.StackAsync(c[1], "rm", project.Name)).Ok;
    }

    [Fact]
    public async Task Repeats_a_migration_that_has_exited_with_0_because_its_engine_was_stopped()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "interrupted", $$"""
            services:
              migrate:
                image: busybox
                command:
                  - sh
                  - -c
                  - "trap 'exit 0' TERM; echo start >> /data/log; until [ -e /data/go ]; do sleep 0.1; done; echo done >> /data/log"
                volumes: [./data:/data]
              app:
                image: busybox
                command: [sh, -c, "echo app >> /data/log; {{Wait}}"]
                volumes: [./data:/data]
                depends_on: { migrate: { condition: service_completed_successfully } }
            """);
        project.Write("data/log", "first\n");
        Task<Said> deployment = project.StackAsync(c[3], "deploy");
        await c.UntilAsync("the migration runs", () => Task.FromResult(project.Read("data/log").Contains("start")));

        await c[3].Machine.Engine.StopAsync();
        project.Write("data/go", "");
        await c[3].Machine.Engine.StartAgainAsync();

        _ = (await deployment).Ok;
        Assert.Equal("first\nstart\nstart\ndone\napp\n", project.Read("data/log"));
        _ = (await project.StackAsync(c[3], "rm", project.Name)).Ok;
    }

    [Fact]
    public async Task Runs_a_seed_once_waits_for_a_slow_start_and_restarts_what_was_stopped()
    {
        LanCluster c = await fixture.GetAsync();
        using Project project = new(c, "slow", $$"""
            services:
              seed: { image: busybox, command: [sh, -c, "echo start >> /data/log"], volumes: [./data:/data] }
              web:
                image: busybox
                command: [sh, -c, "{{Wait}}"]
                volumes: [./data:/data]
                healthcheck: { test: test -e /data/migrated, interval: 100ms, retries: 1 }
            """);
        project.Write("data/log", "");
        _ = (await project.StackAsync(c[1], "deploy", "--detach")).Ok;
        await c.UntilPrintsAsync("health check is failing", "service", "why", "slow_web");

        project.Write("data/migrated", "");

        await c.UntilPrintsAsync("Deployment 1 succeeded", "stack", "why", "slow");
        SwarmTask first = Assert.Single(await c.Skep.TasksAsync("slow_web"));
        await c[1].Machine.Engine.SendAsync(HttpMethod.Post, $"/containers/{first.Status.Container.ContainerId}/stop");
        await c.UntilAsync("web runs again", async () => (await c.Skep.RunningAsync("slow_web")).Any(task => task.Id != first.Id));
        Assert.Equal("start\n", project.Read("data/log"));

        // Only the list of data without a backup names it.
        Assert.DoesNotMatch("(?<!/data of )slow_seed", await c.Skep.OkAsync("cluster", "status"));
        _ = (await project.StackAsync(null, "rm", "--detach=false")).Ok;
    }

    private static Task UntilStartedAsync(LanCluster c, Project project, int times) => c.UntilAsync(
        $"the service has started {times} times", () => Task.FromResult(project.Read("data/log").Count('\n') == times));

    private static async Task<string> RefusalAsync(Project project, LanNode? on, params string[] arguments)
    {
        Said said = await project.StackAsync(on, ["deploy", .. arguments]);
        Assert.Equal(255, said.Exit);
        return said.Errors;
    }

    public sealed class Fixture : LanFixture
    {
        private protected override Task PrepareAsync(LanCluster cluster) => cluster.Skep.ReadyAsync(3);
    }
}
