using System.Text.Json;

namespace Skep.Acceptance.Streams;

/// <summary>An operator moves a large partition to a fourth broker, which dies or runs full while it copies.</summary>
public sealed class Moves_whose_target_fails
{
    private const int Records = 60;
    private const int RecordBytes = 1_000_000;
    private const int DiskMb = 192;
    private const int BallastMb = 120;

    [Fact]
    public async Task End_where_they_began_when_it_dies()
    {
        await using SkepCluster cluster = await StartAsync();
        Daemon target = cluster.Join("node-4", await cluster.WorkerTokenAsync(), [.. Brokers.Flags(), "--streams-move-rate", "2MiB"]);
        await MoveAsync(cluster);
        await Wait.Until(
            "the copy is under way",
            async () => (await Brokers.OkAsync(cluster, "why", "large")).Contains(
                "to broker 4, because an operator requested it: broker 4 has copied", StringComparison.Ordinal),
            cluster.LogsAsync);
        await target.KillAsync();

        await BackAsync(cluster);
    }

    [Fact]
    public async Task End_where_they_began_when_its_disk_is_full()
    {
        await using SkepCluster cluster = await StartAsync();
        string disk = Path.Combine(cluster.Directory, "disk");
        Directory.CreateDirectory(disk);
        Said mounted = await Shell.RunAsync("mount", ["-t", "tmpfs", "-o", $"size={DiskMb}m", "tmpfs", disk]);
        Assert.SkipUnless(mounted.Exit == 0, "no tmpfs can be mounted here: " + mounted.Errors.Trim());
        try
        {
            await File.WriteAllBytesAsync(
                Path.Combine(disk, "ballast"), new byte[BallastMb * 1024 * 1024], TestContext.Current.CancellationToken);
            Daemon target = cluster.Join(
                "node-4", await cluster.WorkerTokenAsync(), [.. Brokers.Flags(), "--streams-dir", Path.Combine(disk, "records")]);
            await MoveAsync(cluster);
            await Wait.Until(
                "the copy is given up", () => cluster.Daemons.Any(
                    static d => d.Log.Contains("the disk of broker 4 is full", StringComparison.Ordinal)));

            await BackAsync(cluster);
            await Wait.Until(
                "the copy is deleted", () => target.Log.Contains("deleting the local replicas", StringComparison.Ordinal));
            await target.DisposeAsync();
        }
        finally
        {
            await Shell.RunAsync("umount", ["--lazy", disk]);
        }
    }

    private static async Task<SkepCluster> StartAsync()
    {
        SkepCluster cluster = await Brokers.StartAsync(3, ["--streams-replace-after", "5s"]);
        await Brokers.OkAsync(cluster, "create", "large", "--replicas", "3");
        string line = new('x', RecordBytes);
        await Brokers.ProduceAsync(cluster, "large", Enumerable.Repeat(line, Records));
        return cluster;
    }

    private static Task MoveAsync(SkepCluster cluster) => Wait.Until(
        "the fourth broker gets a copy",
        async () => (await Brokers.CtlAsync(cluster, null, "move", "large", "--partition", "0", "--to", "1,2,4")).Exit == 0,
        cluster.LogsAsync);

    private static async Task BackAsync(SkepCluster cluster)
    {
        await Wait.Until(
            "the former brokers have the partition", async () => await CopiesAsync(cluster) is [1, 1, 1, 0], cluster.LogsAsync);
        Assert.Contains("is healthy", await Brokers.OkAsync(cluster, "why", "large"), StringComparison.Ordinal);
        Assert.Equal(Records, (await Brokers.ConsumeAsync(cluster, "large")).Length);
    }

    private static async Task<int[]> CopiesAsync(SkepCluster cluster)
    {
        using var listed = JsonDocument.Parse(await Brokers.OkAsync(cluster, "brokers", "--format", "json"));
        return [.. listed.RootElement.EnumerateArray().Select(static b => b.GetProperty("copies").GetInt32())];
    }
}
