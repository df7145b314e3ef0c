using Skep.V1;

namespace Skep.Acceptance.Operating;

public sealed class A_team_that_shares_a_shell
{
    [Fact]
    public async Task Sees_who_has_changed_what_through_any_manager()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(2, 0);
        const string Author = @"\S+ \(control socket\)";

        await c.CreateAsync("web", "exec sleep 1000");
        await c.RunsAsync("web", 1);
        await c.OkAsync("--socket", c.Daemons[1].Socket, "service", "restart", "web", "--detach=false");

        string events = await c.OkAsync("events", "--service", "web");
        Assert.Matches($@"^\S+Z service web: created, by {Author}\n\S+Z service web: .*, by {Author}\n", events);
        string json = await c.OkAsync("events", "--limit", "1", "--format", "json");
        Assert.Equal(HistoryRow.Types.Kind.UpdateCompleted, HistoryRow.Parser.ParseJson(json).Kind);
        Assert.Matches(@"\bweb\b.* 1/1 +running\b", await c.OkAsync("service", "ls", "--wide"));
    }

    [Fact]
    public async Task May_name_things_in_one_way()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(1, 0);
        string backup = Path.Combine(c.Directory, "cluster.skep"), passphrase = Path.Combine(c.Directory, "passphrase");
        await File.WriteAllTextAsync(passphrase, "a long passphrase", TestContext.Current.CancellationToken);

        await c.OkAsync("network", "create", "back");
        await c.OkAsync("cluster", "backup", "--output", backup, "--passphrase-file", passphrase);

        Assert.Contains("back", await c.OkAsync("network", "inspect", "back"), StringComparison.Ordinal);
        await c.OkAsync("cluster", "backup", "--inspect", backup);
        Assert.Contains("expected one name", (await c.CtlAsync("network", "create", "a", "--name", "b")).Errors, StringComparison.Ordinal);
    }
}
