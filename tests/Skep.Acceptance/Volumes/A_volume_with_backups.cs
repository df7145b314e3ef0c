using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Volumes;

public sealed class A_volume_with_backups : IAsyncLifetime
{
    private const string Passphrase = "correct horse";

    private LanCluster _c = null!;
    private CountingService _service = null!;

    public async ValueTask InitializeAsync()
    {
        _c = await LanCluster.StartAsync(1);
        _service = await CountingService.StartAsync(_c, "db", _c[1]);
        await File.WriteAllTextAsync(PathOf("right"), Passphrase + "\n");
        await File.WriteAllTextAsync(PathOf("wrong"), "battery staple\n");
    }

    public ValueTask DisposeAsync() => _c?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task Is_restored_from_a_sound_file_and_untouched_by_any_other()
    {
        _ = (await RunAsync("volume backup db --output sound --passphrase-file right")).Ok;
        await _service.HasLostNothingOnAsync(_c[1]);
        SwarmTask task = await _service.CountsOnAsync(_c[1]);
        byte[] filler = await File.ReadAllBytesAsync(_service.FileOn(_c[1], "filler"));
        byte[] backup = await File.ReadAllBytesAsync(PathOf("sound"));
        await File.WriteAllTextAsync(_service.FileOn(_c[1], "filler"), "a mistake");
        await File.WriteAllBytesAsync(PathOf("truncated"), backup[..^1]);
        backup[backup.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(PathOf("corrupt"), backup);
        await File.WriteAllTextAsync(PathOf("latin"), "pässwörter", System.Text.Encoding.Latin1);

        await FailsAsync("not UTF-8", "volume backup db --output weak --passphrase-file latin");
        await FailsAsync("this is not the passphrase", "volume restore db --replace --input sound --passphrase-file wrong");
        await FailsAsync("it is truncated", "volume restore db --replace --input truncated --passphrase-file right");
        await FailsAsync(@"chunk \d+ was changed", "volume restore db --replace --input corrupt --passphrase-file right");
        await FailsAsync("code 3: broken", "volume backup db -o dump --passphrase-file right --command 'echo a; echo broken >&2; exit 3'");
        Assert.False(File.Exists(PathOf("dump")));
        _ = (await RunAsync("volume backup db -o dump --passphrase-file right --command 'cat /data/filler'")).Ok;
        _ = (await RunAsync("volume restore db -i dump --passphrase-file right --command 'cat >/data/loaded'")).Ok;
        Task<Said> hanging = RunAsync("volume restore db -i dump --passphrase-file right --command 'sleep 4242; echo'");
        await _c.UntilPrintsAsync("sleep 4242\n", "exec", "db.1", "busybox", "ps");
        await _c.Skep.OkAsync("volume", "cancel", "db");
        Assert.Matches("it was canceled", (await hanging).Errors);
        Assert.DoesNotMatch("sleep 4242|skep-restore", await _c.Skep.OkAsync("exec", "db.1", "sh", "-c", "busybox ps; ls -a /data"));
        Assert.Equal(task.Id, (await _service.CountsOnAsync(_c[1])).Id);

        string replaced = (await RunAsync("volume restore db --replace --input sound --passphrase-file right")).Ok.Split()[^2];

        await _service.CountsOnAsync(_c[1]);
        Assert.Equal(filler, await File.ReadAllBytesAsync(_service.FileOn(_c[1], "filler")));
        Assert.Equal("a mistake", await File.ReadAllTextAsync(new CountingService(_c, replaced).FileOn(_c[1], "loaded")));
    }

    [Fact]
    public async Task Is_restored_from_S3_by_another_cluster_and_reports_storage_that_is_down()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/restic"), "needs Debian's restic");
        using S3Server storage = await S3Server.StartAsync(_c.Outside, PathOf("s3"));
        string repository = $"--repository {storage.Repository} --passphrase-file right";
        _ = (await RunAsync($"volume backup db {repository} --schedule @yearly --keep 3")).Ok;
        Assert.Matches("succeeded: snapshot [0-9a-f]{8}", (await RunAsync("volume backup db")).Ok);
        await _service.HasLostNothingOnAsync(_c[1]);

        _ = (await RunAsync($"cluster backup {repository} --schedule '*/2 * * * * *'")).Ok;
        await _c.UntilPrintsAsync("backup of the cluster .* (running|succeeded)", "volume", "operations");
        _ = (await RunAsync("cluster backup --schedule off")).Ok;
        await _c.UntilPrintsAsync("backup of the cluster .* succeeded", "volume", "operations");

        // The guide's way to the cluster's state needs no Skep.
        await _c.Outside.RunAsync(
            $"cd {_c.Skep.Directory}; {string.Join(' ', S3Server.Keys)} restic --no-cache --no-lock -r {storage.Repository}/_cluster "
            + "--password-file right dump --tag verified latest /dump >cluster.skep");
        Assert.Contains("a passphrase", (await RunAsync("cluster backup --inspect cluster.skep")).Ok, StringComparison.Ordinal);

        LanNode other = await StartAnotherClusterAsync();
        _ = (await RunAsync($"--socket {other.Daemon.Socket} volume restore db {repository}")).Ok;
        Assert.Equal(File.ReadAllBytes(_service.FileOn(_c[1], "filler")), File.ReadAllBytes(_service.FileOn(other, "filler")));

        SwarmTask task = await _service.CountsOnAsync(_c[1]);
        storage.Kill();
        await FailsAsync("connection refused", "volume backup db");
        await CountingService.NamesFailureAsync(_c, "backup of volume db failed: .*connection refused");
        Assert.Equal(1, await _c[1].MetricAsync("skep_backup_problem"));
        Assert.Equal(task.Id, (await _service.CountsOnAsync(_c[1])).Id);
        Assert.DoesNotMatch($"{Passphrase}|key-of-the-tester", _c[1].Daemon.Log + (await RunAsync("volume schedules --format json")).Ok);
    }

