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
}
