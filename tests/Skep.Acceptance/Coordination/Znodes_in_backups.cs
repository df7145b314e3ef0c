using System.Globalization;
using Skep.Coordination.Client;

namespace Skep.Acceptance.Coordination;

public sealed class Znodes_in_backups
{
    [Fact]
    public async Task Kazoo_finds_its_znodes_and_ACLs_and_its_tokens_grow_although_one_backup_is_restored_twice()
    {
        string server = $"127.0.0.1:{Ports.Free()}", joiner = $"127.0.0.1:{Ports.Free()}";
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 0, flags: ["--coordination", server]);
        string file = Path.Combine(c.Directory, "cluster.skep"), passphrase = file + ".passphrase";
        await File.WriteAllTextAsync(passphrase, "correct horse\n", TestContext.Current.CancellationToken);
        string[] restore = ["--restore", file, "--restore-passphrase-file", passphrase];
        string[] backup = [Programs.Swarmctl, "--socket", c.Socket, "cluster", "backup", file, "--passphrase-file", passphrase];
        string locks = (await Judges.KazooAsync("restored.py", [server, "fill", .. backup])).Ok;
        Assert.Matches("Znodes +: included", await c.OkAsync("cluster", "backup", "--inspect", file));

        await RestoreAsync(c, restore);
        locks += (await Judges.KazooAsync("restored.py", server, "check")).Ok;

        // The second time through a manager that joins, and so gets the tree from the restored one.
        await RestoreAsync(c, restore);
        Daemon second = c.JoinManager("node-2", await c.ManagerTokenAsync(), "--coordination", joiner);
        await Judges.ServesAsync(joiner, c.LogsAsync);
        locks += (await Judges.KazooAsync("restored.py", joiner, "check")).Ok;

        long[][] holders = [.. locks.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => line.Split(' ').Select(static n => long.Parse(n, CultureInfo.InvariantCulture)).ToArray())];
        Assert.Equal(16, holders.Length);
        Assert.All(holders.Zip(holders[1..]), static h => Assert.True(h.First[0] < h.Second[0], "a fencing token went back"));
        Assert.All(holders.Zip(holders[1..]), static h => Assert.True(h.First[1] < h.Second[1], "a sequence number went back"));
        Assert.Matches(@"Coordination is restored with \d+ znodes", c.Manager.Log);

        // The latest release ignores the znodes, and restores the rest.
        await second.KillAsync();
        c.Manager.Program = Release.V0_2.Swarmd;
        await RestoreAsync(c, restore);
        await using CoordinationClient client = await CoordinationClient.ConnectAsync(server, TestContext.Current.CancellationToken);
        Assert.Null(await client.ExistsAsync("/app"));
    }

    private static async Task RestoreAsync(SkepCluster c, string[] flags)
    {
        await c.Manager.KillAsync();
        Directory.Delete(c.Manager.StateDirectory, recursive: true);
        c.Manager.Start(flags);
        await c.AnswersAsync();
    }
}
