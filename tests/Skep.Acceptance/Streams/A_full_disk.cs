using Skep.Kafka;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Acceptance.Streams;

/// <summary>A manager and broker on a small disk.</summary>
public sealed class A_full_disk
{
    private const int DiskMb = 400;

    [Fact]
    public async Task Refuses_records_leaves_space_to_the_manager_and_is_freed_by_retention_also_after_a_restart()
    {
        await using var c = new SkepCluster();
        await using SmallDisk disk = await SmallDisk.MountAsync(Path.Combine(c.Directory, "node-1"), DiskMb);
        using WireClient filler = await StartAsync(c, []);
        int written = await FillAsync(filler);

        await new FaultReport(c, "full").NamesActiveAsync(c.Manager, Kind.DiskFull);
        await c.CreateAsync("work", "exec sleep 100000");
        await c.RunsAsync("work", 1);
        await RestartAsync(c);
        Assert.Equal(written, await CountAsync(c));

        await Brokers.OkAsync(c, "config", "full", "retention.ms=1000");
        using WireClient client = await WireClient.ConnectAsync(Brokers.AddressOf(c.Manager));
        await Wait.Until("writes are taken again", async () => await WriteAsync(client) == 0, c.LogsAsync);
        await new FaultReport(c, "full").IsHealthyAsync();
        await c.RemoveAsync("work");
    }

    [Fact]
    public async Task That_another_program_has_filled_to_the_last_byte_survives_a_restart_and_is_freed_by_deleting_a_topic()
    {
        await using var c = new SkepCluster();
        await using SmallDisk disk = await SmallDisk.MountAsync(Path.Combine(c.Directory, "disk"), megabytes: 100);
        using WireClient filler = await StartAsync(c, ["--streams-dir", Path.Combine(disk.Path, "records")]);
        int written = await FillAsync(filler);
        await disk.FillAsync();

        await RestartAsync(c);
        Assert.Equal(written, await CountAsync(c));

        await Brokers.OkAsync(c, "delete", "full");
        await Brokers.OkAsync(c, "create", "full");
        using WireClient client = await WireClient.ConnectAsync(Brokers.AddressOf(c.Manager));
        await Wait.Until("writes are taken again", async () => await WriteAsync(client) == 0, c.LogsAsync);
    }

    [Fact]
    public async Task Fails_a_compaction_without_losing_records_and_is_named_until_there_is_space()
    {
        await using var c = new SkepCluster();
        await using SmallDisk disk = await SmallDisk.MountAsync(Path.Combine(c.Directory, "disk"), megabytes: 200);
        using WireClient client = await StartAsync(c, ["--streams-dir", Path.Combine(disk.Path, "records")]);
        const int Records = 12;
        for (int i = 0; i < Records; i++)
        {
            Assert.Equal(0, await WriteAsync(client));
        }

        await disk.FillAsync();
        await Wait.Until(
            "the cluster allows compaction",
            async () => (await Brokers.CtlAsync(c, null, "config", "full", "cleanup.policy=compact")).Exit == 0);

        await new FaultReport(c, "full").NamesActiveAsync(c.Manager, Kind.CompactionFailed);
        Assert.Equal(Records, await CountAsync(c));
        disk.Free();
        await new FaultReport(c, "full").IsHealthyAsync();
        Assert.Equal(Records, await CountAsync(c));
    }

    [Fact]
    public async Task On_which_the_broker_cannot_start_keeps_only_the_broker_waiting()
    {
        await using var c = new SkepCluster();
        await using SmallDisk disk = await SmallDisk.MountAsync(Path.Combine(c.Directory, "disk"), megabytes: 100);
        await disk.FillAsync();

        await c.FoundAsync([.. Brokers.Flags(), "--streams-dir", Path.Combine(disk.Path, "records")]);

        await Wait.Until(
            "the log names the disk",
            () => Task.FromResult(c.Manager.Log.Contains("The broker cannot start", StringComparison.Ordinal)), c.LogsAsync);
        await c.OkAsync("node", "ls");
        disk.Free();
        await Brokers.ServeAsync(c, 1);
    }

    private static async Task<WireClient> StartAsync(SkepCluster cluster, string[] flags)
    {
        await cluster.FoundAsync([.. Brokers.Flags(), .. flags]);
        await Brokers.ServeAsync(cluster, 1);
        await Brokers.OkAsync(cluster, "create", "full", "--config", "segment.bytes=10000000");
        return await WireClient.ConnectAsync(Brokers.AddressOf(cluster.Manager));
    }

    private static async Task<int> FillAsync(WireClient client)
    {
        int written = 0;
        short error;
        while ((error = await WriteAsync(client)) == 0)
        {
            Assert.InRange(++written, 1, DiskMb);
        }

        Assert.Equal(KafkaError.StorageError, error);
        Assert.InRange(written, 30, DiskMb);
        return written;
    }

    private static async Task RestartAsync(SkepCluster cluster)
    {
        await cluster.Manager.StopAsync();
        cluster.Manager.Start();
        await Wait.Until("the broker serves", async () => (await Brokers.CtlAsync(cluster, null, "ls")).Exit == 0, cluster.LogsAsync);
    }

    private static async Task<short> WriteAsync(WireClient client)
    {
        const int RecordBytes = 1_000_000;
        var batch = new RecordBatchBuilder();
        batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, new byte[RecordBytes]);
        ProduceResponse answer = await client.AskAsync<ProduceResponse>(9, new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 5_000,
            Topics = [new ProduceTopic { Name = "full", Partitions = [new ProducePartition { Index = 0, Records = batch.Build() }] }],
        });
        return answer.Responses[0].Partitions[0].ErrorCode;
    }

    private static async Task<int> CountAsync(SkepCluster cluster) =>
        (await Brokers.OkAsync(cluster, "consume", "full")).Count(static c => c == '\n');
}
