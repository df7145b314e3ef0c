using Skep.TestEngine;

namespace Skep.Acceptance.Volumes;

public sealed class Volumes_after_an_upgrade
{
    [Fact]
    public async Task A_service_of_the_release_stays_on_its_node_whose_agent_is_still_of_the_release()
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        await using DockerEngine engine = await DockerEngine.StartAsync();
        string[] flags = ["--engine-addr", "unix://" + engine.Socket];
        await using var c = new SkepCluster { Program = Release.V0_2.Swarmd };
        await c.FoundAsync(flags);

        // On a busy machine the manager's restart may take longer than three default heartbeats.
        await c.OkAsync("cluster", "update", "default", "--heartbeatperiod", "30s");
        c.Join("node-2", await c.WorkerTokenAsync(), flags);
        await c.ReadyAsync(2);
        await c.OkAsync("node", "pause", "node-1");
        await c.OkAsync(
            "service", "create", "--name", "db", "--image", "busybox", "--command", "sleep,100000", "--stop-signal", "SIGKILL",
            "--mount", "type=volume,source=data,target=/data");
        await c.CreateAsync("load", "exec sleep 100000", "--replicas", "2");
        SwarmTask before = (await c.RunsAsync("db", 1))[0];
        await c.RunsAsync("load", 2);
        await c.OkAsync("node", "activate", "node-1");
        Assert.Contains("does not record volumes", (await c.CtlAsync("volume", "ls")).Errors, StringComparison.Ordinal);

        c.Manager.Signal(Posix.Terminate);
        await c.Manager.EndedAsync();
        c.Manager.Program = Programs.Swarmd;
        c.Manager.Start();
        await Wait.Until("the volume is adopted", async () => await c.OkAsync("volume", "ls", "-q") == "data\n", c.LogsAsync);
        await c.ReadyAsync(2);

        Assert.Equal(before.Id, (await c.RunsAsync("db", 1))[0].Id);
        await c.OkAsync("service", "update", "db", "--env-add", "LEVEL=debug");
        Assert.Equal(before.NodeId, (await c.RunsAsync("db", 1, t => t.Id != before.Id))[0].NodeId);

        await c.RemoveAsync("db");
        Assert.Contains(
            "not deleted on node node-2: its swarmd is too old. Try again later, or run 'docker volume rm data'",
            (await c.CtlAsync("volume", "rm", "data")).Errors,
            StringComparison.Ordinal);
    }
}
