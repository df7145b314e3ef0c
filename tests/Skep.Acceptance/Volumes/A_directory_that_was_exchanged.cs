using Skep.Acceptance.Networks;
using Skep.Acceptance.Stacks;

namespace Skep.Acceptance.Volumes;

public sealed class A_directory_that_was_exchanged
{
    private const string Compose = """
        services:
          uploads:
            image: busybox
            command: [sh, -c, "echo started >>/data/log; trap 'exit 1' TERM; sleep 1000 & wait"]
            volumes: ["${FILES}:/data"]
            deploy: { mode: "${MODE}", update_config: { monitor: 1s }, restart_policy: { delay: 1s } }
        """;

    [Theory]
    [InlineData("replicated")]
    [InlineData("global")]
    public async Task Keeps_a_restart_waiting_until_a_person_undoes_or_chooses_it(string mode)
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", Compose);
        string files = project.PathOf("files"), copy = project.PathOf("copy");
        string exchange = $"mv {files} {files}.old; mv {copy} {files}; mv {files}.old {copy}";
        project.Write("files/log", "current\n");
        project.Write(".env", $"FILES={files}\nMODE={mode}");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        project.Write("copy/log", "old\n");

        // The daemon has no chance to see the exchange while the task runs.
        await c[1].Daemon.KillAsync();
        await c[1].Machine.RunAsync(exchange);
        await c[1].Machine.Engine.StopAsync();
        await c[1].Machine.Engine.StartAgainAsync();
        c[1].Daemon.Start();
        await UntilWaitsAsync();
        await c[1].Machine.RunAsync(exchange);
        await UntilLogIsAsync("current\nstarted\nstarted\n");

        await c[1].Machine.RunAsync(exchange);
        await c.Skep.CtlAsync("exec", "shop_uploads", "kill", "1");
        await UntilWaitsAsync();
        await c.Skep.OkAsync("service", "update", "shop_uploads", "--force", "--detach=false");
        await UntilLogIsAsync("old\nstarted\n");

        _ = (await project.StackAsync(c[1], "stop", "shop")).Ok;
        await c[1].Machine.RunAsync(exchange);
        _ = (await project.StackAsync(c[1], "start", "shop")).Ok;
        await UntilLogIsAsync("current\nstarted\nstarted\nstarted\n");

        Task UntilWaitsAsync() => c.UntilPrintsAsync(
            $"{files} on node-1 is not the directory that the previous task had.*service update shop_uploads --force", "cluster", "status");

        async Task UntilLogIsAsync(string log)
        {
            await c.UntilPrintsAsync("1 of 1 tasks running; converged", "service", "why", "shop_uploads");
            await c.UntilPrintsAsync($"^{log}$", "exec", "shop_uploads", "cat", "/data/log");
        }
    }

    [Fact]
    public async Task Keeps_a_further_replica_waiting_until_it_is_accepted()
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        using var project = new Project(c, "shop", Compose);
        string files = project.PathOf("files");
        project.Write("files/log", "current\n");
        project.Write(".env", $"FILES={files}\nMODE=replicated");
        _ = (await project.StackAsync(c[1], "deploy")).Ok;
        project.Write("copy/log", "old\n");
        await c[1].Machine.RunAsync($"mv {files} {files}.old; mv {project.PathOf("copy")} {files}");

        await c.Skep.OkAsync("service", "scale", "shop_uploads=2", "--detach");

        await c.UntilPrintsAsync("is not the directory that the previous task had", "service", "why", "shop_uploads");
        await c[1].Machine.RunAsync($"touch {files}/.skep-accept");
        await c.UntilPrintsAsync("^old\nstarted\n$", "exec", "shop_uploads.2", "cat", "/data/log");
    }
}
