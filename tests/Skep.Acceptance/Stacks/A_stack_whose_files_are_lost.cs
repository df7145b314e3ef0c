using System.Text.RegularExpressions;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Stacks;

[Collection(SharedLan.Name)]
public sealed class A_stack_whose_files_are_lost(SharedLan.Fixture shared)
{
    private const string Compose = """
        services:
          migrate:
            image: busybox
            command: [sh, -c, "echo migration ${VERSION} >>/data/log"]
            volumes: [data:/data]
          web:
            image: busybox
            command: [sh, -c, "echo web ${VERSION} $$(cat /run/secrets/key) >>/data/log; exec sleep 1000"]
            stop_signal: SIGKILL
            secrets: [key]
            volumes: [data:/data]
            depends_on: { migrate: { condition: service_completed_successfully } }
            deploy: { update_config: { monitor: 1s } }
        secrets:
          key: { file: ./private/key }
        volumes:
          data:
        """;

    [Fact]
    public async Task Is_rolled_back_without_its_migration_and_its_export_deploys_unchanged()
    {
        LanCluster c = await shared.GetAsync();
        using Project project = new(c, "forgetful", Compose);
        foreach (int version in (int[])[1, 2])
        {
            project.Write(".env", $"VERSION={version}");
            project.Write("private/key", $"key-{version}");
            _ = (await project.StackAsync(null, "deploy")).Ok;
        }
        Array.ForEach(["compose.yaml", ".env", "private/key"], file => File.Delete(project.PathOf(file)));

        Said rollback = await project.StackAsync(null, "rollback", "forgetful");

        Assert.StartsWith("Rolling back to deployment 1\n", rollback.Ok, StringComparison.Ordinal);
        Assert.Contains("data is not rolled back", rollback.Errors, StringComparison.Ordinal);
        Assert.Equal(
            "migration 1\nweb 1 key-1\nmigration 2\nweb 2 key-2\nweb 1 key-1\n",
            (await (await c.TasksAsync("forgetful_web", 1))[0].RunAsync("cat /data/log")).Ok);

        string exported = (await project.StackAsync(null, "export", "forgetful")).Ok;
        Assert.Equal(
            "swarmctl stack deploy --compose-file=compose.yaml forgetful", Regex.Match(exported, "run there: (.*)").Groups[1].Value);
        Assert.Equal((Compose, "key-1"), (project.Read("forgetful/compose.yaml"), project.Read("forgetful/private/key")));
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(project.PathOf("forgetful")));
        Assert.Contains("exists", (await project.StackAsync(null, "export", "forgetful")).Errors, StringComparison.Ordinal);

        // Only the migration differs, which the rollback has left alone.
        string plan = (await project.StackAsync(null, "plan", "-c", "forgetful/compose.yaml", "forgetful")).Ok;
        Assert.Equal(["forgetful_migrate"], Regex.Matches(plan, @"(?m)^  \w+ +\w+ +(\S+)").Select(static match => match.Groups[1].Value));
        _ = (await project.StackAsync(null, "rm", "--volumes", "forgetful")).Ok;
    }
}
