using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Managers;

public sealed class All_managers_lost
{
    private const string Sleep = "exec sleep 100000";

    [Fact]
    public async Task From_a_backup_the_same_cluster_continues_under_a_new_manager_and_workers_come_back_by_themselves()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 1);
        Daemon lost = c.Manager, worker = c.Daemons[1];
        _ = (await c.CtlWithInputAsync("s3cret-of-the-hive", "secret", "create", "pass")).Ok;
        await c.CreateAsync("stay", "cat /run/secrets/pass; " + Sleep, "--replicas", "2", "--secret", "pass");
        string workerId = (await c.NodeAsync(worker.Name)).Id;
        SwarmTask before = (await c.RunsAsync("stay", 2)).Single(t => t.NodeId == workerId);
        string cluster = NodeCertificate.Of(worker).ClusterId;
        string file = Path.Combine(c.Directory, "cluster.skep"), passphrase = file + ".passphrase";
        await File.WriteAllTextAsync(passphrase, "correct horse\n", TestContext.Current.CancellationToken);
        Assert.Contains(
            $"cluster {cluster} at index ",
            await c.OkAsync("cluster", "backup", file, "--passphrase-file", passphrase),
            StringComparison.Ordinal);

        // Started after the backup, so the restored cluster does not know it.
        await c.CreateAsync("late", "exec sleep 200000", "--constraint", "node.hostname==" + worker.Name);
        int late = (await c.RunsAsync("late", 1)).Single().Status.Container.Pid;
        await lost.KillAsync();
        Directory.Delete(lost.StateDirectory, recursive: true);

        // At the lost one's address, which the worker knows.
        Daemon next = c.Add(
            "node-9", "--listen-control-api", Path.Combine(c.Directory, "node-9.sock"), "--listen-remote-api", lost.Address);
        string wrong = file + ".wrong", cut = file + ".cut";
        await File.WriteAllTextAsync(wrong, "correct house\n", TestContext.Current.CancellationToken);
        await File.WriteAllBytesAsync(
            cut, (await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken))[..^7], TestContext.Current.CancellationToken);
        await RefusedAsync(next, file, wrong, $"--restore {file}: this is not the passphrase");
        await RefusedAsync(next, cut, passphrase, $"--restore {cut}: this backup is corrupt: it is truncated; use another copy");

        next.Start("--restore", file, "--restore-passphrase-file", passphrase);
        c.Ask(next);
        await c.ReadyAsync(2);
        Assert.Equal(cluster, NodeCertificate.Of(next).ClusterId);
        Assert.Equal([worker.Name, next.Name], (await c.NodesAsync()).Select(n => n.Description.Hostname).Order(StringComparer.Ordinal));
        Assert.Contains("pass", await c.OkAsync("secret", "ls"), StringComparison.Ordinal);
        SwarmTask kept = (await c.RunsAsync("stay", 2)).Single(t => t.Slot == before.Slot);
        Assert.Equal((before.Id, before.Status.Container.Pid), (kept.Id, kept.Status.Container.Pid));
        Assert.True(Posix.Runs(before.Status.Container.Pid));
        await Wait.Until("a task that the backup does not know is ended", () => !Posix.Runs(late));
        await c.OkAsync("service", "update", "stay", "--replicas", "3");
        await c.RunsAsync("stay", 3);
    }

    private static async Task RefusedAsync(Daemon daemon, string file, string passphrase, string why)
    {
        int said = daemon.Log.Length;
        daemon.Start("--restore", file, "--restore-passphrase-file", passphrase);
        Assert.Equal(1, await daemon.EndedAsync());
        Assert.StartsWith("Error: " + why, daemon.Log[said..], StringComparison.Ordinal);
        Assert.Equal(["swarmd.lock"], Directory.EnumerateFileSystemEntries(daemon.StateDirectory).Select(Path.GetFileName));
    }
}
