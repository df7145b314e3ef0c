using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Hosts;

/// <summary>Docker on node-1, Podman 5 on node-2, and the distribution's Podman on node-3.</summary>
[Needs("podman", "netavark")]
public sealed class A_cluster_with_Podman
{
    private const string Stack = """
        services:
          web:
            image: echo:1
            pull_policy: never
            environment: {TASK: "{{.Task.ID}}"}
            networks: [front, back, private]
            ports: ["8080:80", "8080:80/udp"]
            healthcheck: {test: ["CMD", "sh", "-c", "test ! -e /broken"], interval: 5s, retries: 1}
            volumes: ["scratch:/scratch", /anonymous, {type: tmpfs, target: /memory, tmpfs: {size: 1m}}]
            deploy: {mode: global, restart_policy: {delay: 1s}}
          db:
            image: echo:1
            pull_policy: never
            environment: {TASK: "{{.Task.ID}}"}
            networks: [private]
            ports: ["8081:80", "8081:80/udp"]
            volumes: ["data:/data"]
            healthcheck: {test: "test 'a  b' != 'a b' && true", interval: 1m}
            deploy: {placement: {constraints: [node.hostname==node-3]}}
        networks:
          front:
          back: {enable_ipv6: true}
          private: {internal: true}
        volumes:
          data:
          scratch:
            driver_opts: {type: tmpfs, device: tmpfs}
        """;

    [Fact]
    public async Task Runs_a_stack_on_all_engines_and_leaves_no_network_behind()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        await c.JoinAsync(await c.AddMachineAsync("node-2", EngineBuild.Of(CondaPrograms.Podman)));
        await c.JoinAsync(await c.AddMachineAsync("node-3", EngineBuild.Of("/usr/bin/podman")));

        _ = (await c.Skep.CtlWithInputAsync(Stack, "stack", "deploy", "--detach", "-c", "-", "app")).Ok;

        LanTask[] web = await c.TasksAsync("app_web", 3);
        LanTask db = (await c.TasksAsync("app_db", 1))[0];
        foreach (LanTask task in web)
        {
            await task.Network.ReachesAsync(await c.VirtualIPAsync("app_web", "app_front"), EchoServer.Port, web);
            await task.Network.ReachesAsync(await c.VirtualIPAsync("app_web", "app_back", ipv6: true), EchoServer.Port, web);
            await c.UntilAsync($"{task.Node.Name} reaches db by name", async () => (await task.CallAsync("db")).TaskId == db.Id);
            await c.Outside.Network.ReachesAsync(task.Node.Address, 8080, web.Select(static t => t.Id), seenAs: c.Outside.Address);
            await c.Outside.Network.ReachesAsync(task.Node.Address, 8081, db);
            Assert.Equal("tmpfs\n1777\n", (await task.RunAsync("stat -f -c %T /scratch; stat -c %a /memory")).Ok);
        }
        await Task.WhenAll(db.IsClosedToAsync(c.Outside, "app_private"), web[1].IsClosedToAsync(c.Outside, "app_front"));
        Assert.All(await c.Skep.TasksAsync("app_web"), static t => Assert.Equal((TaskState.Running, ""), (t.Status.State, t.Status.Err)));

        // These machines have no systemd, whose timers would run the checks.
        _ = (await web[1].RunAsync("touch /broken")).Ok;
        await c.TasksAsync("app_web", 3, task => task.Id != web[1].Id);
        Assert.Equal("unhealthy container", (await c.Skep.TasksAsync("app_web")).Single(t => t.Id == web[1].Id).Status.Err);

        (string Flag, string Error)[] unsafeOnPodman =
        [
            ("--mount=type=bind,source=/run/missing,target=/data,readonly", "does not exist: /run/missing"),
            ("--mount=type=tmpfs,\"target=/a,type=bind,source=/run\"", "comma in a mount's path.*Podman"),
            ("--log-opt=path=/run/written", "log option path.*Podman"),

            // The scheduler lets this spelling pass, and the node rejects it.
            ("--log-opt=PATH=/run/written", "Podman would write to that file"),
        ];
        foreach ((int number, (string flag, string error)) in unsafeOnPodman.Index())
        {
            await c.CreateEchoAsync($"unsafe-{number}", c[3].Only, "--restart-condition=none", "--log-driver=k8s-file", flag);
            await c.UntilPrintsAsync(error, "service", "why", $"unsafe-{number}");
        }

        await c.Skep.OkAsync("stack", "rm", "app");
        foreach (LanMachine machine in c.Nodes.Select(static node => node.Machine))
        {
            await c.UntilAsync($"{machine.Name} has no network and no bridge", async () =>
                !(await machine.Engine.TextAsync("/networks") + await machine.RunAsync("ip link"))
                    .Contains("sk-b", StringComparison.Ordinal));
        }
    }
}