    [Fact]
    public async Task Keeps_its_task_running_while_a_separate_disk_for_volumes_is_full()
    {
        await _c.RemoveAsync("db");
        string disk = Path.GetDirectoryName(_service.DirectoryOn(_c[1]))!;
        await _c[1].Machine.RunAsync($"mount -t tmpfs -o size=8m tmpfs {disk}");
        try
        {
            await _c.Skep.OkAsync(
                "service", "create", "--name", "full", "--image", "busybox", "--mount", "type=volume,source=full,target=/data",
                "--command", "/bin/sh", "--args", "-c,echo row >/data/table; trap exit TERM; while true; do sleep 0.1; done");
            SwarmTask task = (await _c.Skep.RunsAsync("full", 1))[0];
            await _c[1].Machine.RunAsync($"cat /dev/zero >{disk}/ballast || true");

            await FailsAsync("is full, so a stopped task might not start again", "volume backup full -o first --passphrase-file right");

            await _c.UntilPrintsAsync($"used under {disk}, where the engine keeps the volumes", "cluster", "status");
            await _c[1].Machine.RunAsync($"rm {disk}/ballast");
            Assert.Equal(task.Id, (await _c.Skep.RunsAsync("full", 1))[0].Id);
            _ = (await RunAsync("volume backup full -o second --passphrase-file right")).Ok;
            await _c.RemoveAsync("full");
        }
        finally
        {
            await _c[1].Machine.RunAsync($"umount --lazy {disk}");
        }
    }

    private async Task<LanNode> StartAnotherClusterAsync()
    {
        string engine = (await _c.Outside.StartEngineAsync()).Socket;
        Daemon daemon = _c.Skep.AddIn(
            _c.Outside.Wrapper, "other", "--listen-control-api", PathOf("other.sock"), "--engine-addr", $"unix://{engine}").Start();
        await _c.UntilAsync(
            "it is ready", async () => (await _c.Skep.CtlAsync(daemon, "node", "ls")).Output.Contains("READY", StringComparison.Ordinal));
        return new(_c.Outside, daemon, "");
    }

    private string PathOf(string name) => Path.Combine(_c.Skep.Directory, name);

    private Task<Said> RunAsync(string arguments) => Shell.RunAsync(
        "env",
        ["-C", _c.Skep.Directory, $"SWARM_SOCKET={_c.Skep.Socket}", .. S3Server.Keys, "sh", "-c", $"exec {Programs.Swarmctl} {arguments}"],
        timeout: TimeSpan.FromMinutes(3));

    private async Task FailsAsync(string pattern, string arguments)
    {
        Said said = await RunAsync(arguments);
        Assert.Matches(pattern, said.Errors);
        Assert.Equal(255, said.Exit);
    }
}
