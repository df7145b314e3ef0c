using System.Text.RegularExpressions;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Stacks;

/// <summary>Follows docs/operating/stack-backups.md, as a team.</summary>
public sealed class A_stack_with_backups : IAsyncLifetime
{
    private const string Compose = """
        x-skep:
          backup: { repository: offsite, schedule: "@yearly" }
        services:
          seed:
            image: busybox
            command: [sh, -c, "echo seeded >>/data/log"]
            volumes: [data:/data]
          db:
            build: .
            command: [sh, -c, "trap 'echo stopped >>/data/log; exit 0' TERM; echo kept >>/own/log; sleep 1000 & wait"]
            volumes: [data:/data]
            secrets: [password]
            ports: ["8000:80"]
            depends_on: { seed: { condition: service_completed_successfully } }
            deploy: { update_config: { monitor: 1s } }
          files:
            image: busybox
            command: [sh, -c, "trap 'echo stopped >>/files/log; exit 0' TERM; sleep 1000 & wait"]
            volumes: ["${FILES}:/files"]
            deploy: { update_config: { monitor: 1s } }
        secrets:
          password: { file: ./password }
        volumes:
          data:
        """;

    private LanCluster _c = null!;
    private Project _project = null!;
    private string _ann = "";

    private string Location => Path.Combine(_c.Skep.Directory, "backups");

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/restic"), "needs Debian's restic");
        _c = await LanCluster.StartAsync(1, static _ => ["--console", "127.0.0.1:8080"]);
        _project = new(_c, "shop", Compose);
        _project.Write("Dockerfile", "FROM busybox\nVOLUME /own\n");
        _project.Write("password", "s3cret");
        _project.Write("passphrase", "correct horse");
        _project.Write("files/log", "written\n");
        _project.Write(".env", $"FILES={_project.PathOf("files")}");
    }

    public ValueTask DisposeAsync()
    {
        _project?.Dispose();
        return _c?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Is_restored_as_a_drill_in_place_and_after_its_removal_and_only_by_its_team()
    {
        _ann = await AddOperatorAsync("ann", "team=shop");
        await _c.Skep.OkAsync("stack", "grant", "--owner", "team=shop", "shop", $"bind={_project.PathOf("files")}");
        Assert.Contains("repository offsite is not defined", await RefusalAsync(_ann, "stack deploy"), StringComparison.Ordinal);
        Directory.CreateDirectory(Location);
        await _c.Skep.OkAsync("repository", "add", "offsite", Location, "--passphrase-file", _project.PathOf("passphrase"));
        await AnnAsync("stack deploy");
        await _c.UntilPrintsAsync("[0-9a-f]{64}", "volume", "ls");
        Assert.Contains("registry image busybox", await AnnAsync("stack backup"), StringComparison.Ordinal);
        await InTaskAsync("shop_db", "echo mistake >/data/log; echo mistake >/own/log");
        _project.Write("files/log", "mistake\n");

        await IsHiddenFromOtherTeamsAsync();
        await IsRestoredAsADrillAsync();
        await IsNotReplacedByAnIncompleteBackupAsync();

        Assert.Contains("stack shop exists", await RefusalAsync(_ann, "stack restore shop"), StringComparison.Ordinal);
        Said restored = await _project.RunWithTokenAsync(_ann, "stack", "restore", "shop", "--replace");
        Assert.Contains("Stack shop is deployed", restored.Ok, StringComparison.Ordinal);
        await AnnAsync(Regex.Match(restored.Errors, "swarmctl (volume rm shop_data-replaced-.+)").Groups[1].Value);
        await HasTheBackedUpDataAsync("shop");
        string replaced = Assert.Single(Directory.GetDirectories(_project.PathOf(""), "files-replaced-*"));
        Assert.Equal("mistake\nstopped\n", _project.Read($"{replaced}/log"));
        await _c.Skep.OkAsync("cluster", "status", "--check");

        await IsRestoredAfterTheLossOfItsDirectoryAsync();
        await IsRestoredAfterItsRemovalAsync();
    }

    private async Task IsHiddenFromOtherTeamsAsync()
    {
        string vic = await AddOperatorAsync("vic", "team=other");
        Assert.Contains("need a role for its owner", await RefusalAsync(vic, "stack backup shop"), StringComparison.Ordinal);
        Assert.Contains("has no backup of stack shop", await RefusalAsync(vic, "stack restore shop --as loot"), StringComparison.Ordinal);
        Assert.Contains(
            "needs the administrator role",
            await RefusalAsync(vic, $"stack restore shop --as loot --repository {Location} --passphrase-file passphrase"),
            StringComparison.Ordinal);
    }

    private async Task IsRestoredAsADrillAsync()
    {
        await AnnAsync("stack restore shop --as drill");

        await HasTheBackedUpDataAsync("drill");
        Assert.DoesNotContain("8000", await AnnAsync("stack services drill"), StringComparison.Ordinal);
        Assert.DoesNotContain("default", await InTaskAsync("drill_db", "busybox ip route"), StringComparison.Ordinal);
        Assert.Equal("mistake\nmistake\n", await InTaskAsync("shop_db", "cat /data/log /own/log"));
        await AnnAsync("stack rm --volumes drill");
    }

    private async Task IsNotReplacedByAnIncompleteBackupAsync()
    {
        string packs = Path.Combine(Location, "_stack.shop~shop_data/data");
        Directory.Move(packs, $"{packs}-lost");

        string error = await RefusalAsync(_ann, "stack restore shop --replace");

        Assert.Contains("the backup of volume shop_data is missing or corrupt, and nothing was changed", error, StringComparison.Ordinal);
        Assert.Contains("the restore of stack shop failed", await _c.Skep.OkAsync("cluster", "status"), StringComparison.Ordinal);
        Assert.Equal("mistake\n", await InTaskAsync("shop_db", "cat /data/log"));
        Directory.Move($"{packs}-lost", packs);
    }

    private async Task IsRestoredAfterTheLossOfItsDirectoryAsync()
    {
        Directory.Delete(_project.PathOf("files"), recursive: true);

        await AnnAsync("stack restore shop --replace");

        await HasTheBackedUpDataAsync("shop");
    }

    private async Task IsRestoredAfterItsRemovalAsync()
    {
        await AnnAsync("stack rm --volumes shop");
        string volumes = await _c.Skep.OkAsync("volume", "ls", "--quiet");
        string ofImage = Regex.Match(volumes, "^[0-9a-f]{64}$", RegexOptions.Multiline).Value;
        await _c.Skep.OkAsync("volume", "rm", ofImage);
        Directory.Delete(_project.PathOf("files"), recursive: true);

        await AnnAsync("stack restore shop");

        await HasTheBackedUpDataAsync("shop");
        Assert.Contains(
            "is suspended, because the stack was restored", await _c.Skep.OkAsync("cluster", "status"), StringComparison.Ordinal);
        await AnnAsync("stack export shop --output exported");
        Assert.Equal(Compose, _project.Read("exported/compose.yaml"));
    }

    // The task was stopped for the backup, the job has not run again, and the image's own volume is there too.
    private async Task HasTheBackedUpDataAsync(string stack)
    {
        Assert.Equal(
            "seeded\nstopped\nkept\nkept\ns3cret", await InTaskAsync($"{stack}_db", "cat /data/log /own/log /run/secrets/password"));
        Assert.Equal("written\nstopped\n", await InTaskAsync($"{stack}_files", "cat /files/log"));
    }

    private async Task<string> InTaskAsync(string service, string script)
    {
        await _c.Skep.RunsAsync(service, 1);
        return await _c.Skep.OkAsync("exec", $"{service}.1", "sh", "-c", script);
    }

    private async Task<string> AnnAsync(string command) => (await _project.RunWithTokenAsync(_ann, command.Split(' '))).Ok;

    private async Task<string> RefusalAsync(string token, string command)
    {
        Said said = await _project.RunWithTokenAsync(token, command.Split(' '));
        Assert.Equal(255, said.Exit);
        return said.Errors;
    }

    private async Task<string> AddOperatorAsync(string user, string label)
    {
        await _c.Skep.OkAsync("user", "openid", user);
        await _c.Skep.OkAsync("user", "role", user, "operator", "--label", label, "--secrets");
        return (await _c.Skep.OkAsync("token", "create", user, "--user", user)).Trim();
    }
}
