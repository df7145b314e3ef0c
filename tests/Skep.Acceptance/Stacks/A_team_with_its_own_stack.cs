using System.Text.RegularExpressions;
using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Stacks;

/// <summary>Follows docs/operating/stack-access.md and logs.md.</summary>
public sealed class A_team_with_its_own_stack
{
    private const string Compose = """
        services:
          db:
            build: .
            command: [sh, -c, "echo start >>/data/log; echo started $$(wc -l </data/log); trap 'echo bye; exit 0' TERM; sleep 1000 & wait"]
            volumes: [data:/data]
            cap_add: [NET_ADMIN]
            logging: { driver: json-file, options: { max-size: 1m } }
            deploy: { update_config: { monitor: 1s }, placement: { constraints: [node.hostname == node-1] } }
        volumes:
          data:
        """;

    [Fact]
    public async Task Deploys_stops_and_removes_it_reads_the_logs_of_what_is_gone_and_gets_no_foreign_data()
    {
        await using LanCluster c = await LanCluster.StartAsync(1, static _ => ["--console", "127.0.0.1:8080"]);
        (string ann, string vic) = (await AddOperatorAsync(c, "ann", "team=shop"), await AddOperatorAsync(c, "vic", "team=other"));
        using Project project = new(c, "shop", Compose);
        project.Write("Dockerfile", "FROM busybox\nENV BUILT=1\n");
        async Task<string> AnnAsync(params string[] arguments) => (await project.RunWithTokenAsync(ann, arguments)).Ok;

        string refusal = (await project.RunWithTokenAsync(ann, "stack", "deploy")).Errors;
        Assert.Matches(@"compose.yaml:\d+: service shop_db: a service with added capabilities needs the administrator role", refusal);
        await c.Skep.OkAsync(AdviceIn(refusal));
        Assert.Contains("The stack belongs to team=shop.", await AnnAsync("stack", "deploy"), StringComparison.Ordinal);

        await AnnAsync("stack", "stop");
        Assert.Contains("0/0 (stopped)", await AnnAsync("stack", "services"), StringComparison.Ordinal);
        await c.Skep.OkAsync("cluster", "status", "--check");
        await AnnAsync("stack", "start");
        await AnnAsync("stack", "rm", "--detach=false");
        await c[1].Daemon.KillAsync();
        c[1].Daemon.Start();
        await c.Skep.ReadyAsync(1);

        await c.UntilAsync(
            "the last line is kept", async () => (await AnnAsync("stack", "logs", "--raw")) == "started 1\nbye\nstarted 2\nbye\n");
        Assert.Equal("shop_db.1@node-1❯ started 2", (await AnnAsync("service", "logs", "--grep", "[2-9]$", "shop_db")).Trim());
        Assert.Contains("not found", (await project.RunWithTokenAsync(vic, "service", "logs", "shop_db")).Errors, StringComparison.Ordinal);
        Assert.Contains("another team", (await project.RunWithTokenAsync(vic, "stack", "deploy")).Errors, StringComparison.Ordinal);

        await AnnAsync("stack", "deploy");
        await c.UntilAsync("it has its data", async () => await AnnAsync("service", "logs", "--raw", "shop_db") == "started 3\n");
        await AnnAsync("stack", "rm", "--volumes");
        await GetsNoVolumeOfAMachineThatJoinsLaterAsync(c, project, ann);
    }

    private static async Task GetsNoVolumeOfAMachineThatJoinsLaterAsync(LanCluster c, Project project, string token)
    {
        project.Write("compose.yaml", Compose.Replace("node-1", "node-2", StringComparison.Ordinal));
        _ = (await project.RunWithTokenAsync(token, "stack", "deploy", "--detach")).Ok;
        LanMachine machine = await c.AddMachineAsync("node-2");
        _ = (await Shell.RunAsync(CondaPrograms.Docker, ["-H", $"unix://{machine.Engine.Socket}", "volume", "create", "shop_data"])).Ok;

        await c.JoinAsync(machine);

        await c.UntilPrintsAsync("volume shop_data was not created by stack shop", "service", "why", "shop_db");
        await c.Skep.OkAsync(AdviceIn(await c.Skep.OkAsync("service", "why", "shop_db")));
        _ = (await project.RunWithTokenAsync(token, "stack", "deploy")).Ok;

        string refusal = (await project.RunWithTokenAsync(token, "stack", "rm", "--volumes")).Errors;
        Assert.Contains("node-2 has not confirmed that its volume shop_data was created for team=shop", refusal, StringComparison.Ordinal);
    }

    private static string[] AdviceIn(string text) => Regex.Match(text, "swarmctl (stack grant [^;\n]+)").Groups[1].Value.Split(' ');

    private static async Task<string> AddOperatorAsync(LanCluster c, string user, string label)
    {
        await c.Skep.OkAsync("user", "openid", user);
        await c.Skep.OkAsync("user", "role", user, "operator", "--label", label);
        return (await c.Skep.OkAsync("token", "create", user, "--user", user)).Trim();
    }
}
